/**
 * The etcd consensus engine. One loop catches up with the log, then either follows it or leads, until that ends.
 *
 * A server that cannot use etcd keeps its state and retries. Only a bug stops it, and calls `onFailed`.
 */
import type { LogChecksum } from "../domain/checksums/log-checksums.ts";
import { pause } from "../lib/async/pause.ts";
import {
  LeadershipLostError,
  NotLeaderError,
  type Consensus,
  type ConsensusServer,
  type ConsensusSnapshot,
  type ConsensusStatus,
  type PeerPosition,
  type StateMachine,
  type StateCheck,
  type RestorePlanner,
} from "../ports/consensus.ts";
import { anySuccessor, entryKind, type LeaderClaim } from "../wire/etcd/layout.ts";
import { catchUp } from "./catch-up.ts";
import { campaign, campaignDelayMs, transferTimeoutMs, withServer } from "./election.ts";
import { EtcdError, EtcdRefusedError, isWrongLog } from "../wire/etcd/errors.ts";
import { follow } from "./follow.ts";
import { isBeyond, type Meta } from "./log-space.ts";
import { retryMs, type EngineDeps, type SnapshotSchedule } from "./deps.ts";
import { Replica } from "./replica.ts";
import { Leadership } from "./leadership.ts";
import type { ByteSource } from "../lib/bytes/byte-stream.ts";

const backoffMaxMs = 1_000;
/** Interval at which a lasting problem is logged again. */
const reminderMs = 30_000;
const transferPollMs = 10;

export interface EtcdNodeDeps extends Omit<EngineDeps, "replica" | "schedule"> {
  readonly machine: StateMachine;
  readonly schedule: SnapshotSchedule;
  /** Asks the other servers, which are in gossip or among `servers`. Omits those that do not respond. Never rejects. */
  readonly peerPositions: (servers: readonly ConsensusServer[]) => Promise<readonly PeerPosition[]>;
  onFailed(error: unknown): void;
}

export class EtcdNode implements Consensus {
  readonly #deps: EngineDeps;
  readonly #onFailed: (error: unknown) => void;
  readonly #peerPositions: EtcdNodeDeps["peerPositions"];
  readonly #stop = new AbortController();
  readonly #listeners = new Set<(leading: boolean, term: number) => void>();
  #schedule: SnapshotSchedule;
  #leadership: Leadership | undefined;
  /** The leader key as last read. */
  #leader: LeaderClaim | undefined;
  #contactMs: number | undefined;
  #problem: { readonly error: EtcdError; readonly loggedMs: number } | undefined;
  #failureCount = 0;
  /** Stays set while etcd is unavailable, until the log continues this server's history again. */
  #hasLostEntries = false;
  /** False after a start or a failure, when etcd may have been restored, until a leader has appended to the log. */
  #isLogTrusted = false;
  #reported = { leading: false, term: 0 };
  #closing: Promise<void> | undefined;

  constructor({ machine, schedule, onFailed, peerPositions, ...deps }: EtcdNodeDeps) {
    this.#schedule = schedule;
    this.#onFailed = onFailed;
    this.#peerPositions = peerPositions;
    const failed = (error: unknown): void => {
      this.#stop.abort();
      onFailed(error);
    };
    const replica = new Replica(machine, { clock: deps.clock, defer: deps.defer, failed });
    this.#deps = { ...deps, replica, schedule: () => this.#schedule };
  }

