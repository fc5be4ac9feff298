/**
 * Notices when a leader overwrites entries that this server knew to be committed before its restart.
 *
 * Raft rules that out only while servers keep what they have acknowledged. One that starts from an old copy of its
 * disk can elect a leader that lacks them. The core refuses such a leader, but forgets its commit index at a restart.
 */
import { logIndex, type LogIndex, type Term } from "../../domain/log-index.ts";
import type { Clock } from "../../lib/clock.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { ConsensusStatus } from "../../ports/consensus.ts";
import type { Entry, HardState, LogEnd } from "../core/entry.ts";
import type { LogCommit, LogIntegrity, LogStore } from "./log-store.ts";
import { unlessThrown } from "../../lib/errors.ts";

/** Time by which the marker may trail the commit index. No write waits for it. */
const recordDelayMs = 25;

/** Stores the newest committed entry. An old value is safe. */
export interface CommitMarker {
  readonly atStart: LogEnd | undefined;
  update(committed: LogEnd): void;
  close(): Promise<void>;
}

export interface CommitWatchDeps {
  readonly store: LogStore;
  readonly marker: CommitMarker;
  readonly clock: Clock;
  /** Returns `undefined` until the node is open. */
  status(): Pick<ConsensusStatus, "commitIndex" | "term" | "servers"> | undefined;
  /** Saves the state before the entries from this index on are discarded. Rejects like `LogStore.commit`. */
  save(from: LogIndex): Promise<void>;
}

export class CommitWatchingStore implements LogStore {
  readonly integrity?: LogIntegrity;
  readonly #deps: CommitWatchDeps;
  readonly #store: LogStore;
  #committed: LogEnd | undefined;
  #timer: Disposable | undefined;

  constructor(deps: CommitWatchDeps) {
    this.#deps = deps;
    this.#store = deps.store;
    this.#committed = deps.marker.atStart;
    if (deps.store.integrity !== undefined) this.integrity = deps.store.integrity;
  }

  get hardState(): HardState {
    return this.#store.hardState;
  }

  get firstIndex(): LogIndex {
    return this.#store.firstIndex;
  }

  get lastIndex(): LogIndex {
    return this.#store.lastIndex;
  }

  bytesAfter(index: LogIndex): number {
    return this.#store.bytesAfter(index);
  }

  termAt(index: LogIndex): Term | undefined {
    return this.#store.termAt(index);
  }

  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    return this.#store.entries(from, through, bytesMax);
  }

  commit(commit: LogCommit): Promise<void> {
    this.#schedule();
    for (const { truncateFrom } of commit.changes) {
      if (truncateFrom !== undefined && this.#isCommitted(truncateFrom)) {
        return this.#saveAndCommit(truncateFrom, commit);
      }
    }
    return this.#store.commit(commit);
  }

  async close(): Promise<void> {
    this.#timer?.[Symbol.dispose]();
    this.#record();
    await Promise.all([this.#deps.marker.close(), this.#store.close()]);
  }

  /** The newest entry of the log that is known to be committed. */
  get committed(): LogEnd | undefined {
    const committed = this.#committed;
    return committed !== undefined && this.#isCommitted(committed.index) ? committed : undefined;
  }

  /** Returns the newest committed entry, if a snapshot with this end is of a later term and would replace the log. */
  committedAtRisk(end: LogEnd): LogEnd | undefined {
    const committed = this.#committed;
    if (committed === undefined || end.term <= committed.term) return undefined;
    const replacesLog = this.#readableTermAt(end.index) !== end.term;
    return replacesLog && this.#isCommitted(committed.index) ? committed : undefined;
  }

  /** The marker counts only while the log has its entry: a recovery, a repair or a salvage may have replaced it. */
  #isCommitted(index: LogIndex): boolean {
    const committed = this.#committed;
    return (
      committed !== undefined &&
      index <= committed.index &&
      this.#readableTermAt(committed.index) === committed.term
    );
  }

  /** Returns `undefined` for a damaged entry, which the store reports to the scrubber. */
  #readableTermAt(index: LogIndex): Term | undefined {
    return unlessThrown(StorageError, () => this.termAt(index));
  }

  async #saveAndCommit(from: LogIndex, commit: LogCommit): Promise<void> {
    await this.#deps.save(from);
    this.#committed = undefined;
    await this.#store.commit(commit);
    this.#schedule();
  }

  #schedule(): void {
    this.#timer ??= this.#deps.clock.after(recordDelayMs, () => {
      this.#timer = undefined;
      if (this.#record()) this.#schedule();
    });
  }

  /** Returns true if stored entries still await their commit. */
  #record(): boolean {
    const status = this.#deps.status();
    if (status === undefined || status.servers.length < 2) return false;
    const index = logIndex(Math.min(status.commitIndex, this.lastIndex));
    const term = this.#readableTermAt(index);
    // A stored entry of an earlier term may be one that a pending write replaces.
    if (term === status.term && !this.#isCommitted(index)) {
      this.#committed = { index, term };
      this.#deps.marker.update(this.#committed);
    }
    return index < this.lastIndex;
  }
}
