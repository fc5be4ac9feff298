/**
 * Deletes expired keys. Runs on the leader.
 *
 * Expiration times are replicated, so a new leader simply continues. The leader deletes with an ordinary check-and-set
 * command, by the `ExpiryClock`.
 *
 * Nobody can renew a key without a working leader. After an election or a pause, each key therefore gets the time that
 * it had left before, and a grace period. Entries store no TTL, so the outage is counted from the last KV write.
 */
import { kvsCommand } from "../../fsm/kv/commands.ts";
import type { Clock } from "../../lib/clock.ts";
import type { ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import type { Log } from "../../lib/log.ts";
import { kvScanExpiries } from "../../state/kv/kv.ts";
import { keySeparator } from "../../state/store/table.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import type { RootContext } from "../context.ts";
import type { ExpiryClock } from "../expiry-clock.ts";
import type { Scope } from "../../state/store/scope.ts";
import { expiryOf, kvs, kvHistoryLog } from "../../state/kv/tables.ts";
import { leaderAuthor, proposeKeyWrite } from "./key-write.ts";

/** Maximum timer delay while a key has a TTL, to notice pauses. */
const recheckMs = 1000;
/** A timer that is this late indicates a paused process, and a deletion that takes this long blocked writes. */
const lateMs = 2000;
/** Time for clients to give up on the old leader and find the new one, as for leases. */
const graceMs = 10_000;
/** Most time that an outage restores to a key. Where writes are rare, its length is overestimated. */
const restoredMsMax = 300_000;
/** Keys deleted per batch. */
const batchMax = 256;
const retryMs = 1000;

export interface KvExpiryOptions {
  readonly clock: Clock;
  readonly expiryClock: ExpiryClock;
  readonly store: Scope;
  readonly log: Log;
  /** Deletes the entry unless it has changed. Failures are retried while this server is the leader. */
  remove(entry: DirEntry): Promise<void>;
}

/** Deletes an expired entry with check-and-set. Rejects if the Raft proposal fails. */
export async function removeExpired(
  server: RootContext,
  { Key, ModifyIndex, ExpiresAt }: DirEntry,
): Promise<void> {
  const DirEnt = DirEntry.make({ Key, ModifyIndex, ExpiresAt });
  const body = KVSRequest.make({ Datacenter: server.settings.datacenter, Op: "delete-cas", DirEnt });
  await proposeKeyWrite(
    { server, scope: server.store },
    { command: kvsCommand, body, author: leaderAuthor, cause: "expire" },
  );
}

/** A period without a working leader, by the expiry clock. */
interface Outage {
  readonly fromMs: number;
  readonly untilMs: number;
  /** Clock steps since its end, which `entries` lack. */
  readonly steppedMs: number;
  /** The `byExpiry` index at its end. */
  readonly entries: ReadonlyOrderedMap<DirEntry> | undefined;
}

function deadlineOf(entry: DirEntry, { fromMs, untilMs, steppedMs, entries }: Outage): number {
  const { Key, ExpiresAt } = entry;
  const before = entries?.get(expiryOf({ ExpiresAt: ExpiresAt - steppedMs }) + keySeparator + Key);
  // It was written or renewed later.
  if (before?.ModifyIndex !== entry.ModifyIndex) return ExpiresAt;
  const leftMs = Math.min(restoredMsMax, Math.max(0, ExpiresAt - fromMs));
  return Math.max(ExpiresAt, untilMs + graceMs + leftMs);
}

/** Deletes expired keys until stopped. */
export class KvExpiry {
  readonly #options: KvExpiryOptions;
  #timer: Disposable | undefined;
  /** Time at which the timer fires. */
  #dueMs = 0;
  #watching: Disposable | undefined;
  /** Generation counter; cancels work begun before a stop. */
  #generation = 0;
  /** The clock steps that `#outage` and `#held` account for. */
  #steppedMs = 0;
  #outage: Outage = { fromMs: 0, untilMs: 0, steppedMs: 0, entries: undefined };
  /** Entries past their expiry that the outage protects, earliest first. Scans resume after the last. */
  #held: DirEntry[] = [];

  constructor(options: KvExpiryOptions) {
    this.#options = options;
  }

  start(): void {
    this.stop();
    this.#steppedMs = this.#options.expiryClock.steppedMs;
    this.#held = [];
    this.#recordOutage(
      Math.max(
        ...[this.#options.store, this.#options.store.cluster].map((scope) => kvHistoryLog.read(scope).timeMs),
      ),
    );
    this.#watch(this.#generation);
    this.#arm(this.#generation);
  }

  stop(): void {
    this.#generation += 1;
    this.#timer?.[Symbol.dispose]();
    this.#watching?.[Symbol.dispose]();
    this.#timer = undefined;
    this.#watching = undefined;
    this.#outage = { ...this.#outage, entries: undefined };
  }

  #nowMs(): number {
    return this.#options.expiryClock.nowMs(this.#options.clock);
  }

  /** Moves the outage with the clock. Returns false while a step is in flight. */
  #followSteps(): boolean {
    const { steppedMs, isStepping } = this.#options.expiryClock;
    const byMs = steppedMs - this.#steppedMs;
    if (byMs !== 0) {
      const { fromMs, untilMs, steppedMs: earlierMs, entries } = this.#outage;
      this.#outage = { fromMs: fromMs + byMs, untilMs: untilMs + byMs, steppedMs: earlierMs + byMs, entries };
      this.#steppedMs = steppedMs;
      this.#held = [];
    }
    return !isStepping;
  }

  #recordOutage(sinceMs: number): void {
    const { store } = this.#options;
    // Keys that an earlier outage still protects lose nothing.
    const fromMs = this.#held.length > 0 ? Math.min(this.#outage.fromMs, sinceMs) : sinceMs;
    const entries = kvs.scanIndex(store, "byExpiry").clone();
    this.#outage = { fromMs, untilMs: this.#nowMs(), steppedMs: 0, entries };
    this.#held = [];
  }

  /** Re-arms the timer when a key with an earlier expiration is written. */
  #watch(generation: number): void {
    const set = new WatchSet();
    this.#options.store.recording(set).dependOn(kvs.indexTopic("byExpiry"));
    this.#watching = this.#options.store.watches.watch(set, () => {
      if (generation !== this.#generation) return;
      this.#watch(generation);
      if (this.#timer !== undefined && this.#nextMs() < this.#dueMs) this.#arm(generation);
    });
  }

  /** Returns the next time at which there is work; `Infinity` if no key has a TTL. */
  #nextMs(): number {
    const [first] = this.#held;
    let nextMs = first === undefined ? Infinity : deadlineOf(first, this.#outage);
    kvScanExpiries(this.#options.store, this.#held.at(-1), ({ ExpiresAt }) => {
      nextMs = Math.min(nextMs, ExpiresAt);
      return false;
    });
    return nextMs;
  }

  #arm(generation: number): void {
    const { clock } = this.#options;
    this.#timer?.[Symbol.dispose]();
    if (!this.#followSteps()) return this.#retryLater(generation);
    const nextMs = this.#nextMs();
    // Releases the replaced values once the outage protects no key.
    if (nextMs === Infinity || this.#nowMs() > this.#outage.untilMs + graceMs + restoredMsMax)
      this.#outage = { ...this.#outage, entries: undefined };
    if (nextMs === Infinity) {
      this.#dueMs = Infinity;
      this.#timer = idle;
      return;
    }
    const nowMs = this.#nowMs();
    const armedMs = clock.monotonicMs();
    const delayMs = Math.min(recheckMs, Math.max(0, nextMs - nowMs));
    this.#dueMs = nowMs + delayMs;
    this.#timer = clock.after(delayMs, () => {
      this.#wake(generation, clock.monotonicMs() - armedMs > delayMs + lateMs ? armedMs : undefined);
    });
  }

  /** `pausedAtMs`: the monotonic time since which the process was paused or writes were blocked, if so. */
  #wake(generation: number, pausedAtMs: number | undefined): void {
    const { clock } = this.#options;
    if (!this.#followSteps()) return this.#retryLater(generation, pausedAtMs);
    this.#timer = undefined;
    if (pausedAtMs !== undefined) this.#recordOutage(this.#nowMs() - (clock.monotonicMs() - pausedAtMs));
    void this.#expire(generation);
  }

  #retryLater(generation: number, pausedAtMs?: number): void {
    this.#dueMs = 0;
    this.#timer = this.#options.clock.after(retryMs, () => this.#wake(generation, pausedAtMs));
  }

  /** Takes the next batch of entries whose deadline has passed. A held one may have been renewed since. */
  #takeDue(): readonly DirEntry[] {
    const { store } = this.#options;
    const nowMs = this.#nowMs();
    const isDue = (entry: DirEntry): boolean => deadlineOf(entry, this.#outage) <= nowMs;
    const due: DirEntry[] = [];
    for (const entry of this.#held) if (!isDue(entry) || due.push(entry) >= batchMax) break;
    this.#held.splice(0, due.length);
    if (due.length > 0) return due.filter((entry) => kvs.get(store, entry.Key) === entry);
    kvScanExpiries(store, this.#held.at(-1), (entry) => {
      if (entry.ExpiresAt > nowMs) return false;
      if (isDue(entry)) return due.push(entry) < batchMax;
      this.#held.push(entry);
      return true;
    });
    return due;
  }

  async #expire(generation: number): Promise<void> {
    const { clock, log, remove } = this.#options;
    const startMs = clock.monotonicMs();
    const results = await Promise.allSettled(this.#takeDue().map((entry) => remove(entry)));
    if (generation !== this.#generation) return;
    const failed = results.find((one) => one.status === "rejected");
    // Renewals have waited as long as these deletions, as they do behind a long command.
    const pausedAtMs = clock.monotonicMs() - startMs > lateMs ? startMs : undefined;
    if (failed === undefined)
      return pausedAtMs === undefined ? this.#arm(generation) : this.#wake(generation, pausedAtMs);
    log.warn("failed to delete expired keys", { error: String(failed.reason) });
    // The next scan starts at the beginning, and so finds the failed ones again.
    this.#held = [];
    this.#retryLater(generation);
  }
}

/** Stands for the timer while no key has a TTL. */
const idle: Disposable = { [Symbol.dispose]: () => undefined };
