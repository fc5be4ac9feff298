/** Test fixture: runs each caller that retries requests against a script of failures, and records what it does. */
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { TokenBucket } from "../../lib/async/token-bucket.ts";
import { messageOf } from "../../lib/errors.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import { ClientRpc } from "../../rpc/client-rpc.ts";
import { tryEach } from "../../rpc/failover/try-each.ts";
import { RpcPool, serverPoolOptions, type PoolCall } from "../../rpc/rpc-pool.ts";
import type { RpcServer } from "../../rpc/service.ts";
import { noSnapshots } from "../../rpc/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { kvsApply, kvsGet, statusLeader } from "../../wire/rpc/methods.ts";
import { Snapshots } from "../endpoints/snapshot.ts";
import { kvEndpoints } from "../kv/kv.ts";
import { HeldRequests } from "../leader/held-requests.ts";
import { Server } from "../server.ts";
import { testContext } from "./kit.ts";
import { followerStatus, leaderStatus, read, RoleConsensus, write } from "./role-cluster.ts";

export interface Failure {
  readonly error: Error;
  readonly tookMs?: number;
  /** Happens during the attempt. */
  readonly event?: "cancel" | "election";
}

export interface Scenario {
  readonly caller: "client" | "transfer" | "tryEach" | "follower" | "leader" | "heldSave" | "forwardedSave";
  /** A watch waits for 60 s. As a transfer, a read is a save, and a write is a restore. */
  readonly kind: "read" | "write" | "watch";
  readonly datacenter?: string;
  /** Three by default, of which the third is newer. */
  readonly serverCount?: number;
  /** 7 s by default. */
  readonly holdMs?: number;
}

/** The attempt after the last failure succeeds. */
export class ScriptedRun {
  /** For each failure, the caller's actions up to its next attempt or its rejection. */
  readonly reactions: string[][] = [];
  readonly clock = new ManualClock();
  readonly #store = new StateStore();
  readonly #consensus = new RoleConsensus(stateMachine(this.#store));
  readonly #aborting = new AbortController();
  readonly #scenario: Scenario;
  readonly #failures: readonly Failure[];
  readonly #servers: RpcServer[];

