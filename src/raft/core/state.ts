/**
 * State shared by all roles: identity, term, vote, log, configuration, commit index and applied index.
 *
 * The term and both indexes never decrease, and applied ≤ commit ≤ last index. They change only through the methods
 * here, which enforce that. This object never leaves the core.
 */
import { assert, must } from "../../lib/assert.ts";
import type { MonotonicMs } from "../../lib/clock.ts";
import { logIndex, term, type LogIndex, type Term } from "../../domain/log-index.ts";
import type { Rng } from "../../lib/rng.ts";
import type { Leader } from "./effects.ts";
import {
  clusterIdIn,
  entryType,
  isLossEntry,
  type ConfigurationCodec,
  type Entry,
  type HardState,
  type LogEnd,
  type ServerId,
  type SnapshotMetadata,
} from "./entry.ts";
import { Membership } from "./membership.ts";
import { protocolVersion, type AppendEntriesRequest, type Header } from "./messages.ts";
import type { RaftOptions } from "./options.ts";
import { Outbox } from "./outbox.ts";
import { RaftLog } from "./raft-log.ts";
import { Repair } from "./repair.ts";
import { defaultRules, type Rules } from "./rules.ts";
import type { Divergence } from "./snapshots/divergence.ts";
import type { RaftStart } from "./status.ts";

const scanBytesMax = 1_048_576;
const repairIdMax = 2 ** 32 - 1;

interface ClusterIdAssignment extends LogEnd {
  readonly clusterId: string;
}

export class RaftState {
  readonly id: ServerId;
  readonly address: string;
  /** See `RaftStart`. */
  readonly wasMember: boolean;
  readonly newClusterId: string | undefined;
  readonly options: RaftOptions;
  readonly rules: Rules;
  readonly rng: Rng;
  readonly codec: ConfigurationCodec;
  readonly commandProblem: (entry: Entry) => string | undefined;
  readonly electsEarly: (voters: readonly ServerId[]) => boolean;
  readonly log: RaftLog;
  readonly membership: Membership;
  readonly outbox = new Outbox();
  readonly startedMs: MonotonicMs;
  nowMs: MonotonicMs;
  /** Time through which all arrived messages have been read; at most `nowMs`. See the "clock" input. */
  lastHeardMs: MonotonicMs;
  /** Number of entries that compaction retains. */
  trailingLogs: number;
  /** Peers whose data differs from this server's. As a leader's successor, one would replace the cluster's data. */
  differingPeers: ReadonlySet<string> = new Set();
  leader: Leader | undefined;
  /** Time of the last contact from the leader or the last granted vote. */
  lastContactMs: MonotonicMs | undefined;
  /** End of the normal timeout, while this voter has given up a silent leader before it. */
  normalTimeoutAtMs: number | undefined;
  /** Time at which this server last stopped leading without a transfer. */
  deposedAtMs: number | undefined;
  snapshot: SnapshotMetadata | undefined;
  /** Set from the rejection of a leader until this server leads, or a leader continues or replaces its snapshot. */
  divergence: Divergence | undefined;
  /** The sender of the last request that `divergence` has rejected. It expires as `leader` does. */
  rejectedLeader: Leader | undefined;
  /** The last term whose leader has sent something that contradicts a committed entry (R6). Only for reports. */
  contradictedTerm: Term | undefined;
  /** True while writes fail for lack of space. */
  isDiskFull = false;
  /** The server lives on its reserve of disk space. */
  isDiskShort = false;
  /** True while a write has stalled. */
  isDiskHung = false;
  #header: Header;
  /** The last entry that assigned a cluster ID. The log may have dropped it since. */
  #assignment: ClusterIdAssignment | undefined;
  /** The entries that have recorded a loss. The log may have dropped them since. */
  readonly #losses: LogEnd[] = [];
  #term: Term;
  #votedFor: string | undefined;
  #repair: Repair | undefined;
  #hardStateIsDirty = false;
  #commitIndex: LogIndex;
  #appliedIndex: LogIndex;
  /** The highest commit index that the leader of this term has announced. */
  readonly #announced = { term: term(0), index: logIndex(0) };

