/**
 * State that survives a restart: the peers to rejoin, and the Lamport times, so that nothing is delivered twice.
 *
 * The file is a journal of records. This class decides what to write and when to compact; the driver does the I/O.
 *
 * Source: Serf 0.10.1, for the compaction threshold and the interval between clock records.
 */
import { utf8ByteString } from "../../../lib/bytes/byte-string.ts";
import { hostPort } from "../../../lib/net.ts";
import type { Rng } from "../../../lib/rng.ts";
import type { MemberEvent } from "../../../ports/members.ts";
import type { SerfContext } from "./context.ts";
import {
  applyRecord,
  completeLines,
  parseRecord,
  printRecord,
  recordsOf,
  zeroTimes,
  type ClockKey,
  type SnapshotRecord,
  type SnapshotState,
} from "./snapshot-records.ts";

const compactionBytesMin = 128 * 1024;
const compactionBytesPerPeer = 256;
/** Longest wait before the member clock's time is written. */
const clockDelayMs = 500;

/** Returns the last address that a file records for a node, even if the node has gone since. */
export function lastAddressOf(text: string, name: string): string | undefined {
  const prefix = printRecord({ kind: "alive", name, address: "" });
  return completeLines(text)
    .findLast((line) => line.startsWith(prefix) && !line.includes(" ", prefix.length))
    ?.slice(prefix.length);
}

export class SerfSnapshot {
  /** One for each invalid line of the file. */
  readonly warnings: string[] = [];
  /** Ignored peers by address. The map is live. */
  readonly ignored: ReadonlyMap<string, string>;
  readonly #state: SnapshotState;
  /** Nodes that the file lists after its last leave. Two suffice to tell whether there is one besides this node. */
  readonly #seenSinceLeave = new Set<string>();
  #unwritten = "";
  #fileBytes: number;
  #clockDueMs = Infinity;
  /** After this node's leave, gossip is no longer recorded, and no compaction may drop the `leave` record. */
  #hasLeft = false;

  constructor({ text, rejoinAfterLeave }: { readonly text: string; readonly rejoinAfterLeave: boolean }) {
    this.#state = { rejoinAfterLeave, peers: new Map(), ignored: new Map(), times: zeroTimes() };
    this.ignored = this.#state.ignored;
    this.#fileBytes = utf8ByteString(text).length;
    if (text !== "" && !text.endsWith("\n")) this.#unwritten = "\n";

    for (const line of completeLines(text)) {
      const record = parseRecord(line);
      if (typeof record === "string") this.warnings.push(record);
      if (typeof record !== "object") continue;

      applyRecord(this.#state, record);
      if (record.kind === "leave") this.#seenSinceLeave.clear();
      if (record.kind === "alive" && this.#seenSinceLeave.size < 2) this.#seenSinceLeave.add(record.name);
    }
  }

  get times(): Readonly<Record<ClockKey, number>> {
    return this.#state.times;
  }

  /** Reports whether this node had a peer in an earlier run, and has not left since. */
  hasStayed(self: string): boolean {
    return [...this.#seenSinceLeave].some((name) => name !== self);
  }

  /** Returns the join addresses of the peers in random order, so that restarting nodes spread their load. */
  previousNodes(rng: Rng, self: string): readonly string[] {
    const peers = [...this.#state.peers]
      .filter(([name]) => name !== self)
      .map(([name, address]) => (name === "" ? address : `${name}/${address}`));
    for (let index = peers.length - 1; index > 0; index -= 1) {
      const other = rng.below(index + 1);
      [peers[index], peers[other]] = [peers[other] as string, peers[index] as string];
    }
    return peers;
  }

  /** Forgets all peers but these. */
  retain(members: ReadonlySet<string>): void {
    for (const name of this.#state.peers.keys()) {
      if (!members.has(name)) this.#write({ kind: "not-alive", name });
    }
  }

  /** Adds `NAME/ADDRESS` to `ignored`, until a member joins at that address. */
  ignore(peer: string): void {
    this.#write({ kind: "ignore", peer });
  }

  acceptAll(): void {
    if (this.ignored.size > 0) this.#write({ kind: "accept-all" });
  }

  recordLeave(): void {
    this.#write({ kind: "leave" });
    this.#hasLeft = true;
    this.#clockDueMs = Infinity;
  }

  recordTime(clock: ClockKey, time: number): void {
    if (!this.#hasLeft && time > this.times[clock]) this.#write({ kind: "time", clock, time });
  }

  /**
   * Records the pending effects and the latest Lamport time of an intent, then emits at most one write.
   * Returns the deadline for the next call, or `Infinity`.
   */
  flush(context: SerfContext, intentTime: number): number {
    if (!this.#hasLeft) this.#recordGossip(context, intentTime);
    if (this.#unwritten === "") return this.#clockDueMs;

    this.#fileBytes += utf8ByteString(this.#unwritten).length;
    const bytesMax = Math.max(compactionBytesMin, compactionBytesPerPeer * this.#state.peers.size);
    if (this.#fileBytes <= bytesMax || this.#hasLeft) {
      context.push({ kind: "snapshotAppend", text: this.#unwritten });
    } else {
      const text = `${recordsOf(this.#state).map(printRecord).join("\n")}\n`;
      this.#fileBytes = utf8ByteString(text).length;
      context.push({ kind: "snapshotReplace", text });
    }
    this.#unwritten = "";
    return this.#clockDueMs;
  }

  #recordGossip({ pending, nowMs }: SerfContext, intentTime: number): void {
    for (const effect of pending) {
      if (effect.kind === "member") this.#recordMember(effect.event);
      if (effect.kind === "userEvent") this.recordTime("event-clock", effect.event.lamportTime);
    }
    if (intentTime <= this.times.clock) return;

    // Intents come in bursts, so their time waits unless a member has changed too.
    this.#clockDueMs = Math.min(this.#clockDueMs, nowMs + clockDelayMs);
    if (this.#clockDueMs > nowMs && !pending.some(({ kind }) => kind === "member")) return;
    this.recordTime("clock", intentTime);
    this.#clockDueMs = Infinity;
  }

  #recordMember({ kind, member }: MemberEvent): void {
    const { name } = member;
    // A newline in a name would let a peer forge records.
    if (kind === "reap" || name.includes("\n")) return;
    if (kind === "leave" || kind === "failed") return this.#write({ kind: "not-alive", name });

    const address = hostPort({ host: member.address, port: member.port });
    const hasMoved = (this.#state.peers.get(name) ?? address) !== address;
    if (kind === "join" || hasMoved) this.#write({ kind: "alive", name, address });
  }

  #write(record: SnapshotRecord): void {
    applyRecord(this.#state, record);
    this.#unwritten += `${printRecord(record)}\n`;
  }
}
