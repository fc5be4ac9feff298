/**
 * Simulated disk that loses unsynced writes.
 *
 * Writes are queued and become durable later. Each is atomic, like those of the real log store. A crash keeps a random
 * prefix of the queue without acknowledging it.
 */
import { assert, must } from "../../src/lib/assert.ts";
import { logIndex, term, type LogIndex, type Term } from "../../src/domain/log-index.ts";
import type { LogWrite } from "../../src/raft/core/effects.ts";
import type { Entry, HardState, LogEnd, LogView, SnapshotMetadata } from "../../src/raft/core/entry.ts";
import { defaultRules, type Rules } from "../../src/raft/core/rules.ts";

/** A snapshot with the state machine's content, which is one number here. */
export interface StoredSnapshot {
  readonly metadata: SnapshotMetadata;
  readonly digest: number;
}

type Operation =
  | { readonly kind: "write"; readonly write: LogWrite }
  | { readonly kind: "compact"; readonly through: LogIndex };

/** One server's disk; outlives its crashes. */
export class SimDisk implements LogView {
  #first = 1;
  #entries: Entry[] = [];
  #queue: Operation[] = [];
  hardState: HardState = { term: term(0), votedFor: undefined };
  /** Newest last, by term and index. */
  #snapshots: StoredSnapshot[] = [];

  get firstIndex(): LogIndex {
    return logIndex(this.#first);
  }
  get lastIndex(): LogIndex {
    return logIndex(this.#first + this.#entries.length - 1);
  }
  get snapshot(): StoredSnapshot | undefined {
    return this.#snapshots.at(-1);
  }

  termAt(index: LogIndex): Term | undefined {
    return this.#entries[index - this.#first]?.term;
  }

  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    const found: Entry[] = [];
    let bytes = 0;
    for (
      let index: number = from;
      index <= through && (bytes <= bytesMax || found.length === 0);
      index += 1
    ) {
      const entry = this.#entries[index - this.#first];
      if (entry === undefined) break;
      found.push(entry);
      bytes += entry.data.length;
    }
    return found;
  }

  /** Queues a write. */
  begin(write: LogWrite): void {
    this.#queue.push({ kind: "write", write });
  }

  beginCompact(through: LogIndex): void {
    this.#queue.push({ kind: "compact", through });
  }

  /** Makes everything through write `token` durable. */
  sync(token: number): void {
    for (;;) {
      const next = this.#queue[0];
      if (next === undefined || (next.kind === "write" && next.write.token > token)) return;
      this.#queue.shift();
      this.#carryOut(next);
    }
  }

  /** Simulates power loss: only the first `survivingWrites` queued operations survive. */
  crash(survivingWrites: number): void {
    for (const operation of this.#queue.slice(0, survivingWrites)) this.#carryOut(operation);
    this.#queue = [];
  }

  /** False while the disk is empty or under repair. */
  get isIntact(): boolean {
    return this.hardState.term > 0 && this.hardState.repair === undefined;
  }

  /** Reports whether the log or the snapshot has this entry. */
  holds({ index, term: entryTerm }: LogEnd): boolean {
    const end = this.snapshot?.metadata;
    return (
      (end !== undefined && end.index >= index && end.term >= entryTerm) || this.termAt(index) === entryTerm
    );
  }

  /** Empties the disk. `repair` is the end of a damaged log that was set aside. */
  lose(repair: LogEnd | undefined): void {
    this.#first = 1;
    this.#entries = [];
    this.#snapshots = [];
    this.hardState = { term: term(0), votedFor: undefined, ...(repair === undefined ? {} : { repair }) };
  }

  get pendingCount(): number {
    return this.#queue.length;
  }

  /** Stores a snapshot, which is durable immediately. */
  storeSnapshot(snapshot: StoredSnapshot): void {
    this.#snapshots.push(snapshot);
    this.#snapshots.sort(({ metadata: a }, { metadata: b }) => a.term - b.term || a.index - b.index);
  }

  findSnapshot(end: LogEnd): StoredSnapshot | undefined {
    return this.#snapshots.findLast((snapshot) => endsAt(snapshot, end));
  }

  removeSnapshot(end: LogEnd): void {
    this.#snapshots = this.#snapshots.filter((snapshot) => !endsAt(snapshot, end));
  }

  /** Has the condition of `mayRemoveBefore`. */
  removeSnapshotsBefore(end: LogEnd): void {
    if (defaultRules.isAbandoned(end, this)) return;
    this.#snapshots = this.#snapshots.filter(({ metadata }) => metadata.index >= end.index);
  }

  /** Does what `prepareToStart` does. Returns true if it has removed a snapshot. */
  removeAbandoned(rules: Rules): boolean {
    const at = this.#snapshots.findLastIndex(({ metadata }) => !rules.isAbandoned(metadata, this));
    return this.#snapshots.splice(at + 1).length > 0;
  }

  /** Does what `recoverCluster` does. */
  recover(snapshot: StoredSnapshot): void {
    const { term: current, votedFor } = this.hardState;
    this.storeSnapshot(snapshot);
    this.#entries = [];
    this.#first = snapshot.metadata.index + 1;
    this.hardState = { term: current, votedFor };
  }

  #carryOut(operation: Operation): void {
    if (operation.kind === "compact") {
      const count = operation.through + 1 - this.#first;
      if (count <= 0) return;
      assert(count <= this.#entries.length, "only entries that are present are compacted");
      this.#entries = this.#entries.slice(count);
      this.#first += count;
      return;
    }
    const { write } = operation;
    if (write.hardState !== undefined) this.hardState = write.hardState;
    if (write.restartAfter !== undefined) {
      this.#entries = [];
      this.#first = write.restartAfter + 1;
    }
    if (write.truncateFrom !== undefined)
      this.#entries = this.#entries.slice(0, write.truncateFrom - this.#first);
    if (write.entries.length === 0) return;
    assert(
      must(write.entries[0], "not empty").index === this.lastIndex + 1,
      "a write leaves no gap in the log",
    );
    this.#entries.push(...write.entries);
  }
}

function endsAt({ metadata }: StoredSnapshot, end: LogEnd): boolean {
  return metadata.index === end.index && metadata.term === end.term;
}
