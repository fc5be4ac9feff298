/**
 * Deletes expired keys. Runs on the leader.
 *
 * Expiration times are replicated, so a new leader simply continues. The leader deletes with an ordinary check-and-set
 * command, by the `ExpiryClock`.
 *
 * Time in which a renewal cannot be applied does not count against a key (`expiry-extensions.ts`). Entries store no
 * TTL, so the outage before an election is counted from the last KV write. A renewal that waits before the log, or is
 * refused, protects only its own key.
 */
import { kvsCommand } from "../../fsm/kv/commands.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import { kvScanExpiries } from "../../state/kv/kv.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import type { RootContext } from "../context.ts";
import type { ExpiryClock } from "../expiry-clock.ts";
import type { Scope } from "../../state/store/scope.ts";
import { kvs, kvHistoryLog } from "../../state/kv/tables.ts";
import { leaderAuthor, proposeKeyWrite } from "./key-write.ts";
import { ExpiryExtensions, type Interruption } from "./expiry-extensions.ts";
import { waitMsMin, type RefusedRenewal, type WriteWait, type WriteWaits } from "./write-waits.ts";
import type { PendingWrites } from "./pending-writes.ts";
import { RefusedRenewals } from "./refused-renewals.ts";

/** Maximum timer delay while a key has a TTL, to notice pauses. */
const recheckMs = 1000;
/** A pause or a wait of this length is an outage: clients may have given up their requests. */
const outageMsMin = 2000;
/** Time to read the renewals that arrived during a shorter pause. */
const readMs = 100;
/** Keys deleted per batch. */
const batchMax = 256;
const retryMs = 1000;

export interface KvExpiryOptions {
  readonly clock: Clock;
  readonly expiryClock: ExpiryClock;
  readonly writeWaits: WriteWaits;
  readonly pendingWrites: PendingWrites;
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

/** Deletes expired keys until stopped. */
export class KvExpiry {
  readonly #options: KvExpiryOptions;
  #timer: Disposable | undefined;
  /** Time at which the timer fires. */
  #dueMs = 0;
  #watching: Disposable | undefined;
  #followingWaits: Disposable | undefined;
  /** Generation counter; cancels work begun before a stop. */
  #generation = 0;
  /** The clock steps that `#extensions` and `#held` account for. */
  #steppedMs = 0;
  readonly #extensions = new ExpiryExtensions();
  /** Entries past their expiry that the outage protects, earliest first. */
  #held: DirEntry[] = [];
  readonly #refused: RefusedRenewals;
  /** Set once a scan has passed an entry that its own renewal protects. Scans start over at `untilMs`. */
  #skipped: { last: DirEntry; readonly untilMs: number } | undefined;

  constructor(options: KvExpiryOptions) {
    this.#options = options;
    this.#refused = new RefusedRenewals(options.clock, options.store);
  }

  start(): void {
    this.stop();
    this.#steppedMs = this.#options.expiryClock.steppedMs;
    this.#restartScans();
    this.#recordOutage(
      Math.max(
        ...[this.#options.store, this.#options.store.cluster].map((scope) => kvHistoryLog.read(scope).timeMs),
      ),
    );
    this.#followingWaits = this.#options.writeWaits.onWait((event) =>
      event.kind === "refused" ? this.#recordRefusal(event) : this.#recordWait(event),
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
    this.#followingWaits?.[Symbol.dispose]();
    this.#extensions.release(Infinity);
    this.#refused.clear();
  }

  /** Scans resume after this entry. */
  get #cursor(): DirEntry | undefined {
    return this.#skipped?.last ?? this.#held.at(-1);
  }

