/** Records the log positions of writes and acknowledgements, and compares them with the disks. */
import { must } from "../../../src/lib/assert.ts";
import type { Entry, LogEnd } from "../../../src/raft/core/entry.ts";
import type { RaftRequest } from "../../../src/raft/core/messages.ts";
import { Violation } from "../../raft/violation.ts";
import type { SimHost } from "../host.ts";
import type { StoredData } from "../stored-data.ts";

export class Ledger {
  /** Position of the restored snapshot, once a leader has begun to store it. */
  restoredAt: LogEnd | undefined;
  /** Latest entry of each key. A retry can append a write twice. */
  readonly #writes = new Map<string, LogEnd>();
  /** Latest acknowledged position of each `raft` directory. */
  readonly #acknowledged = new WeakMap<StoredData, LogEnd>();

  recordEntries(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const key = keyIn(entry);
      if (key !== undefined && isAfter(entry, this.#writes.get(key))) this.#writes.set(key, entry);
    }
  }

  /** Reports whether a write came from the restoring leader after the restore, or from a later leader. */
  followsRestore(key: string): boolean {
    return isAfter(must(this.#writes.get(key), "an acknowledged write has an entry"), this.restoredAt);
  }

  /** Returns a violation unless the disk holds the last entry of the request that its server has accepted. */
  recordAcknowledgement({ name, disk: { data } }: SimHost, request: RaftRequest): Violation | undefined {
    if (request.kind !== "appendEntries" && request.kind !== "installSnapshot") return undefined;
    const end =
      request.kind === "appendEntries"
        ? request.entries.at(-1)
        : { index: request.lastLogIndex, term: request.lastLogTerm };
    // The same commit may have stored a later leader's entries over these.
    if (end === undefined || data.log.hardState.term > request.term) return undefined;

    if (isAfter(end, this.#acknowledged.get(data))) this.#acknowledged.set(data, end);
    if (holds(data, end)) return undefined;
    return new Violation(`${name} acknowledges ${describe(end)}, which it has not stored`);
  }

  /** Throws `Violation` if a server has discarded an acknowledged entry that no later leader has replaced. */
  checkRetained({ name, disk, core }: SimHost): void {
    const end = this.#acknowledged.get(disk.data);
    const status = core?.consensus?.status();
    if (end === undefined || status?.term !== end.term) return;

    if (status.lastTerm < end.term || status.lastIndex < end.index)
      throw new Violation(`${name} has discarded ${describe(end)}, which it had acknowledged`);
  }
}

/** Returns the key that an entry of the workload writes. */
export function keyIn({ data }: Entry): string | undefined {
  return /k\/\d+/u.exec(Buffer.from(data).toString("latin1"))?.[0];
}

function holds({ log, snapshots }: StoredData, { index, term }: LogEnd): boolean {
  return log.termAt(index) === term || snapshots.some(({ meta }) => meta.index >= index && meta.term >= term);
}

function isAfter(end: LogEnd, other: LogEnd | undefined): boolean {
  return other === undefined || (end.term - other.term || end.index - other.index) > 0;
}

function describe({ index, term }: LogEnd): string {
  return `entry ${index} of term ${term}`;
}
