/** Test fixture: an in-memory server with single-member consensus that commits immediately. */
import { completeWork } from "../../lib/async/sliced-work.ts";
import { monotonicMs, wallMs, type Clock } from "../../lib/clock.ts";
import {
  type Consensus,
  type ConsensusServer,
  type ConsensusStatus,
  type StateMachine,
  type StateCheck,
  completeCommand,
  type RestorePlanner,
} from "../../ports/consensus.ts";
import { plannerOf } from "../../ports/user-state.ts";
import { silentLog } from "../../lib/log.ts";
import type { MemberPool } from "../../ports/members.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { soloPool } from "../../ports/solo-pool.ts";
import { defaultAutopilotConfig } from "../../state/cluster/autopilot.ts";
import { Autopilot } from "../leader/autopilot/autopilot.ts";
import type { RootContext } from "../context.ts";
import { proposeCoordinates } from "../catalog/coordinate-batch.ts";
import type { StateStore } from "../../state/store/store.ts";
import { HistoryLimitsWriter } from "../kv/history-limits-writer.ts";
import { newRequestState } from "../request-state.ts";
import { ownFeatureLevel } from "../../wire/gossip/features.ts";
import { VersionGate } from "../../wire/gossip/version-gate.ts";
import type { GatedConsensus } from "../../fsm/propose.ts";
import { withFeatureGate } from "../mixed-cluster.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";

/** The one server of a `testContext`. */
export const testServer: ConsensusServer = {
  id: "11111111-0000-4000-8000-000000000001",
  address: "127.0.0.1:8300",
  voter: true,
};

/** Gives the context's consensus a gate over the context's own pool. */
export function gated(context: RootContext): RootContext {
  Object.assign(context.consensus, { gate: withFeatureGate(context.consensus, context).gate });
  return context;
}

/** Single-member consensus that applies the encoded command before `propose` returns. */
export class InstantConsensus implements GatedConsensus {
  readonly gate = VersionGate.ofNoServers();
  readonly #machine: StateMachine;
  readonly #servers: ConsensusServer[];
  #index = 0;

  constructor(machine: StateMachine, servers: readonly ConsensusServer[] = [testServer]) {
    this.#machine = machine;
    this.#servers = [...servers];
  }

