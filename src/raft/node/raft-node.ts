/**
 * The native consensus engine: the Raft core and its driver behind the `Consensus` interface.
 *
 * Opening restores the latest intact snapshot and replays later entries as the core commits them. On a fatal error (a
 * storage failure or a state machine bug) the node stops as if it had crashed: its role becomes `shutdown`, waiting
 * callers are rejected and `onFailed` is called.
 */
import type { UserSnapshot } from "./applier.ts";
import {
  LeadershipLostError,
  NotLeaderError,
  type Consensus,
  type ConsensusServer,
  type ConsensusSnapshot,
  type ConsensusStatus,
  type FoundDamage,
  type StateCheck,
  type LoadedState,
  type RestorePlanner,
} from "../../ports/consensus.ts";
import type { LogChecksum } from "../../domain/checksums/log-checksums.ts";
import { logRaise, recoveryRaise, type LeaderRaise } from "../../domain/index-raise.ts";
import { messageOf } from "../../lib/errors.ts";
import { logIndex, term, type LogIndex } from "../../domain/log-index.ts";
import { RaftCore } from "../core/core.ts";
import type { ConfigurationChange, Input, Leadership, Proposal } from "../core/effects.ts";
import { clusterIdEntry, entryType, serverId, type SnapshotMetadata } from "../core/entry.ts";
import { checkOptions, type RaftOptions } from "../core/options.ts";
import type { RaftStart, RaftStatus } from "../core/status.ts";
import { chunkBytes, toChunks } from "./chunking.ts";
import type { SnapshotSettings } from "./compaction/policy.ts";
import { Commands } from "./commands.ts";
import { configurationCodec } from "./configuration-codec.ts";
import { defaultNodeSettings, Driver, type NodeDeps, type NodeSettings } from "./driver.ts";
import type { Settled } from "./pending.ts";
import { RaftDataError, RaftRefusedError, RaftShutdownError, refusalError } from "./refusal.ts";
import { prepareToStart } from "./restore-newest.ts";
import { Headroom } from "./space/headroom.ts";
import { fromServers, CurrentServers } from "./status/servers.ts";
import { newClusterId } from "../../domain/joining/cluster-id.ts";
import { plannerOf, readUserState } from "../../ports/user-state.ts";
import { captureForBackup } from "./compaction/backup-state.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import { inPlace } from "../../lib/bytes/sized-chunks.ts";

/** Retry interval for a configuration change that is blocked by a pending one. */
const changeRetryMs = 20;

/** Identity and settings of a server. */
export interface RaftNodeOptions {
  /** With protocol version 3 the node's UUID. */
  readonly id: string;
  /** Advertised host:port. */
  readonly address: string;
  readonly raft: RaftOptions;
  readonly settings?: NodeSettings;
  /** Initial configuration. Ignored if the server has any state. */
  readonly bootstrap?: readonly ConsensusServer[];
  /** See `RaftStart`. */
  readonly wasMember?: boolean;
  readonly electsEarly?: RaftStart["electsEarly"];
  /** The damage for which the stores were replaced by empty ones, if they just were. */
  readonly damage?: string | undefined;
  /** Without it, no leader raises the index. */
  readonly raise?: LeaderRaise | undefined;
  /** Called when the node stops on a fatal error. */
  readonly onFailed?: (error: unknown) => void;
}

type DistributiveOmit<T, K extends PropertyKey> = T extends unknown ? Omit<T, K> : never;
type Request = DistributiveOmit<
  Extract<Input, { kind: "changeConfiguration" | "bootstrap" | "transferLeadership" }>,
  "proposalId"
>;

/** Made by `openRaftNode`. */
export class RaftNode implements Consensus {
  readonly #deps: NodeDeps;
  readonly #core: RaftCore;
  readonly #settings: NodeSettings;
  readonly #driver: Driver;
  readonly #servers = new CurrentServers();
  readonly #headroom: Headroom;
  readonly #listeners = new Set<(leading: boolean, term: number) => void>();
  readonly #followListeners = new Set<() => void>();
  readonly #damageAtStart: string | undefined;
  readonly #leaderRaise: LeaderRaise | undefined;
  /** True while this leader accepts proposals. */
  #leading = false;
  #mayLackWrites = false;
  #hasRaisedIndex = false;
  /** True from the check of a user's state until its installation. */
  #isRestoring = false;
  #term: number;
  #closing: Promise<void> | undefined;
  /** Taken before the store closes, because the core reads the last term from it. */
  #finalStatus: ReturnType<RaftCore["status"]> | undefined;

