/**
 * Runs one seed: large reads through a client agent and three datacenters that forward to each other, with little
 * memory and slow callers. Every request ends and frees its memory. Then small writes must not starve a large one.
 */
import { must } from "../../../src/lib/assert.ts";
import { utf8ByteString } from "../../../src/lib/bytes/byte-string.ts";
import { kvEndpoints } from "../../../src/server/kv/kv.ts";
import { KeyRequest } from "../../../src/wire/kv/structs.ts";
import { kvsGet, kvsList } from "../../../src/wire/rpc/methods.ts";
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import { Context } from "../applications/context.ts";
import { creations } from "../applications/pressure.ts";
import { SimCluster } from "../cluster.ts";
import {
  patched,
  pick,
  sumCounts,
  verdictOf,
  type Counts,
  type RunOptions,
  type Verdict,
} from "../scenario.ts";

const datacenters = ["dc1", "dc2", "dc3"];
const requestCount = 40;
/** Gives a caller room for two replies, and the log room for 14 small writes. */
const memoryLimitBytes = 64 * 1024 * 1024;
const valueBytes = 500_000;
const readingWrite = JSON.stringify([
  { KV: { Verb: "set", Key: "polled" } },
  { KV: { Verb: "get", Key: "large" } },
]);
const flood = { writerCount: 40, callerCount: 10, writesEach: 4, smallBytes: 8_200, largeBytes: 30_000 };

export function runLoadSeed(seed: number, { log }: RunOptions = {}): Verdict {
  const plan = { serverCount: datacenters.length, datacenters, memoryLimitBytes };
  // No timeout may end a deadlock.
  const config = { retry_join_wan: ["10.0.0.1"], limits: { rpc_client_timeout: "1h" } };
  const cluster = new SimCluster({ seed, plan, config, log });
  cluster.client.setup = { config: { limits: config.limits } };
  return verdictOf(seed, new World(cluster, [9, 1, 2][seed % 3] ?? 1));
}

class World {
  readonly #cluster: SimCluster;
  readonly #context: Context;
  readonly #callers: readonly string[];
  readonly #server: SimHost;
  /** The origins of the large reads: as sent, as answered, and as the servers saw them. */
  readonly #origins = { sent: new Set<string>(), answered: new Set<string>(), seen: new Set<string>() };
  #claimsMax = 0;

  constructor(cluster: SimCluster, callerCount: number) {
    this.#cluster = cluster;
    this.#context = new Context(cluster);
    this.#callers = Array.from({ length: callerCount }, (_, at) => `192.0.2.${at}`);
    this.#server = must(cluster.servers[0], "dc1 has a server");
  }

