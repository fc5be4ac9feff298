/** Engines in this process, on a real etcd. A link between each and etcd can lose or hold requests and responses. */
import { EtcdClient, type ChannelCall, type EtcdChannel } from "../../src/etcd/client.ts";
import { EtcdNode } from "../../src/etcd/etcd-node.ts";
import { LogSpace } from "../../src/etcd/log-space.ts";
import type { EtcdNodeOptions, SnapshotSchedule } from "../../src/etcd/deps.ts";
import type { PeerPosition } from "../../src/ports/consensus.ts";
import { silentLog, type Log } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { ListMachine } from "../../src/raft/node/testing/kit.ts";
import { afterIo, systemClock } from "../../src/runtime/clock.ts";
import { GrpcEtcdChannel } from "../../src/runtime/etcd/channel.ts";
import { systemNet } from "../../src/runtime/net/system-net.ts";
import { systemRng, systemUuid } from "../../src/runtime/random.ts";
import { systemSha256 } from "../../src/runtime/sha256.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { EtcdError } from "../../src/wire/etcd/errors.ts";
import { leaderOf, type ContractCluster, type ContractServer } from "../support/consensus-contract.ts";
import { etcdProgram } from "../../tools/harness/etcd-server.ts";
import { haveProgram } from "../../tools/harness/needs.ts";

export const hasEtcd = haveProgram(etcdProgram, ["--version"]) && haveProgram("etcdctl", ["version"]);

export const lost = (): EtcdError => new EtcdError("unavailable", "lost on the way");

export class Link {
  net = systemNet;
  isCut = false;
  /** Drops the responses of watches without an error. */
  isWatchStalled = false;
  intercept = (_call: ChannelCall, send: () => Promise<Uint8Array>): Promise<Uint8Array> => send();

  open(endpoint: string, turn: number): EtcdChannel {
    const tls = { caFile: undefined, certFile: undefined, keyFile: undefined, serverName: undefined };
    const channel = new GrpcEtcdChannel(endpoint, { net: this.net, turn, tls });
    return {
      call: (call, timeoutMs) =>
        this.isCut ? Promise.reject(lost()) : this.intercept(call, () => channel.call(call, timeoutMs)),
      stream: (call, signal) => this.#filter(channel.stream(call, signal)),
      close: () => channel.close(),
    };
  }

  async *#filter(messages: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const message of messages) {
      if (this.isCut) throw lost();
      if (!this.isWatchStalled) yield message;
    }
  }
}

export interface EtcdServer extends ContractServer {
  readonly link: Link;
}

export interface NodesOptions extends Partial<EtcdNodeOptions> {
  readonly prefix?: string;
  readonly datacenter?: string;
  readonly log?: Log;
  readonly schedule?: Partial<SnapshotSchedule>;
}

let prefixCount = 0;

export class EtcdNodes implements ContractCluster {
  readonly servers: EtcdServer[] = [];
  readonly prefix: string;
  /** Hides the servers from one another, as a partition would. */
  isPartitioned = false;
  readonly failures: unknown[] = [];
  readonly #endpoints: readonly string[];
  readonly #options: NodesOptions;

  constructor(endpoints: readonly string[], options: NodesOptions = {}) {
    prefixCount += 1;
    this.prefix = options.prefix ?? `/test/${prefixCount}`;
    this.#endpoints = endpoints;
    this.#options = options;
  }

  /** Starts `count` voters. The first leads. */
  async start(count: number): Promise<this> {
    await this.add();
    const { node } = await leaderOf(this);
    while (this.servers.length < count) {
      const { id, address } = await this.add();
      await node.addServer({ id, address, voter: true });
    }
    return this;
  }

  async add(overrides: Partial<EtcdNodeOptions> = {}): Promise<EtcdServer> {
    const { id = `n${this.servers.length + 1}` } = overrides;
    const { datacenter = "dc1", log = silentLog, schedule, ...shared } = this.#options;
    const link = new Link();
    const open = (endpoint: string, turn: number): EtcdChannel => link.open(endpoint, turn);
    const client = new EtcdClient({
      endpoints: this.#endpoints,
      open,
      credentials: undefined,
      log: silentLog,
    });
    const space = new LogSpace(client, { prefix: this.prefix, datacenter, probeTimeoutMs: 1_000 });
    const machine = new ListMachine();
    const address = `${id}:8300`;
    try {
      const logId = (await space.findId()) ?? (await space.create(systemUuid()));
      const timing = { leaseTtlMs: 20_000, heartbeatMs: 25 };
      const defaults = { id, address, logId, mayLead: true, payloadBytesMax: 786_432, compacts: false };
      const node = new EtcdNode({
        machine,
        space,
        clock: systemClock,
        rng: systemRng(),
        log,
        metrics: noMetrics,
        defer: afterIo,
        sha256: systemSha256,
        schedule: { snapshotIntervalMs: 20, snapshotThreshold: 10, trailingLogs: 2, ...schedule },
        options: { ...defaults, ...timing, ...shared, ...overrides },
        peerPositions: () => Promise.resolve(this.isPartitioned ? [] : this.#positions()),
        onFailed: (error) => this.failures.push(error),
      });
      await node.start();
      this.servers.push({ id, address, node, machine, link });
    } catch (error) {
      client.close();
      throw error;
    }
    return this.servers.at(-1)!;
  }

  #positions(): readonly PeerPosition[] {
    return this.servers.flatMap(({ id: name, node }) => {
      const { role, lastIndex: index, lastTerm: term } = node.status();
      return role === "shutdown" ? [] : [{ name, index, term }];
    });
  }

  async restart(): Promise<void> {
    const closed = this.servers.splice(0);
    await Promise.all(closed.map(({ node }) => node.close()));
    for (const { id } of closed) await this.add({ id });
  }

  isolate(server: ContractServer): void {
    this.servers.find((one) => one === server)!.link.isCut = true;
  }

  heal(): void {
    for (const { link } of this.servers) link.isCut = false;
  }

  async until(condition: () => boolean): Promise<void> {
    const explain = (): string => JSON.stringify(this.servers.map(({ node }) => node.status()));
    await until("a condition", condition, { explain, timeoutMs: 40_000 });
  }

  settled<T>(promise: Promise<T>): Promise<T> {
    return promise;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.servers.map(({ node }) => node.close()));
    if (this.failures.length > 0) throw new AggregateError(this.failures, "an engine stopped");
  }
}