  /** For `openRaftNode` only. `metadata` is the state machine's position. */
  constructor(
    deps: NodeDeps,
    start: {
      core: RaftCore;
      commands: Commands;
      metadata: SnapshotMetadata;
      snapshotBytes: number;
      options: RaftNodeOptions;
    },
  ) {
    this.#deps = deps;
    this.#core = start.core;
    this.#damageAtStart = start.options.damage;
    this.#leaderRaise = start.options.raise;
    this.#term = start.core.status().term;
    this.#settings = start.options.settings ?? defaultNodeSettings;

    this.#driver = new Driver({
      ...deps,
      core: start.core,
      commands: start.commands,
      options: start.options.raft,
      settings: this.#settings,
      metadata: start.metadata,
      snapshotBytes: start.snapshotBytes,
      leadershipChanged: (leadership) => this.#leadershipChanged(leadership),
      failed: (error) => {
        this.#report(false, this.#term);
        start.options.onFailed?.(error);
      },
    });
    this.#headroom = new Headroom(deps, start.core, this.#driver);
  }

  /** Size of the commands that this process has applied. */
  get appliedBytes(): number {
    return this.#driver.applier.appliedBytes;
  }

  isReserveSpent(): boolean {
    return this.#headroom.isReserveSpent();
  }

  lacksRoom(bytes: number): boolean {
    return this.#headroom.lacksRoom(bytes);
  }

  /** Starts the driver. For `openRaftNode` only. */
  start(): void {
    this.#driver.start();
  }

  status(): ConsensusStatus {
    const status = this.#finalStatus ?? this.#core.status();
    const { lastContactMs, quorumContactMs } = status;
    const nowMs = this.#deps.clock.monotonicMs();
    const sinceContactMs = lastContactMs === undefined ? undefined : nowMs - lastContactMs;

    return {
      role: this.#driver.isStopped ? "shutdown" : status.role,
      clusterId: status.clusterId,
      term: status.term,
      lastIndex: status.lastIndex,
      lastTerm: status.lastTerm,
      commitIndex: status.commitIndex,
      appliedIndex: this.#driver.applier.appliedIndex,
      lastSnapshotIndex: status.snapshotIndex,
      lastSnapshotBytes: this.#driver.snapshotter.last.sizeBytes,
      newLogBytes: this.#driver.applier.appliedBytes - this.#driver.snapshotter.last.appliedBytes,
      lastSnapshotTerm: status.snapshotTerm,
      compactedIndex: this.#driver.isStopped ? 0 : this.#deps.store.firstIndex - 1,
      leaderId: status.leader?.id,
      leaderAddress: status.leader?.address,
      servers: this.#servers.of(status.configuration),
      configurationIndex: status.configurationIndex,
      votedFor: status.votedFor,
      diskProblem: status.diskProblem,
      isDiskShort: this.#deps.space?.isShort,
      repairFromIndex: status.repair?.index,
      damage: this.#driver.scrubber.damage ?? this.#startDamage(status),
      lastContactMs: status.role === "leader" ? 0 : sinceContactMs,
      normalTimeoutAtMs: status.normalTimeoutAtMs,
      deposedAtMs: status.deposedAtMs,
      leaderCommitIndex: status.leaderCommitIndex,
      quorumContactMs: quorumContactMs === undefined ? undefined : Math.max(0, nowMs - quorumContactMs),
      isDiverged: status.isDiverged,
      contradictsLeader: status.contradictsLeader,
      unfollowedLeader: status.unfollowedLeader,
      mayLackWrites: this.#mayLackWrites,
      hasRaisedIndex: this.#hasRaisedIndex,
      isCutOff: nowMs > status.cutOffAtMs,
      leaseMs: this.#driver.isStopped ? 0 : Math.max(0, status.leadsUntilMs - nowMs),
    };
  }

  isDiverged(): boolean {
    return this.#core.isDiverged;
  }

  #startDamage({ repair }: RaftStatus): FoundDamage | undefined {
    const message = this.#damageAtStart;
    return message === undefined ? undefined : { message, isRepaired: repair === undefined };
  }

  logChecksums(): readonly LogChecksum[] {
    return this.#driver.applier.checksums();
  }

  /** Updates the snapshot interval, threshold and trailing log count. */
  configureSnapshots(settings: SnapshotSettings): void {
    this.#driver.compactor.configure(settings);
  }

  avoidSuccessors(ids: readonly string[]): void {
    this.#core.avoidSuccessors(ids);
  }

  campaignIfAlone(): void {
    this.#core.campaignIfAlone();
    this.#driver.schedule();
  }

  /** Returns the core's status with follower progress, for operators and autopilot. */
  raftStatus(): RaftStatus {
    return this.#core.status();
  }

  propose(command: Uint8Array, decoded?: unknown): Promise<unknown> {
    if (command.length <= chunkBytes) {
      return this.#propose([{ type: entryType.command, data: command }], decoded);
    }
    return this.#propose(this.#pieces(command), decoded);
  }

  async proposeClusterId(id = newClusterId(this.#deps.rng)): Promise<void> {
    await this.#propose([clusterIdEntry(id)]);
  }

  async barrier(): Promise<void> {
    this.#deps.metrics.count("raft.barrier");
    await this.verifyLeader();
  }

  verifyLeader(): Promise<void> {
    this.#deps.metrics.count("raft.verify_leader");
    return this.#driver.verifyLeader();
  }

  onLeadership(listener: (leading: boolean, term: number) => void): Disposable {
    // Wrap it, so that one function can hold two independent subscriptions.
    const wrapper = (leading: boolean, newTerm: number): void => listener(leading, newTerm);
    this.#listeners.add(wrapper);
    wrapper(this.#leading, this.#term);
    return { [Symbol.dispose]: () => this.#listeners.delete(wrapper) };
  }

  onFollowing(listener: () => void): Disposable {
    this.#followListeners.add(listener);
    return { [Symbol.dispose]: () => this.#followListeners.delete(listener) };
  }

  /** Adds a voter or nonvoter, promotes, or moves to a new address; `voter: false` never demotes. */
  async addServer(server: ConsensusServer): Promise<void> {
    const id = serverId(server.id);
    await this.#change({ kind: server.voter ? "addVoter" : "addNonvoter", id, address: server.address });
  }

  async removeServer(id: string): Promise<void> {
    await this.#change({ kind: "removeServer", id: serverId(id) });
  }

  /** Makes a voter a nonvoter. */
  async demoteServer(id: string): Promise<void> {
    await this.#change({ kind: "demoteVoter", id: serverId(id) });
  }

  async transferLeadership(id?: string): Promise<void> {
    await this.#request(
      id === undefined ? { kind: "transferLeadership" } : { kind: "transferLeadership", to: serverId(id) },
    );
  }

  /**
   * Writes the initial configuration and resolves when it is durable. Rejects with `RaftRefusedError` if the server has
   * any state.
   */
  async bootstrap(servers: readonly ConsensusServer[]): Promise<void> {
    await this.#request({ kind: "bootstrap", configuration: fromServers(servers) });
    await this.#driver.durable();
  }

  async compactLog(throughIndex: number): Promise<void> {
    if (this.#driver.isStopped) throw new RaftShutdownError();
    await this.#driver.snapshotter.take();
    this.#driver.input({ kind: "compact", through: logIndex(throughIndex) });
  }

  async snapshot(): Promise<ConsensusSnapshot> {
    if (this.#driver.isStopped) throw new RaftShutdownError();
    return captureForBackup(this.#deps, this.#driver);
  }

  /**
   * Restores a user snapshot at an index past the end of the log, and resolves once a quorum has installed it.
   * Followers receive it through InstallSnapshot.
   */
  async restore(state: ByteSource, index: number | RestorePlanner = 0, check?: StateCheck): Promise<void> {
    const startIndex = this.#core.status().lastIndex;
    if (this.#driver.isStopped) throw new RaftShutdownError();
    if (!this.#leading) throw new NotLeaderError();

    const complete = await readUserState(this.#deps, state);
    if (this.#isRestoring) throw refusalError("restoreInProgress");

    const requireLeadership = this.#leadershipGuard();
    const planner = plannerOf(index);
    let committed: Promise<unknown>;
    this.#isRestoring = true;
    try {
      const loaded = await complete(check, requireLeadership);
      ({ committed } = await this.#install(loaded, planner, { requireLeadership, isAfterLoss: false }));
    } finally {
      this.#isRestoring = false;
    }

    await committed;
    if (planner.lastIndex() > startIndex) this.#mayLackWrites = false;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.#driver.stop();
    this.#report(false, this.#term);
    this.#listeners.clear();
    this.#finalStatus = this.#core.status();
    await this.#deps.store.close();
  }

  #propose(entries: readonly Proposal[], decoded?: unknown): Promise<unknown> {
    if (this.#driver.isStopped) return Promise.reject(new RaftShutdownError());
    return this.#leading ? this.#append(entries, decoded) : Promise.reject(new NotLeaderError());
  }

  #append(entries: readonly Proposal[], decoded?: unknown): Promise<unknown> {
    const { clock, metrics } = this.#deps;
    const driver = this.#driver;
    const startMs = clock.monotonicMs();
    metrics.count("raft.apply");
    const bytes = entries.reduce((sum, { data }) => sum + data.length, 0);
    this.#headroom.pendingBytes += bytes;

    return new Promise((resolve, reject) => {
      const failed: typeof reject = (error) => {
        this.#headroom.pendingBytes -= bytes;
        reject(error);
      };
      const done = (value: unknown): void => {
        this.#headroom.pendingBytes -= bytes;
        metrics.timer("raft.commitTime", clock.monotonicMs() - startMs);
        resolve(value);
      };
      const proposalId = driver.pending.entry({
        decoded,
        proposedMs: startMs,
        resolve: done,
        reject: failed,
      });
      driver.propose({ kind: "propose", proposalId, entries }, startMs);
    });
  }

  #pieces(data: Uint8Array): readonly Proposal[] {
    const random = this.#deps.rng.bytes(8);
    const opNum = new DataView(random.buffer, random.byteOffset).getBigUint64(0) | 1n;
    return toChunks(data, { opNum }).map((piece) => ({ type: entryType.command, ...piece }));
  }

  /** Returns a function that throws once the present leadership has ended. */
  #leadershipGuard(): () => void {
    const wasLeading = this.#leading;
    const startTerm = this.#term;
    return () => {
      if (this.#driver.isStopped) throw new RaftShutdownError();
      if (wasLeading && (!this.#leading || this.#term !== startTerm)) throw new LeadershipLostError();
    };
  }

  /** Encodes and stores a user's state while writes continue. Its bytes do not depend on the index that it gets. */
  async #install(
    { install: replace, encode }: LoadedState,
    planner: RestorePlanner,
    { requireLeadership, isAfterLoss }: { requireLeadership(): void; readonly isAfterLoss: boolean },
  ): Promise<{ readonly committed: Promise<unknown> }> {
    const { applier, snapshotter } = this.#driver;
    const { slicer } = this.#deps.clock;
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for (const chunk of inPlace(encode())) {
        requireLeadership();
        yield chunk;
        await slicer.checkpoint();
      }
    }

    await using staged = await snapshotter.stage(chunks());
    requireLeadership();
    // Apply all acknowledged writes before replacing the state.
    await this.verifyLeader();

    // Writes stop here, until the restore completes or fails.
    const { proposalId, metadata: planned } = await this.#planRestore(logIndex(planner.lastIndex()));
    try {
      await this.#drainLog();
      requireLeadership();
      // A quorum must have returned to its normal election timeout before the snapshot is durable.
      await this.verifyLeader();
      const revised = (await slicer.run<boolean>(planner.revise())) ? chunks() : undefined;

      const metadata = applier.withChecksums(planned, { isAfterLoss });
      return await staged.commit({ metadata, revised }, (sizeBytes) => ({
        committed: this.#completeRestore(proposalId, { metadata, replace, sizeBytes }),
      }));
    } catch (error) {
      this.#driver.input({ kind: "restoreFailed", proposalId });
      throw error;
    }
  }

  /** Resolves when the entries in flight are applied, or the leadership has ended. */
  async #drainLog(): Promise<void> {
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    using _listening = this.onLeadership((leading) => void (leading || resolve()));
    await Promise.race([ended, this.#driver.applier.applied(this.#core.status().lastIndex)]);
  }

  #planRestore(
    index: LogIndex,
  ): Promise<{ readonly proposalId: number; readonly metadata: SnapshotMetadata }> {
    const driver = this.#driver;
    if (driver.isStopped) return Promise.reject(new RaftShutdownError());
    return new Promise((resolve, reject) => {
      const proposalId = driver.pending.request({
        resolve: (settled) => {
          if (settled.kind === "restorePlanned") resolve({ proposalId, metadata: settled.metadata });
        },
        reject,
      });
      driver.input({ kind: "planRestore", proposalId, index });
    });
  }

  /** Installs the snapshot and settles with the no-op after it. Throws without changing anything if that fails. */
  #completeRestore(proposalId: number, user: UserSnapshot): Promise<unknown> {
    const { pending } = this.#driver;
    const { promise, ...waiter } = Promise.withResolvers<unknown>();
    pending.follow(proposalId, waiter);
    // It may be rejected while the store cleans up, before `restore` awaits it.
    promise.catch(() => undefined);
    try {
      if (!this.#driver.completeRestore(proposalId, user)) throw new LeadershipLostError();
    } catch (error) {
      pending.forget(proposalId);
      throw error;
    }
    return promise;
  }

  #request(request: Request): Promise<Settled> {
    const driver = this.#driver;
    if (driver.isStopped) return Promise.reject(new RaftShutdownError());
    return new Promise((resolve, reject) => {
      const proposalId = driver.pending.request({ resolve, reject });
      driver.input({ ...request, proposalId });
    });
  }

  /** Retries while another change is pending. Resolves when the new configuration is committed. */
  async #change(change: ConfigurationChange): Promise<void> {
    const endMs = this.#deps.clock.monotonicMs() + this.#settings.changeTimeoutMs;
    for (;;) {
      try {
        await this.#changeOnce(change);
        return;
      } catch (error) {
        const mustWait = error instanceof RaftRefusedError && error.reason === "changePending";
        if (!mustWait || this.#deps.clock.monotonicMs() >= endMs) throw error;
      }
      await new Promise<void>((resolve) => {
        this.#deps.clock.after(changeRetryMs, resolve);
      });
    }
  }

  #changeOnce(change: ConfigurationChange): Promise<unknown> {
    const driver = this.#driver;
    if (driver.isStopped) return Promise.reject(new RaftShutdownError());
    return new Promise((resolve, reject) => {
      const proposalId = driver.pending.entry({ resolve, reject });
      driver.input({ kind: "changeConfiguration", proposalId, change });
    });
  }

  #leadershipChanged({ role, term: newTerm, leader, mayHaveLostEntries }: Leadership): void {
    const { log, metrics } = this.#deps;
    log.info(`entering ${role} state`, { term: newTerm, leader: leader?.address });
    this.#mayLackWrites = mayHaveLostEntries === true;
    this.#hasRaisedIndex = false;
    if (mayHaveLostEntries) log.error("most voters have lost log entries: writes may be missing");
    metrics.count(`raft.state.${role}`);
    // Becoming a candidate counts as a heartbeat timeout.
    if (role === "candidate") metrics.count("raft.transition.heartbeat_timeout");
    const raise = role === "leader" ? this.#leaderRaise : undefined;
    const mustRaise =
      raise !== undefined && (this.#mayLackWrites || this.#core.status().lastIndex < (raise.floor ?? 0));
    this.#report(role === "leader" && !mustRaise, newTerm);
    if (mustRaise) void this.#raiseAndLead(raise, newTerm);
    if (role === "follower" && leader !== undefined) for (const listener of this.#followListeners) listener();
  }

  /** Reports the leadership after the raise, even if that fails. Until then, no proposal changes the state. */
  async #raiseAndLead(raise: LeaderRaise, ownTerm: number): Promise<void> {
    const isLeader = (): boolean => this.status().role === "leader" && this.#term === ownTerm;
    try {
      await this.#raise(raise, () => {
        if (!isLeader()) throw new LeadershipLostError();
      });
    } catch (error) {
      if (!isLeader()) return;
      this.#mayLackWrites = true;
      const fields = { error: messageOf(error), remedy: "proconsul operator diagnose" };
      this.#deps.log.error("failed to raise the index after a recovery: fencing tokens may repeat", fields);
    }
    if (isLeader()) this.#report(true, ownTerm);
  }

  async #raise({ floor, encode }: LeaderRaise, requireLeadership: () => void): Promise<void> {
    const { machine, log } = this.#deps;
    // The last entry is this term's no-op. After a salvage, the floor is the end of the lost log.
    const raise = recoveryRaise(this.#core.status().lastIndex - 1, this.#mayLackWrites ? floor : 0);
    if (raise === undefined) return;

    // The commit of the no-op appends the recovered configuration (R19).
    await this.verifyLeader();
    await this.#driver.applier.applied(this.#core.status().lastIndex);
    requireLeadership();

    const state = { install: () => undefined, encode: () => machine.snapshot() };
    const { committed } = await this.#install(state, plannerOf(raise.to), {
      requireLeadership,
      isAfterLoss: true,
    });
    await committed;
    requireLeadership();
    await this.#append([{ type: entryType.command, data: encode(raise) }]);
    this.#hasRaisedIndex = true;
    logRaise(log, raise);
  }

  #report(leading: boolean, newTerm: number): void {
    if (leading === this.#leading && newTerm === this.#term) return;
    this.#leading = leading;
    this.#term = newTerm;
    for (const listener of this.#listeners) listener(leading, newTerm);
  }
}

/** Opens and starts a node from its stores. Rejects with `StorageError` "corrupt", or with `RaftDataError`. */
export async function openRaftNode(deps: NodeDeps, options: RaftNodeOptions): Promise<RaftNode> {
  const problems = checkOptions(options.raft);
  if (problems.length > 0) throw new RaftDataError(`raft options: ${problems.join("; ")}`);

  const { store, clock, machine } = deps;
  const prepared = await prepareToStart(deps, machine);
  const snapshot = prepared?.metadata;

  const commands = new Commands(machine);
  const core = new RaftCore({
    id: serverId(options.id),
    address: options.address,
    options: options.raft,
    ...(deps.rules === undefined ? {} : { rules: deps.rules }),
    rng: deps.rng.fork("raft-core"),
    codec: configurationCodec,
    commandProblem: commands.problem,
    log: store,
    hardState: store.hardState,
    snapshot,
    wasMember: options.wasMember,
    electsEarly: options.electsEarly,
    newClusterId: newClusterId(deps.rng.fork("cluster-id")),
    nowMs: clock.monotonicMs(),
  });

  // Only now, since the core has read the whole log: damage must leave the state machine empty.
  prepared?.install();
  const metadata = snapshot ?? emptySnapshotMetadata;
  const node = new RaftNode(deps, {
    core,
    commands,
    metadata,
    snapshotBytes: prepared?.sizeBytes ?? 0,
    options,
  });
  node.start();
  if (options.damage !== undefined) deps.metrics.count("raft.storage.damage");

  const { term: storedTerm, repair } = store.hardState;
  const isPristine =
    storedTerm === 0 && repair === undefined && store.lastIndex === 0 && snapshot === undefined;
  if (options.bootstrap !== undefined && isPristine) await node.bootstrap(options.bootstrap);
  return node;
}

const emptySnapshotMetadata: SnapshotMetadata = {
  index: logIndex(0),
  term: term(0),
  configuration: { servers: [] },
  configurationIndex: logIndex(0),
};