  constructor(start: RaftStart) {
    this.id = start.id;
    this.address = start.address;
    this.wasMember = start.wasMember === true;
    this.options = start.options;
    this.rules = start.rules ?? defaultRules;
    this.rng = start.rng;
    this.codec = start.codec;
    this.commandProblem = start.commandProblem ?? (() => undefined);
    this.electsEarly = start.electsEarly ?? (() => true);
    this.newClusterId = start.newClusterId;

    const { clusterId } = start.hardState;
    this.#header = { protocolVersion, id: start.id, address: start.address, ...(clusterId && { clusterId }) };

    this.startedMs = start.nowMs;
    this.nowMs = start.nowMs;
    this.lastHeardMs = start.nowMs;
    this.trailingLogs = start.options.trailingLogs;

    this.snapshot = start.snapshot;
    this.#term = start.hardState.term;
    this.#votedFor = start.hardState.votedFor;

    const snapshotIndex = start.snapshot?.index ?? logIndex(0);
    const snapshotTerm =
      start.snapshot === undefined ? term(0) : this.rules.snapshotTerm(start.snapshot.term);
    this.log = new RaftLog(start.log, { index: snapshotIndex, term: snapshotTerm }, start.options);
    this.#commitIndex = snapshotIndex;
    this.#appliedIndex = snapshotIndex;
    this.membership = new Membership(this.rules, {
      configuration: start.snapshot?.configuration ?? { servers: [] },
      index: start.snapshot?.configurationIndex ?? logIndex(0),
    });
    this.#scanLog();

    // Without a term, the server is new, or has lost everything.
    const lostEnd =
      start.hardState.repair ?? (this.#term === 0 ? { index: logIndex(0), term: term(0) } : undefined);
    if (lostEnd !== undefined) this.#repair = new Repair(1 + this.rng.below(repairIdMax), lostEnd);
    // A crash can persist a received snapshot but not its term. Adopt that term; no vote was cast in it.
    if (this.log.lastTerm > this.#term) this.enterTerm(this.log.lastTerm);
  }

  forgetLeader(): void {
    this.leader = undefined;
    this.rejectedLeader = undefined;
  }

  /** True if the disk accepts no writes. The server then neither votes, campaigns nor stores entries. */
  get isDiskStuck(): boolean {
    return this.isDiskFull || this.isDiskHung;
  }
  /** True while this server rejects a leader that contradicts its snapshot (R16). */
  get isDiverged(): boolean {
    return this.divergence !== undefined && this.leader?.id !== this.id;
  }
  /** True while this server follows a leader's heartbeats, but refuses its log. */
  get contradictsLeader(): boolean {
    return this.contradictedTerm === this.term && this.log.lastTerm < this.term;
  }
  /** The leader to report. A diverged server has none, but denies votes to others until the lease has ended (R22). */
  get followedLeader(): Leader | undefined {
    return this.isDiverged ? undefined : this.leader;
  }
  /** The leader that a diverged server hears. A new one's heartbeats pass until its entries show the contradiction. */
  get unfollowedLeader(): Leader | undefined {
    return this.isDiverged ? (this.rejectedLeader ?? this.leader) : undefined;
  }
  get header(): Header {
    return this.#header;
  }
  /** The last cluster ID in the log, committed or not. */
  get loggedClusterId(): ClusterIdAssignment | undefined {
    const last = this.#assignment;
    return last !== undefined && this.log.termAt(last.index) === last.term ? last : undefined;
  }
  /** True if the log records that a quorum has lost entries. A raise of the index restarts the log without them. */
  get hasLossEntry(): boolean {
    return this.#losses.some(({ index, term: entryTerm }) => this.log.termAt(index) === entryTerm);
  }
  /** True if no cluster ID is stored or pending. Only then may a leader append one. */
  get lacksClusterId(): boolean {
    return this.#header.clusterId === undefined && this.loggedClusterId === undefined;
  }
  get term(): Term {
    return this.#term;
  }
  get votedFor(): string | undefined {
    return this.#votedFor;
  }
  /** Set until a leader has filled a log that was empty or lost. */
  get repair(): Repair | undefined {
    return this.#repair;
  }
  get commitIndex(): LogIndex {
    return this.#commitIndex;
  }
  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }
  get leaderCommitIndex(): LogIndex {
    return logIndex(Math.max(this.#announced.index, this.#commitIndex));
  }

  /** Records the leader's commit index. A new leader may lower it, since a recovery can lose committed entries. */
  recordLeaderCommit(index: LogIndex): void {
    const announced = this.#announced;
    if (announced.term !== this.#term || index > announced.index) announced.index = index;
    announced.term = this.#term;
  }

  /** Advances to a higher term and clears the vote (R1). Both are persisted together in the next write. */
  enterTerm(next: Term): void {
    assert(next > this.#term, "the term must not decrease");
    this.#term = next;
    this.#votedFor = undefined;
    this.#hardStateIsDirty = true;
  }

  /** Records the vote for the current term. It must be durable before any message reveals it (R3). */
  vote(candidate: string): void {
    assert(this.rules.mayVote(this.#votedFor, candidate), "a server votes for one candidate in a term (R2)");
    this.#votedFor = candidate;
    this.#hardStateIsDirty = true;
  }

  /** Takes a committed cluster ID, unless this server has one (R21). Persisted with the next write. */
  adoptClusterId(clusterId: string | undefined): void {
    if (clusterId === undefined || this.#header.clusterId !== undefined || !this.rules.adoptsClusterId()) {
      return;
    }
    this.#header = { ...this.#header, clusterId };
    this.#hardStateIsDirty = true;
  }

  /** Records how far the log of a repair's leader reaches. Persisted with the first of its entries. */
  followRepair(message: AppendEntriesRequest): void {
    if (this.#repair?.follow(message) === true) this.#hardStateIsDirty = true;
  }

  /** Makes this server a full member again. Persisted with the next write, and so after the entries it relies on. */
  endRepair(): void {
    if (this.#repair === undefined) return;
    this.#repair = undefined;
    this.#hardStateIsDirty = true;
  }

  /** Returns the hard state if it changed since the last call. */
  takeHardState(): HardState | undefined {
    if (!this.#hardStateIsDirty) return undefined;
    this.#hardStateIsDirty = false;
    const votedFor = this.#votedFor === undefined ? undefined : this.rules.voteToPersist(this.#votedFor);
    const { clusterId } = this.#header;
    const hardState = { term: this.#term, votedFor, ...(clusterId && { clusterId }) };
    return this.#repair === undefined ? hardState : { ...hardState, repair: this.#repair.lostEnd };
  }

  get hardStateIsDirty(): boolean {
    return this.#hardStateIsDirty;
  }

  /** Appends an entry. A configuration takes effect immediately, before it commits (§4.1). */
  append(entry: Entry): void {
    assert(!this.rules.isNewerTerm(entry.term, this.#term), "no entry is from a future term (R1)");
    this.log.append(entry);
    this.#track(entry);
  }

  /** Truncates the log and rolls back a configuration in the removed suffix. Never removes committed entries (R6). */
  truncateFrom(from: LogIndex): void {
    assert(from > this.#commitIndex, "committed entries must not be truncated");
    this.log.truncateFrom(from);
    this.membership.truncateFrom(from);
  }

  /** Advances the commit index. Ignores lower values, because a new leader's commit index may lag behind this one. */
  commitThrough(index: LogIndex): void {
    if (index <= this.#commitIndex) return;
    assert(index <= this.log.lastIndex, "only entries that are present are committed");
    this.#commitIndex = index;
    this.membership.commit(index);
  }

  /** Advances the commit and applied indexes to a received snapshot, and tells the driver to install it. */
  jumpTo(metadata: SnapshotMetadata): void {
    assert(metadata.index > this.#appliedIndex, "the applied index must not decrease");
    this.snapshot = metadata;
    this.#appliedIndex = metadata.index;
    if (metadata.index > this.#commitIndex) this.#commitIndex = metadata.index;
    this.outbox.installSnapshot(metadata);
  }

  /** Restarts the log at a user snapshot that the driver has already loaded into the state machine (R16). */
  completeRestore(metadata: SnapshotMetadata): void {
    assert(metadata.index > this.log.lastIndex, "a user snapshot must not replace an entry");
    assert(this.membership.committed.index === this.membership.latest.index, "no configuration is lost");
    this.log.restart({ index: metadata.index, term: this.rules.snapshotTerm(metadata.term) });
    this.snapshot = metadata;
    this.#commitIndex = metadata.index;
    this.#appliedIndex = metadata.index;
  }

  /** Returns the next batch of committed entries and advances the applied index, so each is returned once (R7). */
  takeCommitted(): readonly Entry[] {
    const through = this.rules.applyThrough(this.#commitIndex, this.log.lastIndex);
    assert(this.#commitIndex <= this.log.lastIndex, "the log reaches the commit index (R6)");
    assert(this.#appliedIndex <= through, "only committed entries are applied (R7)");
    assert(this.log.firstIndex <= this.#appliedIndex + 1, "only applied entries are compacted (R9)");
    if (through === this.#appliedIndex) return [];
    const from = logIndex(this.#appliedIndex + 1);
    const end = logIndex(Math.min(through, this.#appliedIndex + this.options.applyEntriesMax));
    const entries = this.log.entries(from, end, this.options.applyBytesMax);
    this.#appliedIndex = must(entries.at(-1), "a committed entry is present").index;
    return entries;
  }

  /**
   * Returns a random duration in [ms, 2 × ms), as hashicorp/raft does. Randomized timeouts resolve split votes (§3.4).
   */
  jitteredMs(ms: number): number {
    return ms + this.rng.below(ms);
  }

  /** Records an entry's configuration, cluster ID or loss. */
  #track(entry: Entry): void {
    const { index, type, data } = entry;
    if (type === entryType.configuration) {
      this.membership.append({ configuration: this.codec.decode(data), index });
    }
    const clusterId = clusterIdIn(entry);
    if (clusterId !== undefined) this.#assignment = { index, term: entry.term, clusterId };
    if (isLossEntry(entry)) this.#losses.push({ index, term: entry.term });
  }

  /** Tracks the stored entries at startup. O(entries after the snapshot). */
  #scanLog(): void {
    const known = this.membership.latest.index;
    let from = logIndex(Math.max(this.log.firstIndex, known + 1, this.#commitIndex + 1));
    while (from <= this.log.lastIndex) {
      const entries = this.log.entries(from, this.log.lastIndex, scanBytesMax);
      for (const entry of entries) this.#track(entry);
      from = logIndex(must(entries.at(-1), "a read of a present entry returns it").index + 1);
    }
  }
}
