/**
 * Appends the leader's entries in batches, with a few transactions in flight.
 *
 * Each transaction requires this leader's key and the head that its record continues. It can therefore succeed only
 * once, and only in order: a transaction with an unknown outcome is simply sent again.
 */
import { pause } from "../lib/async/pause.ts";
import { NotLeaderError } from "../ports/consensus.ts";
import { txn, type Compare, type Operation, type Transaction } from "../wire/etcd/api.ts";
import {
  endOf,
  entryKind,
  positionCodec,
  recordCodec,
  type Entry,
  type Keys,
  type LogRecord,
  type Position,
} from "../wire/etcd/layout.ts";
import { EtcdError, EtcdRefusedError, hasFailure } from "../wire/etcd/errors.ts";
import { retryMs, type EngineDeps } from "./deps.ts";
import type { Waiter } from "./apply-queue.ts";

/** etcd may reorder concurrent transactions, which costs a retry, so a longer pipeline gains nothing. */
const flightsMax = 2;
/** Bounds the time for which applying one record blocks the event loop. */
const entriesMax = 256;
/** Upper bound of an entry's encoding beyond its data. */
const entryOverheadBytes = 12;
const queuedBytesMax = 64 * 1024 * 1024;
const refusedRetryMs = 500;

/** The leadership in which an appender works. */
export interface Fence {
  /** Holds only while this leadership lasts. */
  readonly compare: Compare;
  readonly signal: AbortSignal;
  /** Reads the head and passes it to `confirm`, or ends the leadership. Rejects with `EtcdError`. */
  refresh(): Promise<void>;
  /** Ends the leadership because of an error. */
  fail(error: unknown): void;
}

interface Queued extends Entry {
  readonly waiter: Waiter | undefined;
}

/** One transaction that moves the head. */
interface Flight {
  readonly end: Position;
  readonly transaction: Transaction;
  readonly waiters: readonly (Waiter | undefined)[];
  /** Updates the replica. */
  apply(): void;
  /** Resolves once it is applied, or the leadership has ended. */
  readonly landed: ReturnType<typeof Promise.withResolvers<void>>;
}

/** Returns the operations that store a record. */
export function recordOperations(keys: Keys, record: LogRecord): readonly Operation[] {
  return [
    { kind: "put", key: keys.record(record.previous.index + 1), value: recordCodec.encode(record) },
    { kind: "put", key: keys.head, value: positionCodec.encode(endOf(record)) },
  ];
}

export class Appender {
  readonly #deps: EngineDeps;
  readonly #fence: Fence;
  #queue: Queued[] = [];
  #queuedBytes = 0;
  readonly #flights: Flight[] = [];
  /** The head after all flights. */
  #tail: Position;
  #isScheduled = false;
  /** Set while etcd refuses the oldest flight. */
  #refusal: EtcdError | undefined;

  constructor(deps: EngineDeps, fence: Fence) {
    this.#deps = deps;
    this.#fence = fence;
    this.#tail = deps.replica.position;
  }

  /** Reason why etcd refuses writes, if it does. */
  get refusal(): string | undefined {
    return this.#refusal?.message;
  }