  constructor(scenario: Scenario, failures: readonly Failure[]) {
    this.#scenario = scenario;
    this.#failures = failures;
    this.#consensus.role = scenario.caller === "leader" ? leaderStatus : followerStatus;
    this.#servers = ["a", "b", "c"].slice(0, scenario.serverCount).map((name, at) => ({
      name,
      datacenter: "dc1",
      rpc: { host: `10.0.1.${at + 1}`, port: 8300 },
      featureLevel: name === "c" ? 13 : 12,
    }));
  }

  async finish(): Promise<void> {
    const ended = this.#start()
      .catch((error: unknown) => {
        const last = this.#failures[this.reactions.length - 1]?.error;
        this.#record(messageOf(error) === messageOf(last) ? "fail" : "fail*");
      })
      .then(() => true);

    while ((await Promise.race([ended, settled()])) !== true) {
      const { nextMs } = this.clock;
      if (nextMs !== Infinity) this.clock.advance(Math.max(0, nextMs - this.clock.monotonicMs()));
    }
  }

  #record(action: string): void {
    this.reactions.at(-1)?.push(action);
  }

  async #attempt<R>(target = "again"): Promise<R> {
    this.#record(target);
    const failure = this.#failures[this.reactions.length];
    if (failure === undefined) return { Index: 9 } as R;

    this.reactions.push([]);
    this.clock.spend(failure.tookMs ?? 0);
    if (failure.event === "cancel") this.#aborting.abort();
    if (failure.event === "election") {
      this.#consensus.role = { ...this.#consensus.role, leaderId: `id-${this.reactions.length}` };
    }
    throw failure.error;
  }

  #context() {
    const context = testContext(this.#store, this.#consensus);
    const settings = { ...context.settings, rpcHoldTimeoutMs: this.#scenario.holdMs ?? 7_000 };
    const random = (limit: number): number => {
      this.#record(String(limit));
      return limit - 1;
    };
    return { ...context, clock: this.clock, settings, random };
  }

  #start(): Promise<unknown> {
    const { caller, kind } = this.#scenario;
    const { signal } = this.#aborting;
    const send = ({ name }: RpcServer): Promise<unknown> => this.#attempt(name);

    return {
      client: () => this.#call(this.#client()),
      transfer: () => this.#client().transfer({ kind: kind === "write" ? "restore" : "save", signal, send }),
      tryEach: () => tryEach(this.#choice(), { isIdempotent: kind !== "write", signal, send }),
      follower: () => this.#callServer(),
      leader: () => this.#callServer(),
      heldSave: () => new HeldRequests(this.#context()).retrySave(() => this.#attempt(), signal),
      forwardedSave: () => this.#forwardSave(),
    }[caller]();
  }

  #call(rpc: Pick<Rpc, "call">): Promise<unknown> {
    const { kind, datacenter: Datacenter = "dc1" } = this.#scenario;
    const { signal } = this.#aborting;
    if (kind === "write") return rpc.call(kvsApply, { ...write("one"), Datacenter }, signal);
    const wait = kind === "watch" ? { MinQueryIndex: 5, MaxQueryTime: 60e9 } : {};
    return rpc.call(kvsGet, read({ ...wait, Datacenter }), signal);
  }

  /** Only the third server names a leader. */
  #client(): ClientRpc {
    const { clock, random, settings } = this.#context();
    const servers = this.#servers;
    const pool = new RpcPool({ net: new MemoryNet().host("10.0.0.2"), clock }, serverPoolOptions);
    pool.call = async <Q, R>({ name }: RpcServer, { method }: PoolCall<Q, R>): Promise<R> => {
      if (method.name !== statusLeader.name) return this.#attempt(name);
      if (this.reactions.at(-1)?.at(-1) !== "seek") this.#record("seek");
      return (name === "c" ? leaderStatus.leaderAddress : "") as R;
    };

    return new ClientRpc({
      pool,
      clock,
      random,
      log: silentLog,
      metrics: noMetrics,
      limit: new TokenBucket({ rate: undefined, burst: 0 }),
      timeouts: { ...settings, rpcClientTimeoutMs: 60_000 },
      replicas: { serves: () => false, acquire: () => undefined, admitReply: () => true, withdraw: () => {} },
      servers: {
        servers,
        findServer: () => servers[0],
        findVoter: (except) => servers.find(({ name }) => except?.has(name) !== true),
        notifyFailedServer: (server) => {
          if (servers[0] === server) servers.push(...servers.splice(0, 1));
        },
      },
    });
  }

  #choice(): Parameters<typeof tryEach>[0] {
    const findWithLeader = async (): Promise<RpcServer | undefined> => {
      this.#record("seek");
      return this.#servers[2];
    };
    return {
      clock: this.clock,
      monitor: { responseTimeoutMs: () => 0, findWithLeader },
      servers: () => this.#servers,
      choose: ([first]) => first!,
    };
  }

  async #callServer(): Promise<unknown> {
    const endpoints = kvEndpoints.map((one) => ({ ...one, handle: () => this.#attempt<never>() }));
    const server = new Server(this.#context(), endpoints, {
      forward: () => this.#attempt(),
      statsOf: async () => undefined,
      reaches: () => true,
    });
    await settled();
    return this.#call(server).finally(() => server.close());
  }

  #forwardSave(): Promise<unknown> {
    const remote = { ...noSnapshots, save: () => this.#attempt<never>() };
    const snapshots = new Snapshots({
      consensus: this.#consensus,
      store: this.#store,
      clock: this.clock,
      tools: archiveTools,
      datacenter: "dc1",
      remote,
      forwarder: () => remote,
    });
    const { datacenter = "dc1" } = this.#scenario;
    return snapshots.save({ datacenter, allowStale: false, signal: this.#aborting.signal });
  }
}