  status(): ConsensusStatus {
    // A bootstrapped log is never empty.
    const lastIndex = Math.max(1, this.#index);
    return {
      role: "leader",
      term: 2,
      lastIndex,
      lastTerm: 2,
      commitIndex: lastIndex,
      appliedIndex: lastIndex,
      lastSnapshotIndex: 0,
      lastSnapshotTerm: 0,
      leaderId: testServer.id,
      leaderAddress: testServer.address,
      servers: this.#servers,
      configurationIndex: 1,
      lastContactMs: 0,
    };
  }

  propose(command: Uint8Array): Promise<unknown> {
    this.#index += 1;
    return Promise.resolve(completeCommand(this.#machine.apply(this.#index, command)));
  }

  barrier(): Promise<void> {
    return Promise.resolve();
  }

  verifyLeader(): Promise<void> {
    return Promise.resolve();
  }

  onLeadership(listener: (leading: boolean, term: number) => void): Disposable {
    listener(true, 2);
    return { [Symbol.dispose]: () => undefined };
  }

  addServer(server: ConsensusServer): Promise<void> {
    const at = this.#servers.findIndex(({ id }) => id === server.id);
    this.#servers[at < 0 ? this.#servers.length : at] = server;
    return Promise.resolve();
  }

  removeServer(id: string): Promise<void> {
    this.#servers.splice(
      this.#servers.findIndex((one) => one.id === id),
      1,
    );
    return Promise.resolve();
  }

  demoteServer(id: string): Promise<void> {
    for (const [at, one] of this.#servers.entries()) {
      if (one.id === id) this.#servers[at] = { ...one, voter: false };
    }
    return Promise.resolve();
  }

  transferLeadership(): Promise<void> {
    return Promise.resolve();
  }

  async snapshot(): ReturnType<Consensus["snapshot"]> {
    const { lastIndex: index, term, servers, configurationIndex } = this.status();
    return {
      id: `${term}-${index}-0`,
      index,
      term,
      servers,
      configurationIndex,
      state: this.#machine.snapshot(),
    };
  }

  async restore(state: ByteSource, planner: number | RestorePlanner = 0, check?: StateCheck): Promise<void> {
    const loader = this.#machine.load();
    for await (const chunk of state) completeWork(loader.write(chunk));
    const { install } = completeWork(loader.end(check));
    completeWork(plannerOf(planner).revise());
    install();
    this.#index += 1;
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

/** Simulates a write that is in the log, but not yet applied, when the leader reads the state. */
export class RacingConsensus extends InstantConsensus {
  /** Runs once, before the next proposal is applied. */
  ahead: (() => unknown) | undefined;

  override async propose(command: Uint8Array): Promise<unknown> {
    const { ahead } = this;
    this.ahead = undefined;
    if (ahead !== undefined) await ahead();
    return super.propose(command);
  }
}

/** A gossip pool with one server. */
export const testPool: MemberPool = soloPool({
  name: "server-1",
  address: "127.0.0.1",
  port: 8301,
  tags: {
    role: "consul",
    dc: "dc1",
    id: testServer.id,
    segment: "",
    port: "8300",
    vsn: "2",
    raft_vsn: "3",
    build: "1.16.4:",
    ft_proconsul: String(ownFeatureLevel),
  },
  status: "alive",
  protocolMin: 1,
  protocolMax: 5,
  protocolCur: 2,
  delegateMin: 2,
  delegateMax: 5,
  delegateCur: 4,
});

/** Builds an autopilot that updates once, on a stopped clock. */
function testAutopilot(store: StateStore, consensus: GatedConsensus): Autopilot {
  return new Autopilot({
    consensus,
    store,
    pool: testPool,
    clock: { ...stoppedClock, wallMs: () => wallMs(1_699_999_999_500) },
    log: silentLog,
    metrics: noMetrics,
    nodeId: testServer.id,
    initialConfig: defaultAutopilotConfig,
    updateIntervalMs: 2_000,
    raftStats: () => Promise.reject(new Error("there are no other servers")),
    membershipOf: () => Promise.reject(new Error("there are no other servers")),
  });
}

/** A stopped clock whose timers never fire. */
export const stoppedClock: Clock = {
  monotonicMs: () => monotonicMs(0),
  wallMs: () => wallMs(1_700_000_000_000),
  slicer: untimedSlicer(),
  after: () => ({ [Symbol.dispose]: () => undefined }),
};

/** Logs no default rule, so a test's first write has index 1, and the history keeps values. */
export class PassiveLimitsWriter extends HistoryLimitsWriter {
  override complete(): undefined {}
}

/** Builds a server context around a store and its consensus, with no-op stubs for the rest. */
export function testContext(store: StateStore, consensus: GatedConsensus): RootContext {
  const nothing = (): void => undefined;
  return {
    ...newRequestState(store.retention),
    historyLimits: new PassiveLimitsWriter(),
    settings: {
      datacenter: "dc1",
      primaryDatacenter: "dc1",
      nodeName: "server-1",
      nodeId: testServer.id,
      defaultQueryTimeMs: 300_000,
      maxQueryTimeMs: 600_000,
      sessionTtlMinMs: 10_000,
      kvValueBytesMax: 512 * 1024,
      rpcHoldTimeoutMs: 7000,
    },
    consensus,
    store,
    clock: stoppedClock,
    log: silentLog,
    metrics: noMetrics,
    random: () => 0,
    uuid: () => "22222222-0000-4000-8000-000000000002",
    lockDelays: { remainingMs: () => 0 },
    sessionTimers: { renew: nothing, forget: nothing },
    autopilot: testAutopilot(store, consensus),
    initialAutopilot: defaultAutopilotConfig,
    pool: testPool,
    // Unbatched, so that tests see updates immediately.
    coordinates: { add: (row) => void proposeCoordinates(consensus, [row]) },
  };
}