  /** Queues an entry. A large command becomes several. */
  add({ kind, data }: Entry, waiter: Waiter): void {
    if (this.#refusal !== undefined) return waiter.reject(new EtcdRefusedError(this.#refusal.message));
    if (this.#queuedBytes > queuedBytesMax) {
      return waiter.reject(new EtcdRefusedError("timed out enqueuing operation"));
    }
    const partBytes = this.#deps.options.payloadBytesMax;
    let at = 0;
    for (; kind === entryKind.command && data.length - at > partBytes; at += partBytes) {
      this.#queue.push({ kind: entryKind.part, data: data.subarray(at, at + partBytes), waiter: undefined });
    }
    this.#queue.push({ kind, data: at === 0 ? data : data.subarray(at), waiter });
    this.#queuedBytes += data.length;
    this.#schedule();
  }

  /** Moves the head to `end` without a record, for a restore. Nothing else may be queued or in flight. */
  jump(end: Position, change: { readonly operations: readonly Operation[]; apply(): void }): Promise<void> {
    const head = { kind: "put", key: this.#deps.space.keys.head, value: positionCodec.encode(end) } as const;
    return new Promise((resolve, reject) => {
      const apply = (): void => {
        change.apply();
        resolve();
      };
      const waiters = [{ resolve: () => resolve(), reject }];
      this.#launch([...change.operations, head], { end, waiters, apply });
    });
  }

  /** Resolves when nothing is queued or in flight. Rejects if etcd refuses writes. */
  async drain(): Promise<void> {
    while (this.#queue.length + this.#flights.length > 0) {
      if (this.#refusal !== undefined) throw new EtcdRefusedError(this.#refusal.message);
      await pause(this.#deps.clock, 5);
    }
  }

  /** Applies the flights up to `index`, which etcd has committed. */
  confirm(index: number): void {
    for (
      let [first] = this.#flights;
      first !== undefined && first.end.index <= index;
      [first] = this.#flights
    ) {
      first.apply();
      this.#flights.shift();
      this.#refusal = undefined;
      first.landed.resolve();
    }
    this.#schedule();
  }

  /** Rejects all callers. `error` is for those whose entries may have been committed. */
  abort(error: unknown): void {
    for (const { waiters, landed } of this.#flights.splice(0)) {
      for (const waiter of waiters) waiter?.reject(error);
      landed.resolve();
    }
    for (const { waiter } of this.#queue.splice(0)) waiter?.reject(new NotLeaderError());
  }

  /** Waits for pending I/O first, so that the requests that arrived together share a record. */
  #schedule(): void {
    if (this.#isScheduled || this.#queue.length === 0 || this.#flights.length >= flightsMax) return;
    this.#isScheduled = true;
    this.#deps.defer(() => {
      this.#isScheduled = false;
      while (this.#queue.length > 0 && this.#flights.length < flightsMax) this.#launchRecord();
    });
  }

  #launchRecord(): void {
    const { options, replica, space } = this.#deps;
    let count = 0;
    let bytes = 0;
    for (const { data } of this.#queue) {
      bytes += data.length + entryOverheadBytes;
      if (count === entriesMax || (count > 0 && bytes > options.payloadBytesMax)) break;
      count += 1;
      this.#queuedBytes -= data.length;
    }
    const entries = this.#queue.splice(0, count);
    const { term, epoch } = this.#tail;
    const record = { previous: this.#tail, term, epoch, entries };
    const waiters = entries.map(({ waiter }) => waiter);
    const apply = (): void => replica.apply(record, waiters);
    this.#launch(recordOperations(space.keys, record), { end: endOf(record), waiters, apply });
  }

  #launch(operations: readonly Operation[], facts: Pick<Flight, "end" | "waiters" | "apply">): void {
    const head = { key: this.#deps.space.keys.head, value: positionCodec.encode(this.#tail) };
    const transaction = { compares: [this.#fence.compare, head], operations };
    const flight = { ...facts, transaction, landed: Promise.withResolvers<void>() };
    this.#tail = flight.end;
    this.#flights.push(flight);
    this.#deliver(flight).catch((error: unknown) => this.#fence.fail(error));
  }

  async #deliver(flight: Flight): Promise<void> {
    const { clock, space, metrics, options } = this.#deps;
    const { signal } = this.#fence;
    const startMs = clock.monotonicMs();
    while (this.#flights.includes(flight)) {
      const before = this.#flights[this.#flights.indexOf(flight) - 1];
      try {
        if (await space.client.call(txn, flight.transaction)) this.confirm(flight.end.index);
        // It may have overtaken its predecessor.
        else if (before !== undefined) await before.landed.promise;
        // An earlier attempt succeeded, or the leadership is over.
        else await this.#fence.refresh();
      } catch (error) {
        if (!hasFailure(error, "unavailable", "alarm", "setup", "token")) throw error;
        // A leadership outlasts its lease only while reads succeed, so etcd then fails writes for an unknown reason.
        const isLasting =
          error.failure !== "unavailable" || clock.monotonicMs() - startMs > options.leaseTtlMs;
        const isRefused = isLasting && this.#flights.includes(flight);
        if (isRefused) this.#refuse(error);
        await pause(clock, isRefused ? refusedRetryMs : retryMs, signal);
      }
    }
    metrics.timer("etcd.append", clock.monotonicMs() - startMs);
  }

  /**
   * Fails the callers but keeps their flights: etcd applies the transaction that exceeds its quota, and reports an
   * error all the same. The leader stays, so that reads continue.
   */
  #refuse(error: EtcdError): void {
    if (this.#refusal === undefined) this.#deps.log.error("etcd refuses writes", { error: error.message });
    this.#refusal = error;
    const pending = new EtcdError(error.failure, `the write may still be applied: ${error.message}`);
    for (const { waiters } of this.#flights) for (const waiter of waiters) waiter?.reject(pending);
    // Without its last entry, the fragments of a command would be joined to the next one.
    const end = this.#queue.findIndex(({ kind }) => kind !== entryKind.part) + 1;
    for (const [at, { waiter }] of this.#queue.entries()) {
      waiter?.reject(at < end ? pending : new EtcdRefusedError(error.message));
    }
    this.#queue = this.#queue.slice(0, end);
    this.#queuedBytes = this.#queue.reduce((sum, { data }) => sum + data.length, 0);
  }
}
