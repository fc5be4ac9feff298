/** Two datacenters of three real servers, which freeze one at a time while a client agent in dc1 reads. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Outage, TimedRead } from "../../sim/histories/availability.ts";
import { must } from "../../src/lib/assert.ts";
import { Cluster, type ClusterAgent } from "../harness/cluster.ts";
import { loopbackNetwork } from "../harness/test-network.ts";
import { exchange } from "./http.ts";

const hostsOf = { dc1: [1, 2, 3], dc2: [4, 5, 6] } as const;
const clientHost = 7;
const requestTimeoutMs = 90_000;
const settleMsMax = 120_000;
const pollMs = 100;
/** Time with reads before and after a freeze. */
const marginMs = 1_500;
const instanceAddress = "192.0.2.1";
const readKinds = [
  { path: "/v1/kv/key?raw", needs: ["dc1"], expected: "in dc1" },
  { path: "/v1/kv/key?raw&stale", needs: [], expected: "in dc1" },
  { path: "/v1/kv/key?raw&dc=dc2", needs: ["dc2"], expected: "in dc2" },
  { path: "/v1/query/web/execute", needs: ["dc1", "dc2"], expected: instanceAddress },
  // Agents send this one over gRPC.
  { path: "/v1/peerings", needs: ["dc1"], expected: "[]" },
];

export interface Freeze {
  readonly datacenter: keyof typeof hostsOf;
  /** 0 is the leader; 1 and 2 are the followers. */
  readonly rank: number;
  /** Extended until there is a leader. */
  readonly durationMs: number;
  /** Each kind of read is sent this often, without waiting for responses. */
  readonly readIntervalMs: number;
}

export interface FreezeResult {
  readonly reads: readonly TimedRead[];
  readonly outages: readonly Outage[];
}

/** Disposing kills the agents. */
export class Federation implements AsyncDisposable {
  readonly #cluster = new Cluster(loopbackNetwork(clientHost));
  readonly #servers: Readonly<Record<Freeze["datacenter"], readonly ClusterAgent[]>>;
  readonly #client: ClusterAgent;

