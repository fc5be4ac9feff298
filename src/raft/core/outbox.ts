/**
 * Collects the effects of one step. Separates messages that may be sent immediately from those that must wait until the
 * pending writes are durable (R3).
 */
import { assert } from "../../lib/assert.ts";
import type { LogIndex } from "../../domain/log-index.ts";
import type { MonotonicMs } from "../../lib/clock.ts";
import type {
  Effects,
  Lane,
  Leadership,
  LogWrite,
  Outcome,
  Outgoing,
  ReceiveSnapshot,
  RefusalReason,
  RefusedMessage,
  SendSnapshot,
} from "./effects.ts";
import type { Entry, Server, SnapshotEnd, SnapshotMetadata } from "./entry.ts";
import type { RaftRequest, RaftResponse } from "./messages.ts";

/** An outgoing request without its ID. */
export interface Draft {
  readonly to: Server;
  readonly lane: Lane;
  readonly timeoutMs: number;
  readonly message: RaftRequest;
}

/** Effects that the core computes at the end of a step and passes to `drain`. */
export interface StepEnd {
  readonly write: LogWrite | undefined;
  readonly apply: readonly Entry[];
  readonly leadership: Leadership | undefined;
  readonly hasMore: boolean;
  readonly wakeAtMs: MonotonicMs | undefined;
  /** True if a write from this step or an earlier one is not yet durable. */
  readonly isWriting: boolean;
}

/** Not frozen: iterating a frozen array takes a slow path. */
const none: readonly never[] = [];

/** Empties the list. Most have at most one element, which needs no call into the runtime. */
function take<T>(list: T[]): readonly T[] {
  if (list.length === 0) return none;
  return list.length === 1 ? [list.pop() as T] : list.splice(0);
}

/** One per core. Request IDs start at 1 and are never reused, so a late response cannot match a newer request. */
export class Outbox {
  readonly #send: Outgoing[] = [];
  readonly #sendAfterWrite: Outgoing[] = [];
  readonly #receiveSnapshot: ReceiveSnapshot[] = [];
  readonly #sendSnapshot: SendSnapshot[] = [];
  readonly #dropSnapshots: SnapshotEnd[] = [];
  readonly #refused: RefusedMessage[] = [];
  readonly #outcomes: Outcome[] = [];
  #installSnapshot: SnapshotMetadata | undefined;
  #lostFrom: LogIndex | undefined;
  #stuckFrom: LogIndex | undefined;
  #compactThrough: LogIndex | undefined;
  #requestId = 0;

  get lastRequestId(): number {
    return this.#requestId;
  }

  /** Queues a request for immediate sending and returns its ID. */
  request(draft: Draft): number {
    assert(draft.message.kind !== "requestVote", "a vote request waits until its term is durable (R3)");
    const requestId = this.#nextId();
    this.#send.push(toRequest(draft, requestId));
    return requestId;
  }

  /** Queues a request to be sent once the pending writes are durable, and returns its ID. */
  requestAfterWrite(draft: Draft): number {
    const requestId = this.#nextId();
    this.#sendAfterWrite.push(toRequest(draft, requestId));
    return requestId;
  }

  /** Queues an InstallSnapshot request and returns its ID. */
  sendSnapshot(snapshot: Omit<SendSnapshot, "requestId">): number {
    const requestId = this.#nextId();
    this.#sendSnapshot.push({ requestId, ...snapshot });
    return requestId;
  }

  /** Queues a reply that does not depend on durable state. */
  reply(inboundId: number, message: RaftResponse): void {
    this.#send.push({ kind: "reply", inboundId, message });
  }

  /** Queues a reply to be sent once the pending writes are durable, so that a crash cannot invalidate it. */
  replyAfterWrite(inboundId: number, message: RaftResponse): void {
    this.#sendAfterWrite.push({ kind: "reply", inboundId, message });
  }

  replyError(inboundId: number, error: string): void {
    this.#send.push({ kind: "reply", inboundId, error });
  }

  /** Rejects a request that violates the protocol, and reports it. */
  refuseRequest(inboundId: number, refused: RefusedMessage): void {
    this.replyError(inboundId, `refused: ${refused.problem}`);
    this.refused(refused);
  }

  refused(refused: RefusedMessage): void {
    this.#refused.push(refused);
  }

  dropSnapshot(end: SnapshotEnd): void {
    this.#dropSnapshots.push(end);
  }

  receiveSnapshot(receive: ReceiveSnapshot): void {
    this.#receiveSnapshot.push(receive);
  }

  outcome(outcome: Outcome): void {
    this.#outcomes.push(outcome);
  }

  refuse(proposalId: number, reason: RefusalReason): void {
    this.#outcomes.push({ kind: "refused", proposalId, reason });
  }

  installSnapshot(metadata: SnapshotMetadata): void {
    this.#installSnapshot = metadata;
  }

  lostFrom(index: LogIndex): void {
    this.#lostFrom = index;
  }

  stuckFrom(index: LogIndex): void {
    this.#stuckFrom = index;
  }

  compactThrough(index: LogIndex): void {
    this.#compactThrough = index;
  }

  /** Returns and clears the collected effects. */
  drain(end: StepEnd): Effects {
    assert(end.write === undefined || end.isWriting, "a new write holds back its messages (R3)");
    // Without a pending write, held messages can be sent immediately.
    if (!end.isWriting && this.#sendAfterWrite.length > 0) this.#send.push(...this.#sendAfterWrite.splice(0));

    const effects: Effects = {
      send: take(this.#send),
      write: end.write,
      sendAfterWrite: take(this.#sendAfterWrite),
      receiveSnapshot: take(this.#receiveSnapshot),
      sendSnapshot: take(this.#sendSnapshot),
      dropSnapshots: take(this.#dropSnapshots),
      refused: take(this.#refused),
      installSnapshot: this.#installSnapshot,
      apply: end.apply,
      outcomes: take(this.#outcomes),
      lostFrom: this.#lostFrom,
      stuckFrom: this.#stuckFrom,
      leadership: end.leadership,
      compactThrough: this.#compactThrough,
      hasMore: end.hasMore,
      wakeAtMs: end.wakeAtMs,
    };

    this.#installSnapshot = undefined;
    this.#lostFrom = undefined;
    this.#stuckFrom = undefined;
    this.#compactThrough = undefined;
    return effects;
  }

  #nextId(): number {
    this.#requestId += 1;
    return this.#requestId;
  }
}

function toRequest(draft: Draft, requestId: number): Outgoing {
  return {
    kind: "request",
    requestId,
    to: draft.to.id,
    address: draft.to.address,
    lane: draft.lane,
    timeoutMs: draft.timeoutMs,
    message: draft.message,
  };
}
