/**
 * Shares a number of bytes among callers. Claims that do not fit wait, each caller's in order, and callers take turns.
 *
 * A caller gets at most a quarter. A claim counts as at most half of that, so one of any size fits and blocks nobody.
 */
import { assert } from "../assert.ts";
import { every } from "../async/pause.ts";
import type { BaseClock } from "../clock.ts";
import { getOrCreate } from "../collections/get-or-create.ts";
import { AbandonedError, boundedKey } from "./callers.ts";
import type { Claim } from "./slicer.ts";

const sweepMs = 500;
/** A holder that is idle in this many sweeps waits for a slow peer. It then counts only against its caller's share. */
const idleSweepsMax = 10;
/** A stalled holder has built its reply, and the copies that this took are freed. */
const stalledPart = 1 / 4;

interface Account {
  readonly caller: string;
  heldBytes: number;
  /** The bytes whose holders are not stalled. */
  activeBytes: number;
  entryCount: number;
  /** Oldest first. */
  readonly waiting: Map<Entry, Waiter>;
}

interface Waiter {
  readonly bytes: number;
  settle(isAdmitted: boolean): void;
}

interface Entry {
  readonly account: Account;
  readonly isBusy: () => boolean;
  bytes: number;
  idleSweeps: number;
}

export interface RoomUsage {
  readonly totalBytes: number;
  /** May exceed the total, since claims grow without waiting. */
  readonly heldBytes: number;
  readonly waitingCount: number;
}

export class Room {
  readonly totalBytes: number;
  readonly #clock: BaseClock;
  readonly #accounts = new Map<string, Account>();
  /** The accounts with waiting claims, in the order of their turns. */
  readonly #turns = new Set<Account>();
  readonly #entries = new Set<Entry>();
  #usedBytes = 0;
  /** Runs only while a claim waits. */
  #sweeping: Disposable | undefined;

  constructor(clock: BaseClock, totalBytes: number) {
    this.#clock = clock;
    this.totalBytes = totalBytes;
  }

  get shareBytes(): number {
    return Math.floor(this.totalBytes / 4);
  }

  get claimCount(): number {
    return this.#entries.size;
  }

  usage(): RoomUsage {
    const usage = { totalBytes: this.totalBytes, heldBytes: 0, waitingCount: 0 };
    for (const { heldBytes, waiting } of this.#accounts.values()) {
      usage.heldBytes += heldBytes;
      usage.waitingCount += waiting.size;
    }
    return usage;
  }

  /** `isBusy` tests whether the holder waits for this process, and not for a peer. */
  open(givenCaller: string, isBusy: () => boolean): Claim {
    const caller = boundedKey(this.#accounts, givenCaller);
    const account = getOrCreate(this.#accounts, caller, (): Account => ({
      caller,
      heldBytes: 0,
      activeBytes: 0,
      entryCount: 0,
      waiting: new Map(),
    }));
    const entry = { account, isBusy, bytes: 0, idleSweeps: 0 };
    account.entryCount += 1;
    this.#entries.add(entry);
    return {
      acquire: (bytes, signal) => this.#acquire(entry, this.#chargeOf(bytes), signal),
      resize: (bytes) => this.#resize(entry, this.#chargeOf(bytes)),
      [Symbol.dispose]: () => this.#close(entry),
    };
  }

  #chargeOf(bytes: number): number {
    return Math.floor(Math.min(bytes, this.shareBytes / 2));
  }

  #acquire(entry: Entry, bytes: number, signal: AbortSignal | undefined): Promise<void> | undefined {
    const { account } = entry;
    assert(entry.bytes === 0 && this.#entries.has(entry), "a claim never waits while it holds bytes");
    const waiter: Waiter = { bytes, settle: () => undefined };
    account.waiting.set(entry, waiter);
    this.#turns.add(account);
    this.#admit();
    if (!account.waiting.has(entry)) return undefined;
    return new Promise((resolve, reject) => {
      const abandon = (): void => this.#close(entry);
      waiter.settle = (isAdmitted) => {
        signal?.removeEventListener("abort", abandon);
        if (isAdmitted) resolve();
        else reject(new AbandonedError());
      };
      signal?.addEventListener("abort", abandon);
      if (signal?.aborted === true) abandon();
    });
  }

  #resize(entry: Entry, bytes: number): void {
    if (!this.#entries.has(entry)) return;
    const isShrinking = bytes < entry.bytes;
    this.#charge(entry, bytes);
    if (isShrinking) this.#admit();
  }

  #close(entry: Entry): void {
    if (!this.#entries.delete(entry)) return;
    const { account } = entry;
    account.waiting.get(entry)?.settle(false);
    account.waiting.delete(entry);
    this.#charge(entry, 0);
    if ((account.entryCount -= 1) === 0) this.#accounts.delete(account.caller);
    if (account.waiting.size === 0) this.#turns.delete(account);
    assert(this.#entries.size > 0 || this.#usedBytes === 0, "only claims use room");
    this.#admit();
  }

  #charge(entry: Entry, bytes: number): void {
    const growth = bytes - entry.bytes;
    entry.bytes = bytes;
    entry.account.heldBytes += growth;
    if (entry.idleSweeps < idleSweepsMax) this.#addActive(entry, growth);
  }

  /** Claims grow without waiting, but a caller never counts as more than one share. */
  #addActive({ account }: Entry, growth: number): void {
    const before = account.activeBytes;
    const after = (account.activeBytes += growth);
    this.#usedBytes += Math.min(after, this.shareBytes) - Math.min(before, this.shareBytes);
  }

  #admit(): void {
    for (const account of this.#turns) {
      const [next] = account.waiting;
      assert(next !== undefined, "an account takes turns only while it waits");
      const [entry, waiter] = next;
      if (account.heldBytes + waiter.bytes > this.shareBytes) continue;
      // Smaller claims must not overtake this one for ever.
      if (this.#usedBytes + waiter.bytes > this.totalBytes) break;
      account.waiting.delete(entry);
      this.#turns.delete(account);
      if (account.waiting.size > 0) this.#turns.add(account);
      this.#charge(entry, waiter.bytes);
      waiter.settle(true);
    }
    if (this.#turns.size > 0) this.#sweeping ??= every(this.#clock, sweepMs, () => this.#sweep());
    else {
      this.#sweeping?.[Symbol.dispose]();
      this.#sweeping = undefined;
    }
  }

  #sweep(): void {
    for (const entry of this.#entries) {
      if (entry.bytes === 0 || entry.isBusy()) continue;
      if ((entry.idleSweeps += 1) !== idleSweepsMax) continue;
      this.#addActive(entry, -entry.bytes);
      this.#charge(entry, Math.ceil(entry.bytes * stalledPart));
    }
    this.#admit();
  }
}