  /** Loads the state, and starts the loop. Rejects with `EtcdError`, and may then be called again. */
  async start(): Promise<void> {
    await this.#catchUp();
    await this.#deps.replica.commands.applied();
    this.#run().catch((error: unknown) => {
      this.#stop.abort();
      this.#onFailed(error);
    });
  }

  status(): ConsensusStatus {
    const { clock, options, replica, space } = this.#deps;
    const { position, manifest, configuration } = replica;
    const isLeading = this.#leadership !== undefined;
    const silentMs = this.#contactMs === undefined ? undefined : clock.monotonicMs() - this.#contactMs;
    const leader = isLeading ? options : this.#otherLeader(silentMs);

    return {
      role: this.#stop.signal.aborted ? "shutdown" : isLeading ? "leader" : "follower",
      term: position.term,
      lastIndex: position.index,
      lastTerm: position.term,
      commitIndex: position.index,
      appliedIndex: replica.commands.appliedIndex,
      lastSnapshotIndex: manifest?.position.index ?? 0,
      lastSnapshotBytes: replica.manifest?.sizeBytes ?? 0,
      newLogBytes: replica.logBytes,
      lastSnapshotTerm: manifest?.position.term ?? 0,
      compactedIndex: manifest?.position.index ?? 0,
      leaderId: leader?.id,
      leaderAddress: leader?.address,
      servers: configuration.servers,
      configurationIndex: configuration.index,
      lastContactMs: isLeading ? 0 : silentMs,
      ...this.#leadership?.leaseStatus(),
      externalLog: {
        engine: "etcd",
        location: space.location,
        problem: isLeading ? this.#leadership?.problem : this.#problem?.error.message,
        hasLostEntries: this.#hasLostEntries,
      },
    };
  }

  logChecksums(): readonly LogChecksum[] {
    return this.#deps.replica.chains.all();
  }

  configureSnapshots(schedule: SnapshotSchedule): void {
    this.#schedule = schedule;
  }

  async propose(command: Uint8Array, decoded?: unknown): Promise<unknown> {
    const { clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    const leadership = this.#leading();
    metrics.count("raft.apply");
    const result = await leadership.append({ kind: entryKind.command, data: command }, decoded);
    metrics.timer("raft.commitTime", clock.monotonicMs() - startMs);
    return result;
  }

  async barrier(): Promise<void> {
    this.#deps.metrics.count("raft.barrier");
    await this.verifyLeader();
  }

  async verifyLeader(): Promise<void> {
    this.#deps.metrics.count("raft.verify_leader");
    await this.#leading().verify();
    await this.#deps.replica.commands.applied();
  }

  onLeadership(listener: (leading: boolean, term: number) => void): Disposable {
    // Wrap it, so that one function can hold two independent subscriptions.
    const wrapper = (leading: boolean, term: number): void => listener(leading, term);
    this.#listeners.add(wrapper);
    wrapper(this.#reported.leading, this.#reported.term);
    return { [Symbol.dispose]: () => this.#listeners.delete(wrapper) };
  }

  async addServer(server: ConsensusServer): Promise<void> {
    await this.#leading().changeServers((servers) => withServer(servers, server));
  }

  async removeServer(id: string): Promise<void> {
    await this.#leading().changeServers((servers) => servers.filter((one) => one.id !== id));
  }

  async demoteServer(id: string): Promise<void> {
    await this.#leading().changeServers((servers) =>
      servers.map((one) => (one.id === id ? { ...one, voter: false } : one)),
    );
  }

  async transferLeadership(id?: string): Promise<void> {
    const { clock, options, replica } = this.#deps;
    const leadership = this.#leading();
    const isTarget = (other: string): boolean => other !== options.id && other === (id ?? other);
    if (!replica.configuration.servers.some((one) => one.voter && isTarget(one.id))) {
      throw new EtcdRefusedError("cannot find peer");
    }
    await leadership.offer(id ?? anySuccessor);
    const endMs = clock.monotonicMs() + 2 * transferTimeoutMs;
    const isWaiting = (): boolean => clock.monotonicMs() < endMs && !this.#stop.signal.aborted;
    while (this.status().leaderId === undefined && isWaiting()) await pause(clock, transferPollMs);
    if (!isTarget(this.status().leaderId ?? options.id)) {
      throw new EtcdRefusedError("leadership transfer timeout");
    }
  }

  /** Reads only memory, so it also works while etcd is unavailable or has lost the log. */
  async snapshot(): Promise<ConsensusSnapshot> {
    const { clock, replica } = this.#deps;
    const { position, configuration, chunks } = await replica.capture();
    const { index, term } = position;
    if (index === 0) throw new EtcdRefusedError("nothing new to snapshot");

    const { servers, index: configurationIndex } = configuration;
    const id = `${term}-${index}-${Math.floor(clock.wallMs())}`;
    return { id, index, term, servers, configurationIndex, state: chunks };
  }

  async compactLog(throughIndex: number): Promise<void> {
    this.#leading().requestSnapshot(throughIndex);
  }

  async restore(
    state: ByteSource,
    lastIndex: number | RestorePlanner = 0,
    check?: StateCheck,
  ): Promise<void> {
    await this.#leading().restore(state, lastIndex, check);
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#stop.abort();
    this.#deps.replica.commands.stop(new LeadershipLostError());
    await this.#leadership?.resign();
    this.#listeners.clear();
    this.#deps.space.client.close();
  }

  #leading(): Leadership {
    if (this.#leadership === undefined) throw new NotLeaderError();
    return this.#leadership;
  }

  /** Returns the holder of the leader key, unless it is handing over, or its lease may have expired unseen. */
  #otherLeader(silentMs: number | undefined): LeaderClaim | undefined {
    const { id, leaseTtlMs } = this.#deps.options;
    const leader = this.#leader;
    const isCurrent = (silentMs ?? leaseTtlMs) < leaseTtlMs && !isWrongLog(this.#problem?.error);
    return isCurrent && leader?.successor === "" && leader.id !== id ? leader : undefined;
  }

  async #run(): Promise<void> {
    const { clock, space } = this.#deps;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      try {
        await this.#step();
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof EtcdError)) throw error;
        this.#reportProblem(error);
        if (isWrongLog(error)) space.client.failOver();
        await pause(clock, Math.min(backoffMaxMs, retryMs * this.#failureCount), signal);
      }
    }
  }

  async #step(): Promise<void> {
    const { replica, options } = this.#deps;
    const meta = await this.#catchUp();
    const delayMs = campaignDelayMs(meta.leader, replica.configuration.servers, options);
    const isDue = delayMs === 0 || (await this.#follow(meta, delayMs));
    if (!isDue || this.#stop.signal.aborted) return;
    // In a transfer, the previous leader vouches for the log.
    if (!this.#isLogTrusted && (meta.leader?.successor ?? "") === "") await this.#requireNoPeerAhead();
    const win = await campaign(this.#deps, meta);
    if (win === undefined) return;
    const leadership = new Leadership(this.#deps, win, () => {
      this.#leadership = undefined;
      this.#contactMs = this.#deps.clock.monotonicMs();
      this.#report();
    });
    if (this.#closing !== undefined) return leadership.resign();
    this.#leadership = leadership;
    this.#leader = win.claim;
    this.#isLogTrusted = true;
    this.#recovered();
    this.#report();
    await leadership.ended;
  }

  /** Rejects with `EtcdError` if a running server has entries that etcd has lost. A new leader would overwrite them. */
  async #requireNoPeerAhead(): Promise<void> {
    const { replica, space, options } = this.#deps;
    const peers = await this.#peerPositions(replica.configuration.servers);
    const { head } = await space.readMeta(options.logId);
    const [newest] = peers.filter((peer) => isBeyond(peer, head)).toSorted((a, b) => b.index - a.index);
    if (newest === undefined) return;
    throw new EtcdError(
      "data",
      `etcd is older than the server ${newest.name}, which has applied index ${newest.index} while the log ends at ` +
        `${head.index}. No server leads while that one runs: run \`proconsul snapshot save -stale FILE\` on it first`,
    );
  }

  async #catchUp(): Promise<Meta> {
    const meta = await catchUp(this.#deps, this.#stop.signal);
    this.#hasLostEntries = false;
    this.#leader = meta.leader;
    this.#contactMs = this.#deps.clock.monotonicMs();
    this.#report();
    return meta;
  }

  /** Follows for at most `limitMs`. Returns true if that time has passed. */
  async #follow(from: Meta, limitMs: number | undefined): Promise<boolean> {
    const { clock, replica } = this.#deps;
    const limit = new AbortController();
    const timer = limitMs === undefined ? undefined : clock.after(limitMs, () => limit.abort());
    const confirmed = (): void => {
      this.#contactMs = clock.monotonicMs();
      if (from.leader !== undefined) this.#recovered();
      if (replica.position.index > from.head.index) this.#isLogTrusted = true;
    };
    try {
      await follow(this.#deps, { from, signals: [this.#stop.signal, limit.signal], confirmed });
    } finally {
      timer?.[Symbol.dispose]();
    }
    return limit.signal.aborted;
  }

  #reportProblem(error: EtcdError): void {
    const { clock, log } = this.#deps;
    const nowMs = clock.monotonicMs();
    const last = this.#problem;
    const isKnown = last?.error.failure === error.failure && nowMs - last.loggedMs < reminderMs;
    this.#problem = { error, loggedMs: isKnown ? last.loggedMs : nowMs };
    this.#failureCount += 1;
    this.#isLogTrusted = false;
    this.#hasLostEntries ||= error.failure === "lost";
    if (isKnown) return;
    log[error.failure === "unavailable" ? "warn" : "error"]("cannot use etcd", { error: error.message });
  }

  #recovered(): void {
    if (this.#problem !== undefined) this.#deps.log.info("etcd is usable again");
    this.#problem = undefined;
    this.#failureCount = 0;
  }

  #report(): void {
    const { log, metrics, replica } = this.#deps;
    const leading = this.#leadership !== undefined;
    const { term } = replica.position;
    if (leading === this.#reported.leading && term === this.#reported.term) return;
    this.#reported = { leading, term };
    const role = leading ? "leader" : "follower";
    log.info(`entering ${role} state`, { term, leader: this.status().leaderAddress });
    metrics.count(`raft.state.${role}`);
    for (const listener of this.#listeners) listener(leading, term);
  }
}