  counts(): Counts {
    const waits = this.#cluster.hosts.map((host) => host.waits);
    return sumCounts([{ claimsMax: this.#claimsMax }, this.#context.counts, ...waits]);
  }

  run(): void {
    const cluster = this.#cluster.start();
    const isFederated = ({ core }: SimHost): boolean =>
      core?.pools.wan?.members().length === datacenters.length;
    cluster.until(() => (cluster.servers.every(isFederated) ? undefined : "the WAN pool is incomplete"));
    cluster.run(() => this.#floodLog(), "the flood of writes");
    for (const server of cluster.servers)
      cluster.run(() => this.#context.require(server, "PUT /v1/kv/large", { body: "l".repeat(valueBytes) }));
    cluster.run(() => this.#checkOrigins());
    cluster.run(() => this.#checkReadingWrite());
    using _gets = this.#recordOrigins(kvsGet.name);
    using _lists = this.#recordOrigins(kvsList.name);
    let openCount = requestCount;
    for (let at = 0; at < requestCount; at += 1)
      cluster.spawn(() => this.#read().then(() => (openCount -= 1)));
    const problem = (): string | undefined => {
      const claims = cluster.hosts.reduce((sum, { life }) => sum + (life?.slicer.claimCount ?? 0), 0);
      this.#claimsMax = Math.max(this.#claimsMax, claims);
      return openCount === 0 ? undefined : `${openCount} large reads still wait`;
    };
    cluster.until(problem, { stepMs: 5 });
    cluster.until(() => cluster.claimProblem(), { timeoutMs: 1_000 });
    const { sent, answered, seen } = this.#origins;
    const wrong = [...seen, ...answered].filter((origin) => !sent.has(origin) || !seen.has(origin));
    if (wrong.length > 0) throw new Violation(`origins: the servers invent or miss ${wrong.join(", ")}`);
  }

  #recordOrigins(name: string): Disposable {
    const endpoint = must(
      kvEndpoints.find(({ method }) => method.name === name),
      "the endpoint exists",
    );
    return patched(endpoint, "handle", (handle) => (server, request, caller) => {
      this.#origins.seen.add(`${caller.job.address} in ${(request as KeyRequest).Datacenter}`);
      return handle(server, request, caller);
    });
  }

  /** Records and returns the origin that the datacenter's server must see. */
  #expectOrigin(host: SimHost, from: string, datacenter: string): string {
    const [server, caller] = host.isServer ? [host, from] : [this.#server, `${from}@${host.name}`];
    // In another datacenter, the forwarding server is the origin.
    const address = datacenters[server.index] === datacenter ? caller : `${server.address}@`;
    const origin = `${address} in ${datacenter}`;
    this.#origins.sent.add(origin);
    return origin;
  }

  /** The server must tell the callers of a client agent apart. */
  async #checkOrigins(): Promise<void> {
    const { client } = this.#cluster;
    const origins = new Set<string>();
    const { slicer } = must(this.#server.life, "the server runs");
    using _recording = patched(slicer, "startJob", (start) => (address, principal) => {
      origins.add(address);
      return start(address, principal);
    });
    for (const from of this.#callers) {
      await this.#context.require(client, "GET /v1/kv/?keys&consistent", { from });
      if (!origins.has(`${from}@${client.name}`))
        throw new Violation(`the server knows ${from} as none of ${[...origins].join(", ")}`);
    }
  }

  /** The results of a write wait for memory at each agent on their way: the client, a forwarder and the leader. */
  async #checkReadingWrite(): Promise<void> {
    const cluster = this.#cluster;
    for (const host of [cluster.client, ...cluster.servers.slice(0, 2)]) {
      const { slicer } = must(host.life, "the agent runs");
      const holders = Array.from({ length: 8 }, (_, at) => slicer.startJob(`203.0.113.${at}`));
      for (const holder of holders) holder.hold(Infinity);
      const writing = this.#context.require(cluster.client, "PUT /v1/txn?dc=dc2", { body: readingWrite });
      await cluster.sleep(2_000);
      if (slicer.budgets().transfers.waitingCount !== 1)
        throw new Violation(`the results of a write take no memory at ${host.name}`);
      for (const holder of holders) holder[Symbol.dispose]();
      await writing;
    }
  }

  async #read(): Promise<void> {
    const cluster = this.#cluster;
    const { rng } = cluster;
    const [host, from] = [pick(rng, cluster.hosts), pick(rng, this.#callers)];
    if (rng.chance(1, 8)) return this.#readInOneJob(host, from);
    const signal = rng.chance(1, 5) ? cluster.timeout(rng.below(60)) : undefined;
    let idleMs = rng.chance(1, 8) && signal === undefined ? 20_000 : 20;
    let length = 0;
    const read = async (part: Uint8Array | string): Promise<void> => {
      length += part.length;
      await cluster.sleep(idleMs);
      idleMs = 0;
    };
    const [form, datacenter] = [pick(rng, ["raw", "raw", "recurse"]), pick(rng, datacenters)];
    const body = rng.chance(1, 4) ? readingWrite : "";
    const line = `${body === "" ? `GET /v1/kv/large?${form}&` : "PUT /v1/txn?"}dc=${datacenter}`;
    const origin = this.#expectOrigin(host, from, datacenter);
    const { status, text } = await this.#context.send(host, line, { from, signal, read, body });
    if (signal?.aborted === true) return this.#context.count("abandoned");
    if (status !== 200 || length < valueBytes)
      throw new Violation(`${line} at ${host.name} ends with ${status} after ${length} bytes: ${text}`);
    // A server may answer its own callers from an earlier reply.
    if (body === "" && datacenters[host.index] !== datacenter) this.#origins.answered.add(origin);
    return this.#context.count("answered");
  }

  /** Stands for a handler with several large RPCs: two at once, or one after the other. */
  async #readInOneJob(host: SimHost, from: string): Promise<void> {
    const { rng } = this.#cluster;
    const { slicer, core } = must(host.life, "the agent runs");
    using job = slicer.startJob(from);
    job.startRead({ signal: undefined });
    const read = (): Promise<unknown> => {
      const request = KeyRequest.make({ Datacenter: pick(rng, datacenters), Key: utf8ByteString("large") });
      this.#origins.answered.add(this.#expectOrigin(host, from, request.Datacenter));
      return must(core, "the agent runs").rpc.call({ ...kvsGet, job }, request);
    };
    await (rng.chance(1, 2) ? Promise.all([read(), read()]) : read().then(read));
  }

  /** Callers take turns, so a write waits at most for those that had arrived before it. */
  async #floodLog(): Promise<void> {
    const [context, server] = [this.#context, this.#server];
    let doneCount = 0;
    const writers = Array.from({ length: flood.writerCount }, async (_, at) => {
      const sending = { from: `198.51.100.${at % flood.callerCount}`, body: "s".repeat(flood.smallBytes) };
      for (let left = flood.writesEach; left > 0; left -= 1) {
        await context.require(server, `PUT /v1/kv/small/${at}`, sending);
        doneCount += 1;
      }
    });
    const bystanders = [
      ["PUT /v1/kv/bystander", "b".repeat(flood.largeBytes)] as const,
      ...creations(this.#cluster.rng),
    ].map(async ([line, body]) => {
      await context.require(server, line, { body });
      if (doneCount > 1.5 * flood.writerCount)
        throw new Violation(
          `fairness: ${line} has waited for ${doneCount} writes of ${flood.writerCount} writers`,
        );
    });
    await Promise.all([...writers, ...bystanders]);
  }
}