  /** `program` accepts Consul's command line, and defaults to Proconsul. */
  constructor(program: string | undefined) {
    const { network } = this.#cluster;
    const start = (host: number, datacenter: Freeze["datacenter"], role: readonly string[]): ClusterAgent =>
      this.#cluster.start({
        name: `n${host}`,
        host,
        args: [
          `-datacenter=${datacenter}`,
          ...hostsOf[datacenter].map((one) => `-retry-join=${network.address(one)}`),
          "-retry-interval=1s",
          '-hcl=primary_datacenter = "dc1" disable_update_check = true performance { raft_multiplier = 1 }',
          // Waiting reads each hold a connection.
          "-hcl=limits { http_max_conns_per_client = 900 }",
          ...role,
        ],
        ...(program === undefined ? {} : { program }),
      });
    const server = [
      "-server",
      "-bootstrap-expect=3",
      `-retry-join-wan=${network.address(1)}`,
      "-retry-interval-wan=1s",
    ];
    this.#servers = {
      dc1: hostsOf.dc1.map((host) => start(host, "dc1", server)),
      dc2: hostsOf.dc2.map((host) => start(host, "dc2", server)),
    };
    this.#client = start(clientHost, "dc1", []);
  }

  /** Waits for the servers, and writes the data to read. */
  async prepare(): Promise<void> {
    await this.#settle();
    const instance = {
      Datacenter: "dc2",
      Node: "web",
      Address: instanceAddress,
      Service: { Service: "web" },
    };
    const query = { Name: "web", Service: { Service: "web", Failover: { Datacenters: ["dc2"] } } };
    for (const [method, path, body] of [
      ["PUT", "/v1/kv/key", "in dc1"],
      ["PUT", "/v1/kv/key?dc=dc2", "in dc2"],
      ["PUT", "/v1/catalog/register", JSON.stringify(instance)],
      ["POST", "/v1/query", JSON.stringify(query)],
    ] as const) {
      const { status, text } = await this.#client.send(path, { method, body });
      if (status !== 200) throw new Error(`${path} answered ${status}: ${text}`);
    }
    // Opens connections and loads code, which is not the subject here.
    await Promise.all(readKinds.map((kind) => this.#read(kind)));
  }

  /** Stops a server with SIGSTOP, resumes it, and waits until it votes again. Rejects if it does not. */
  async freeze({ datacenter, rank, durationMs, readIntervalMs }: Freeze): Promise<FreezeResult> {
    const servers = this.#servers[datacenter];
    const leader = await findLeader(servers);
    const ranked = servers.toSorted((a, b) => Number(b === leader) - Number(a === leader));
    const victim = must(ranked[rank], "the rank names a server");
    const reads: Promise<TimedRead>[] = [];
    const reading = setInterval(
      () => reads.push(...readKinds.map((kind) => this.#read(kind))),
      readIntervalMs,
    );
    using _ = { [Symbol.dispose]: () => clearInterval(reading) };
    const outages = await this.#observe(marginMs);
    victim.signal("SIGSTOP");
    outages.push(...(await this.#observe(durationMs, victim)));
    victim.signal("SIGCONT");
    outages.push(...(await this.#observe(marginMs)));
    clearInterval(reading);
    await this.#settle();
    return { reads: await Promise.all(reads), outages };
  }

  /** Writes each agent's output to `NAME.log` in `folder`. */
  keepOutput(folder: string): void {
    for (const agent of [...Object.values(this.#servers).flat(), this.#client])
      writeFileSync(join(folder, `${agent.name}.log`), agent.output());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }

  /** Polls the leaders for `ms`, and on until each datacenter has one. */
  async #observe(ms: number, frozen?: ClusterAgent): Promise<Outage[]> {
    const outages: Outage[] = [];
    const untilMs = performance.now() + ms;
    for (;;) {
      const startMs = performance.now();
      const polls = Object.entries(this.#servers).map(async ([name, servers]) =>
        (await findLeader(servers.filter((one) => one !== frozen))) === undefined ? [name] : [],
      );
      await Bun.sleep(pollMs);
      const datacenters = (await Promise.all(polls)).flat();
      const endMs = performance.now();
      if (datacenters.length > 0) outages.push({ datacenters, startMs, endMs });
      else if (endMs >= untilMs) return outages;
      if (endMs > untilMs + settleMsMax) throw new Error(`no leader in ${datacenters.join(", ")}`);
    }
  }

  async #read({ path, needs, expected }: (typeof readKinds)[number]): Promise<TimedRead> {
    const startMs = performance.now();
    const text = await get(this.#client, path);
    const problem = text.startsWith("200 ") && text.includes(expected) ? undefined : text;
    return { kind: path, needs, startMs, endMs: performance.now(), problem };
  }

  /** Waits until all servers vote, and all agents see each other alive. */
  async #settle(): Promise<void> {
    const deadlineMs = performance.now() + settleMsMax;
    const waitFor = async (
      agent: ClusterAgent,
      path: string,
      [text, count]: readonly [string, number],
    ): Promise<void> => {
      while ((await get(agent, path)).split(text).length <= count) {
        if (performance.now() > deadlineMs || !agent.isRunning())
          throw new Error(
            `${agent.name} lacks ${count} times ${text} in ${path}\n${agent.output().slice(-2_000)}`,
          );
        await Bun.sleep(pollMs);
      }
    };
    for (const server of Object.values(this.#servers).flat()) {
      await waitFor(server, "/v1/operator/raft/configuration", ['"Voter":true', 3]);
      await waitFor(server, "/v1/agent/members?wan=1", ['"Status":1', 6]);
    }
    await waitFor(this.#client, "/v1/agent/members", ['"Status":1', 4]);
  }
}

/** Returns a server that names itself as the leader. */
async function findLeader(servers: readonly ClusterAgent[]): Promise<ClusterAgent | undefined> {
  const replies = await Promise.all(servers.map((one) => get(one, "/v1/status/leader")));
  return servers.find(({ address }, at) => replies[at]?.startsWith(`200 "${address}:`));
}

/** Returns the status and the body, or the error. */
async function get({ address }: ClusterAgent, path: string): Promise<string> {
  const outcome = await exchange({ address, port: 8500 }, { method: "GET", path }, requestTimeoutMs);
  return outcome.kind === "answer" ? `${outcome.status} ${outcome.body}` : outcome.why;
}
