/** Test fixture: servers that forward over an in-memory network, with Raft roles that the test sets. */
import type { ConsensusStatus } from "../../ports/consensus.ts";
import { byteString } from "../../lib/bytes/byte-string.ts";
import { silentLog } from "../../lib/log.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { LeaderForwarder } from "../../rpc/leader-forwarder.ts";
import { RpcListener } from "../../rpc/rpc-server.ts";
import { RpcPool, serverPoolOptions } from "../../rpc/rpc-pool.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { StateStore } from "../../state/store/store.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { DirEntry, KeyRequest, KVSRequest } from "../../wire/kv/structs.ts";
import { catalogWriteEndpoints } from "../catalog/catalog-writes.ts";
import { healthEndpoints } from "../catalog/health.ts";
import { readIndexEndpoint } from "../freshness/read-index.ts";
import { kvEndpoints } from "../kv/kv.ts";
import { Server } from "../server.ts";
import { statusEndpoints } from "../endpoints/status.ts";
import { InstantConsensus, testContext } from "./kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import type { OriginHeader } from "../../rpc/origins.ts";

const timeouts = {
  rpcClientTimeoutMs: 60_000,
  rpcHoldTimeoutMs: 7_000,
  defaultQueryTimeMs: 300_000,
  maxQueryTimeMs: 600_000,
};
export const leaderStatus = {
  role: "leader",
  leaderId: "id-leader",
  leaderAddress: "10.0.0.1:8300",
} as const;
export const followerStatus = { ...leaderStatus, role: "follower", lastContactMs: 12 } as const;
export const leaderless = {
  role: "follower",
  leaderId: undefined,
  leaderAddress: undefined,
  lastContactMs: undefined,
} as const;

/** Commits immediately; the test sets its Raft role. */
export class RoleConsensus extends InstantConsensus {
  role: Partial<ConsensusStatus> = leaderStatus;
  /** If set, proposals fail with this error. */
  failure: Error | undefined;
  readonly commands: Uint8Array[] = [];
  #listener: ((leading: boolean, term: number) => void) | undefined;

  override status(): ConsensusStatus {
    return { ...super.status(), ...this.role };
  }

  override propose(command: Uint8Array): Promise<unknown> {
    this.commands.push(command);
    return this.failure === undefined ? super.propose(command) : Promise.reject(this.failure);
  }

  override onLeadership(listener: (leading: boolean, term: number) => void): Disposable {
    this.#listener = listener;
    return super.onLeadership(() => listener(this.role.role === "leader", 2));
  }

  become(role: Partial<ConsensusStatus>): void {
    this.role = role;
    this.#listener?.(role.role === "leader", 3);
  }
}

interface TestServer {
  readonly server: Server;
  readonly consensus: RoleConsensus;
  readonly pool: RpcPool;
  readonly inbound: RpcListener;
}

export class Cluster {
  readonly network = new MemoryNet();
  readonly clock = new ManualClock();
  random = (_limit: number): number => 0;
  originHeader: OriginHeader = () => undefined;

  async add(host: string, role: Partial<ConsensusStatus>): Promise<TestServer> {
    const { clock, random } = this;
    const store = new StateStore();
    const consensus = new RoleConsensus(stateMachine(store));
    consensus.role = role;

    const { originHeader } = this;
    const pool = new RpcPool({ net: this.network.host(host), clock, originHeader }, serverPoolOptions);
    const context = { ...testContext(store, consensus), clock, random };
    const server = new Server(
      context,
      [...kvEndpoints, ...statusEndpoints, ...catalogWriteEndpoints, ...healthEndpoints, readIndexEndpoint],
      new LeaderForwarder({ pool, timeouts, clock, random, status: () => consensus.status() }),
    );

    const snapshots = {
      save: () => Promise.reject(new RpcError("no")),
      authorize: () => Promise.resolve(),
      restore: () => Promise.resolve(undefined),
    };
    const rpcListener = new RpcListener({
      service: server,
      snapshots,
      clock,
      log: silentLog,
      metrics: noMetrics,
    });
    await rpcListener.listen(this.network.host(host), { host, port: 8300 });
    await settled();
    return { server, consensus, pool, inbound: rpcListener };
  }
}

export const keyOf = (text: string): KeyRequest["Key"] => byteString(Buffer.from(text));
export const read = (given: Partial<KeyRequest> = {}): KeyRequest =>
  KeyRequest.make({ Datacenter: "dc1", Key: keyOf("a"), ...given });
export const write = (value: string): KVSRequest =>
  KVSRequest.make({
    Datacenter: "dc1",
    Op: "set",
    DirEnt: DirEntry.make({ Key: keyOf("a"), Value: new TextEncoder().encode(value) }),
  });
export const failure = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => "no failure",
    (error: unknown) => error,
  );
