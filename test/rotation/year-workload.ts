/** The applications on the client machine: TTL services, a writer, a lock holder, a watcher and DNS queries. */
import { expect } from "bun:test";
import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { messageOf } from "../../src/lib/errors.ts";
import type { YearCluster } from "./year-cluster.ts";

/** Instances of `api`, named by the token that syncs them. `steady` never fails. Nothing connects to the addresses. */
const addresses = { steady: "192.0.2.1", own: "192.0.2.2", default: "192.0.2.3", file: "192.0.2.4" };
type Instance = keyof typeof addresses;
const instances = Object.keys(addresses) as readonly Instance[];
const failing = instances.filter((id) => id !== "steady");
const intervalMs = 1_000;

export const serviceGrant = { ServiceIdentities: [{ ServiceName: "api" }] };
/** A client resolves a token with a role at each use. */
export const applicationGrant = { Roles: [{ Name: "application" }] };
const rules = 'key_prefix "year/" { policy = "write" }\nsession "client-1" { policy = "write" }';

interface Entry {
  readonly Key: string;
  readonly Value: string;
  readonly Session?: string;
  readonly LockIndex: number;
}

export class Workload implements AsyncDisposable {
  readonly #cluster: YearCluster;
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[] = [];
  readonly #problems: string[] = [];
  readonly #acknowledged: number[] = [];
  #writeCount = 0;
  #session = "";
  #failed: readonly Instance[] = [];
  #heartbeats: Promise<unknown> = Promise.resolve();
  #watched = { index: "0", addresses: "" };
  #token = "";

  constructor(cluster: YearCluster) {
    this.#cluster = cluster;
  }

  async start(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.call("PUT /v1/acl/policy", { body: { Name: "application", Rules: rules } });
    const role = { Name: "application", Policies: [{ Name: "application" }], ...serviceGrant };
    await cluster.call("PUT /v1/acl/role", { body: role });
    const tokens = {
      default: await cluster.createToken(serviceGrant),
      config_file_service_registration: await cluster.createToken(serviceGrant),
    };
    await cluster.configure([cluster.client], {
      "api.hcl": `acl { tokens {\n${Object.entries(tokens)
        .map(([name, secret]) => `${name} = "${secret}"\n`)
        .join("")}} }`,
      "api.json": JSON.stringify({ service: definitionOf("file") }),
    });
    await cluster.call("PUT /v1/agent/service/register", { body: definitionOf("default"), token: "" });
    await this.useToken(await cluster.createToken(applicationGrant));
    this.#session = (await this.#call<{ ID: string }>("PUT /v1/session/create", { TTL: "15s" })).ID;
    expect(await this.#call<boolean>(`PUT /v1/kv/year/lock?acquire=${this.#session}`)).toBe(true);
    await this.#untilResolved();
    this.#repeat("must succeed", () => this.#sendHeartbeats());
    this.#repeat("must succeed", async () =>
      expect(await this.resolve("api.service")).toContain(addresses.steady),
    );
    // An election or a revoked token may fail a request in flight.
    this.#repeat("may fail", () => this.#call(`PUT /v1/session/renew/${this.#session}`));
    this.#repeat("may fail", () => this.#write());
    this.#repeat("may fail", () => this.#watch(), 20);
  }

  /** Registers the instances with their own token again, and returns the previous token. */
  async useToken(token: string): Promise<string> {
    const previous = this.#token;
    this.#token = token;
    for (const id of ["steady", "own"] as const)
      await this.#call("PUT /v1/agent/service/register", definitionOf(id));
    await this.#sendHeartbeats();
    return previous;
  }

  /** Fails and restores instances. Requires that DNS and the watcher follow, and that nothing is lost. */
  async verify(): Promise<void> {
    const cluster = this.#cluster;
    for (const failed of [failing, []]) {
      this.#failed = failed;
      await this.#sendHeartbeats();
      await this.#untilResolved();
      await cluster.until("the watcher", () => this.#watched.addresses === this.#healthy());
    }
    await cluster.until("another write", () => this.#write().then(() => true));
    const acknowledged = [...this.#acknowledged];
    const entries = await this.#call<readonly Entry[]>("GET /v1/kv/year/?recurse&consistent");
    const stored = new Map(entries.map((entry) => [entry.Key, entry]));
    expect(
      acknowledged.filter((number) => stored.get(`year/${number}`)?.Value !== btoa(`${number}`)),
    ).toEqual([]);
    expect(stored.get("year/lock")).toMatchObject({ Session: this.#session, LockIndex: 1 });
    expect(this.#problems).toEqual([]);
  }

  /** Returns the sorted addresses of a name below `consul`, separated by commas. */
  async resolve(name: string): Promise<string> {
    const { network, client } = this.#cluster;
    const dig = ["dig", "@127.0.0.1", "-p", "8600", "+short", "+tcp", `${name}.consul`];
    const [program, ...argv] = network.on(client.host, dig);
    return (await promisify(execFile)(program, argv)).stdout.trim().split("\n").toSorted().join();
  }

  /** Verifies discovery alone, after the applications have stopped. */
  async verifyDiscovery(): Promise<void> {
    for (const failed of [[], failing]) {
      this.#failed = failed;
      await this.#sendHeartbeats();
      await this.#untilResolved();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#loops);
  }

  #call<T>(route: string, body?: unknown): Promise<T> {
    return this.#cluster.call(route, { body, token: this.#token });
  }

  #healthy(): string {
    return instances.flatMap((id) => (this.#failed.includes(id) ? [] : [addresses[id]])).join();
  }

  #untilResolved(): Promise<void> {
    const what = `DNS to have exactly ${this.#healthy()}`;
    return this.#cluster.until(what, async () => (await this.resolve("api.service")) === this.#healthy());
  }

  /** Sends one round at a time, so that no old status overtakes a new one. */
  #sendHeartbeats(): Promise<unknown> {
    const send = async (): Promise<void> => {
      for (const id of instances)
        await this.#call(`PUT /v1/agent/check/${this.#failed.includes(id) ? "fail" : "pass"}/service:${id}`);
    };
    return (this.#heartbeats = this.#heartbeats.then(send, send));
  }

  async #write(): Promise<void> {
    const number = (this.#writeCount += 1);
    expect(await this.#call<boolean>(`PUT /v1/kv/year/${number}`, number)).toBe(true);
    this.#acknowledged.push(number);
  }

  async #watch(): Promise<void> {
    const route = `GET /v1/health/service/api?passing&index=${this.#watched.index}`;
    const response = await this.#cluster.send(route, { token: this.#token, signal: this.#stopping.signal });
    const rows = (await response.json()) as readonly { readonly Service: { readonly Address: string } }[];
    const found = rows.map(({ Service }) => Service.Address).toSorted();
    if (!found.includes(addresses.steady)) this.#problems.push("the watcher lost the steady instance");
    this.#watched = { index: response.headers.get("X-Consul-Index") ?? "0", addresses: found.join() };
  }

  #repeat(rule: "must succeed" | "may fail", act: () => Promise<unknown>, pauseMs = intervalMs): void {
    const loop = async (): Promise<void> => {
      while (!this.#stopping.signal.aborted) {
        await act().catch((error: unknown) => {
          if (rule === "must succeed") this.#problems.push(`${new Date().toISOString()} ${messageOf(error)}`);
        });
        await sleep(pauseMs);
      }
    };
    this.#loops.push(loop());
  }
}

function definitionOf(id: Instance): object {
  return { id, name: "api", address: addresses[id], check: { ttl: "15s", status: "passing" } };
}
