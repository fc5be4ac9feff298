/** The rows with real client agents, each of which serves one application. */
import { Resolver } from "node:dns/promises";
import { ports, type Member } from "../support/cluster.ts";
import type { HttpClient } from "../support/http-client.ts";
import type { Figure } from "../support/rounds.ts";
import type { Datacenter } from "./datacenter.ts";
import { byteMeter, cpuMeter, readMeters, type Meters } from "../support/meters.ts";
import { options } from "./options.ts";

interface Row {
  readonly name: string;
  readonly list: "instances" | "keys";
  /** The blocking query. Without one, the application sends DNS queries. */
  readonly path?: string;
  readonly config?: object;
}

export const agentRows: readonly Row[] = [
  { name: "health, blocking", list: "instances", path: "/v1/health/service/web?passing" },
  { name: "health, cached", list: "instances", path: "/v1/health/service/web?passing&cached" },
  { name: "catalog, blocking", list: "instances", path: "/v1/catalog/service/web?stale" },
  { name: "key prefix, blocking", list: "keys", path: "/v1/kv/config/?recurse" },
  { name: "DNS, no cache", list: "instances", config: { dns_config: { use_cache: false } } },
  { name: "DNS, use_cache", list: "instances" },
];

const lookUpIntervalMs = 200;
const retryMs = 100;
const launchesMax = 30;
/** Time for a change to reach the DNS rows, whose answers do not show it. */
const arrivalMs = 2_000;

interface Client {
  readonly member: Member;
  readonly http: HttpClient;
  /** Unset while requests fail. */
  response?: Buffer | undefined;
}

/** Consul's subscriptions may stay with a server that refuses their connection. A restart picks another. */
async function canSubscribe({ agent, http }: Member): Promise<boolean> {
  await agent.until("a server", async () => (await http.get("/v1/status/leader")).body.length > 0);
  return http.wait("/v1/health/service/consul", "1", AbortSignal.timeout(1_500)).then(
    () => true,
    () => false,
  );
}

/** The agents of one row. They share a network, by which their bytes are counted. */
class AgentGroup implements AsyncDisposable {
  readonly row: Row;
  readonly network: string;
  readonly #prefix: string;
  readonly #datacenter: Datacenter;
  readonly #clients: Client[] = [];
  readonly #stack = new AsyncDisposableStack();

  constructor(datacenter: Datacenter, row: Row) {
    this.#datacenter = datacenter;
    this.row = row;
    this.#prefix = datacenter.cluster.spareNetwork(agentRows.indexOf(row));
    this.network = `${this.#prefix}.0/24`;
  }

  async start(count: number): Promise<void> {
    for (let at = 1; at <= count; at += 1) this.#clients.push(await this.#launch(`${this.#prefix}.${at}`));
    // The agents leave, so that later rows do not pay for the detection of failures.
    this.#stack.defer(
      async () => void (await Promise.all(this.#clients.map(({ member }) => member.agent.end("SIGINT")))),
    );
  }

  /** Resolves when each application has its first response. */
  follow(): Promise<void> {
    const { path } = this.row;
    for (const client of this.#clients)
      void (path === undefined ? this.#lookUp(client) : this.#watch(client, path));
    return this.receive("");
  }

  async receive(text: string): Promise<void> {
    const expected = this.row.path === undefined ? "" : text;
    for (const client of this.#clients)
      await client.member.agent.until(
        `${this.row.name}: a response with "${expected}"`,
        async () => client.response?.includes(expected) === true,
      );
  }

  meters(): Meters {
    return {
      ...this.#datacenter.meters(this.network, this.#clients.length),
      "CPU ms of one agent": cpuMeter(this.#clients.map(({ member }) => member.agent.pid)),
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  async #launch(address: string): Promise<Client> {
    const { cluster } = this.#datacenter;
    this.#stack.use(this.#datacenter.pin(address));
    const Token = await this.#datacenter.createToken(`app-${cluster.clients.length}`);
    const member = await cluster.addClient(address, this.row.config ?? {});
    for (let attempt = 1; cluster.servers.length > 1 && !(await canSubscribe(member)); attempt += 1) {
      if (attempt === launchesMax) throw new Error(`${address} does not reach its server`);
      await member.agent.end("SIGKILL");
      member.start();
    }
    await member.untilLists("/v1/catalog/nodes", `"${address}"`);
    await member.http.put("/v1/agent/token/default", { Token });
    return { member, http: member.http.withToken(Token) };
  }

  async #watch(client: Client, path: string): Promise<void> {
    for (let index = "1"; !this.#stack.disposed;) {
      const reply = await client.http.wait(path, index).catch(() => undefined);
      client.response = reply?.body;
      if (reply === undefined) await Bun.sleep(retryMs);
      else ({ index } = reply);
    }
  }

  async #lookUp(client: Client): Promise<void> {
    const resolver = new Resolver({ timeout: 10_000, tries: 1 });
    resolver.setServers([`${client.member.address}:${ports.dns}`]);
    for (; !this.#stack.disposed; await Bun.sleep(lookUpIntervalMs))
      client.response = await resolver.resolve4("web.service.consul").then(
        (addresses) => Buffer.from(addresses.join()),
        () => undefined,
      );
  }
}

/** Returns the costs per change, with and without the idle cost of the same time. */
export async function measureAgents(datacenter: Datacenter, row: Row): Promise<readonly Figure[]> {
  await using group = new AgentGroup(datacenter, row);
  await group.start(Number(options.agents));
  const change = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at += 1) {
      await group.receive(await datacenter.change(row.list));
      await Bun.sleep(Number(options.pause));
    }
  };
  const [idleMs, changeCount] = [Number(options.idle) * 1_000, Number(options.changes)];
  await Bun.sleep(idleMs);
  const idleMeters = group.meters();
  await Bun.sleep(idleMs);
  const idle = readMeters(idleMeters, idleMs);
  await group.follow();
  await change(Number(options["warm-up"]));
  const [meters, startMs] = [group.meters(), performance.now()];
  await change(changeCount);
  const changeMs = (performance.now() - startMs) / changeCount;
  const busy = readMeters(meters, changeCount);
  await datacenter.verifyRoute(group.network);
  const figure = { name: row.name, lessIsBetter: true };
  return [...busy].flatMap(([what, value]) => [
    { ...figure, table: `${what} per change`, value },
    {
      ...figure,
      table: `${what} per change, less idle`,
      value: Math.max(0, value - (idle.get(what) ?? 0) * changeMs),
    },
  ]);
}

/** Follows all rows through one silence. The applications keep reading meanwhile. */
export async function measureAfterSilence(
  datacenter: Datacenter,
  rows: readonly Row[],
): Promise<readonly Figure[]> {
  const groups = rows.map((row) => new AgentGroup(datacenter, row));
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void (await Promise.all(groups.map((group) => group[Symbol.asyncDispose]()))));
  for (const group of groups) await group.start(1);
  for (const group of groups) await group.follow();
  await Bun.sleep(Number(options.quiet) * 1_000);
  const meters = Object.fromEntries(
    groups.map(({ row, network }) => [row.name, byteMeter(datacenter.entry, network)]),
  );
  const texts = { instances: await datacenter.change("instances"), keys: await datacenter.change("keys") };
  await Promise.all([Bun.sleep(arrivalMs), ...groups.map((group) => group.receive(texts[group.row.list]))]);
  const bytes = readMeters(meters, 1);
  for (const { network } of groups) await datacenter.verifyRoute(network);
  const table = `Bytes to one agent for a change after ${options.quiet} s`;
  return [...bytes].map(([name, value]) => ({ table, name, value, lessIsBetter: true }));
}
