/**
 * Encodes an AppendEntries request once for all followers, which usually receive the same batch.
 *
 * A request does not name its recipient, so the same position, entries and commit index encode to the same bytes.
 * A transport has one window of the latest requests, bounded by `windowRequestsMax` and `windowBytesMax`. It is outside
 * the retention budget, so that a load of reads cannot slow replication.
 */
import type { AppendEntriesRequest } from "../core/messages.ts";
import { encodeRequest } from "./transport/message-codec.ts";

/** Matches the default in-flight limit per follower, so that the next follower finds every batch. */
const windowRequestsMax = 16;
const windowBytesMax = 16 * 1024 * 1024;

interface EncodedRequest {
  readonly message: AppendEntriesRequest;
  readonly bytes: Uint8Array;
}

export class AppendEncoder {
  #window: EncodedRequest[] = [];
  #windowBytes = 0;
  #highestIndex = 0;

  /** Returns the encoded request. The caller must not modify it. */
  encode(message: AppendEntriesRequest): Uint8Array {
    if (message.entries.length === 0) return encodeRequest(message);
    // The first follower's request is newer than all, and needs no search.
    const isNew = message.prevLogIndex > this.#highestIndex;
    const known = isNew ? undefined : this.#window.findLast((one) => isSame(one.message, message));
    if (isNew) this.#highestIndex = message.prevLogIndex;
    if (known !== undefined) return known.bytes;
    const bytes = encodeRequest(message);
    this.#window.push({ message, bytes });
    this.#windowBytes += bytes.length;
    while (this.#window.length > windowRequestsMax || this.#windowBytes > windowBytesMax) {
      this.#windowBytes -= this.#window.shift()?.bytes.length ?? 0;
    }
    return bytes;
  }
}

/** Entries are shared, immutable and contiguous, so comparing the first and last by identity is enough. */
function isSame(a: AppendEntriesRequest, b: AppendEntriesRequest): boolean {
  return (
    a.entries[0] === b.entries[0] &&
    a.entries.length === b.entries.length &&
    a.entries.at(-1) === b.entries.at(-1) &&
    a.term === b.term &&
    a.header.clusterId === b.header.clusterId &&
    a.repairId === b.repairId &&
    a.leaseMs === b.leaseMs &&
    a.leaderCommit === b.leaderCommit &&
    a.prevLogTerm === b.prevLogTerm
  );
}