  #restartScans(): void {
    this.#held = [];
    this.#skipped = undefined;
  }

  #nowMs(): number {
    return this.#options.expiryClock.nowMs(this.#options.clock);
  }

  /** Moves the extensions with the clock. Returns false while a step is in flight. */
  #followSteps(): boolean {
    const { steppedMs, isStepping } = this.#options.expiryClock;
    const byMs = steppedMs - this.#steppedMs;
    if (byMs !== 0) {
      this.#extensions.step(byMs);
      this.#steppedMs = steppedMs;
      this.#restartScans();
    }
    return !isStepping;
  }

  #since(fromMs: number): Interruption {
    return {
      fromMs,
      untilMs: this.#nowMs(),
      entries: kvs.scanIndex(this.#options.store, "byExpiry").clone(),
    };
  }

  #recordOutage(sinceMs: number): void {
    this.#extensions.recordOutage(this.#since(sinceMs));
    this.#restartScans();
  }

  #recordRefusal({ namespace, key, renewal }: RefusedRenewal): void {
    const { store, pendingWrites } = this.#options;
    const entry = namespace === store.namespace ? kvs.get(store, key) : undefined;
    if (entry !== undefined && this.#refused.record(entry, renewal)) pendingWrites.extended(entry);
  }

  #recordWait({ kind, lengthMs }: WriteWait): void {
    const { store } = this.#options;
    if (kvs.scanIndex(store, "byExpiry").size === 0 || !this.#followSteps()) return;
    const sinceMs = this.#nowMs() - lengthMs;
    this.#extensions.recordWait(this.#since(sinceMs));
    // Slow writes do not prolong a grace period, or steady load would never let it end.
    if (lengthMs > outageMsMin && (kind === "failed" || this.#held.length === 0)) this.#recordOutage(sinceMs);
  }

  /** Returns the deadline of an entry that no outage protects. A write in flight since before may still extend it. */
  #deadlineMs(entry: DirEntry): number {
    const { clock, writeWaits } = this.#options;
    const { waitingSinceMs = Infinity } = writeWaits;
    const nowMs = this.#nowMs();
    const isOpen =
      nowMs - (clock.monotonicMs() - waitingSinceMs) < entry.ExpiresAt && entry.ExpiresAt <= nowMs;
    return Math.max(this.#extensions.afterWaitsMs(entry), isOpen ? nowMs + waitMsMin : 0);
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
    let nextMs = first === undefined ? Infinity : this.#extensions.afterOutageMs(first);
    kvScanExpiries(this.#options.store, this.#cursor, (entry) => {
      const isProtected = this.#extensions.afterOutageMs(entry) > Math.max(entry.ExpiresAt, this.#nowMs());
      nextMs = Math.min(nextMs, isProtected ? entry.ExpiresAt : this.#deadlineMs(entry));
      return false;
    });
    return Math.min(nextMs, this.#skipped?.untilMs ?? Infinity);
  }

  #arm(generation: number): void {
    const { clock } = this.#options;
    this.#timer?.[Symbol.dispose]();
    if (!this.#followSteps()) return this.#retryLater(generation);
    const nextMs = this.#nextMs();
    this.#extensions.release(nextMs === Infinity ? Infinity : this.#nowMs());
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
      const lateMs = Math.ceil(clock.monotonicMs() - armedMs - delayMs);
      if (lateMs > outageMsMin) return this.#wake(generation, armedMs);
      if (lateMs >= waitMsMin) this.#recordWait({ kind: "slow", lengthMs: lateMs + readMs });
      this.#wake(generation, undefined);
    });
  }

  /** `pausedAtMs`: the monotonic time since which the process was paused, if it was. */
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
    const isDue = (entry: DirEntry): boolean => this.#extensions.afterOutageMs(entry) <= nowMs;
    if (nowMs >= (this.#skipped?.untilMs ?? Infinity)) this.#restartScans();
    const due: DirEntry[] = [];
    for (const entry of this.#held) if (!isDue(entry) || due.push(entry) >= batchMax) break;
    this.#held.splice(0, due.length);
    if (due.length > 0) {
      return due.filter((entry) => kvs.get(store, entry.Key) === entry && !this.#skips(entry, nowMs));
    }
    kvScanExpiries(store, this.#cursor, (entry) => {
      if (entry.ExpiresAt > nowMs) return false;
      if (!isDue(entry)) this.#held.push(entry);
      else if (this.#deadlineMs(entry) > nowMs) return false;
      else if (!this.#skips(entry, nowMs)) due.push(entry);
      if (this.#skipped !== undefined) this.#skipped.last = entry;
      return due.length < batchMax;
    });
    return due;
  }

  /** Tests whether a due entry's own renewal protects it, and then schedules another look. */
  #skips(entry: DirEntry, nowMs: number): boolean {
    const { pendingWrites, store } = this.#options;
    if (!this.#refused.protects(entry) && !pendingWrites.protects(store.namespace, entry)) return false;
    this.#skipped ??= { last: this.#held.at(-1) ?? entry, untilMs: nowMs + recheckMs };
    return true;
  }

  /** Returns an entry that matches no stored one. Its deletion shows whether writes work, and costs no key. */
  #probe(): readonly DirEntry[] {
    const [first] = kvs.scanIndex(this.#options.store, "byExpiry").values();
    return first === undefined ? [] : [{ ...first, ModifyIndex: 0 }];
  }

  async #expire(generation: number): Promise<void> {
    const { log, remove, writeWaits } = this.#options;
    const entries = writeWaits.isFailing ? this.#probe() : this.#takeDue();
    const results = await Promise.allSettled(entries.map((entry) => remove(entry)));
    if (generation !== this.#generation) return;
    const failed = results.find((one) => one.status === "rejected");
    if (failed === undefined) return this.#arm(generation);
    log.warn("failed to delete expired keys", { error: String(failed.reason) });
    // The next scan starts at the beginning, and so finds the failed ones again.
    this.#restartScans();
    this.#retryLater(generation);
  }
}

/** Stands for the timer while no key has a TTL. */
const idle: Disposable = { [Symbol.dispose]: () => undefined };
