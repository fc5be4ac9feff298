/**
 * Shares a number of bytes among callers. Claims that do not fit wait, each caller's in order, and callers take turns.
 *
 * A caller gets at most a quarter. A claim counts as at most half of that, so one of any size fits and blocks nobody.
 */
import { assert, must } from "../assert.ts";
import { every } from "../async/pause.ts";
import type { BaseClock } from "../clock.ts";
import { AbandonedError, boundedKey } from "./callers.ts";
import type { Claim, SharedBytes } from "./slicer.ts";

const sweepMs = 500;
/** A holder that is idle in this many sweeps waits for a slow peer. It then counts only against its caller's share. */
const idleSweepsMax = 10;
/** It then takes at most this much of that share, so that a few forgotten replies do not block their caller. */
const stalledPartMax = 1 / 10;

interface Account {
  readonly caller: string;
  heldBytes: number;
  entryCount: number;
  /** The wanted bytes of each waiting claim, oldest first. */
  readonly waiting: Map<Entry, number>;
}

interface Entry {
  readonly account: Account;
  readonly group: Account | SharedBytes;
  readonly isBusy: () => boolean;
  bytes: number;
  idleSweeps: number;
  /** Cleared once the bytes count only against the caller's share. */
  isActive: boolean;
  settle?: (isAdmitted: boolean) => void;
}

export interface BudgetUsage {
  readonly totalBytes: number;
  /** May exceed the total, since claims grow without waiting. */
  readonly heldBytes: number;
  readonly waitingCount: number;
}

export class MemoryBudget {
  readonly totalBytes: number;
  readonly shareBytes: number;
  readonly #clock: BaseClock;
  readonly #accounts = new Map<string, Account>();
  /** The accounts with waiting claims, in the order of their turns. */
  readonly #turns = new Set<Account>();
  readonly #entries = new Set<Entry>();
  /** By group, the bytes whose holders are not stalled. */
  readonly #activeBytes = new WeakMap<Entry["group"], number>();
  #usedBytes = 0;
  /** Runs only while a claim waits. */
  #sweeping: Disposable | undefined;

  constructor(clock: BaseClock, totalBytes: number) {
    this.#clock = clock;
    this.totalBytes = totalBytes;
    this.shareBytes = Math.floor(totalBytes / 4);
  }

  get claimCount(): number {
    return this.#entries.size;
  }

  usage(): BudgetUsage {
    const usage = { totalBytes: this.totalBytes, heldBytes: 0, waitingCount: 0 };
    for (const { heldBytes, waiting } of this.#accounts.values()) {
      usage.heldBytes += heldBytes;
      usage.waitingCount += waiting.size;
    }
    return usage;
  }

  /**
   * `isBusy` tests whether the holder waits for this process, and not for a peer. After `deactivate`, the claim counts
   * only against its caller's share.
   */
  open(givenCaller: string, isBusy: () => boolean, shared?: SharedBytes): Claim & { deactivate(): void } {
    const caller = boundedKey(this.#accounts, givenCaller);
    const account = this.#accounts.get(caller) ?? { caller, heldBytes: 0, entryCount: 0, waiting: new Map() };
    const entry = { account, group: shared ?? account, isBusy, bytes: 0, idleSweeps: 0, isActive: true };
    account.entryCount += 1;
    this.#accounts.set(caller, account);
    this.#entries.add(entry);
    return {
      acquire: (bytes, signal) => this.#acquire(entry, this.#chargeOf(bytes), signal),
      resize: (bytes) => this.#resize(entry, this.#chargeOf(bytes)),
      deactivate: () => {
        this.#deactivate(entry);
        this.#admit();
      },
      [Symbol.dispose]: () => this.#close(entry),
    };
  }

  #chargeOf(bytes: number): number {
    return Math.floor(Math.min(bytes, this.shareBytes / 2));
  }

  #acquire(entry: Entry, bytes: number, signal: AbortSignal | undefined): Promise<void> | undefined {
    const { account } = entry;
    assert(entry.bytes === 0 && this.#entries.has(entry), "a claim never waits while it holds bytes");
    account.waiting.set(entry, bytes);
    this.#turns.add(account);
    this.#admit();
    if (!account.waiting.has(entry)) return undefined;
    return new Promise((resolve, reject) => {
      const abandon = (): void => this.#close(entry);
      entry.settle = (isAdmitted) => {
        signal?.removeEventListener("abort", abandon);
        if (isAdmitted) resolve();
        else reject(new AbandonedError());
      };
      signal?.addEventListener("abort", abandon);
      if (signal?.aborted === true) abandon();
    });
  }

  #resize(entry: Entry, bytes: number): boolean {
    if (!this.#entries.has(entry)) return false;
    const isShrinking = bytes < entry.bytes;
    this.#charge(entry, bytes);
    if (isShrinking) this.#admit();
    const groupBytes = this.#activeBytes.get(entry.group) ?? 0;
    return entry.account.heldBytes <= this.shareBytes && groupBytes <= this.totalBytes;
  }

  #close(entry: Entry): void {
    if (!this.#entries.delete(entry)) return;
    const { account } = entry;
    if (account.waiting.delete(entry)) entry.settle?.(false);
    this.#charge(entry, 0);
    if ((account.entryCount -= 1) === 0) this.#accounts.delete(account.caller);
    if (account.waiting.size === 0) this.#turns.delete(account);
    assert(this.#entries.size > 0 || this.#usedBytes === 0, "only claims use room");
    this.#admit();
  }

  #charge(entry: Entry, wanted: number): void {
    const isStalled = entry.idleSweeps >= idleSweepsMax;
    const bytes = isStalled ? Math.min(wanted, Math.floor(this.shareBytes * stalledPartMax)) : wanted;
    if (entry.isActive) this.#addActive(entry, bytes - entry.bytes);
    entry.account.heldBytes += bytes - entry.bytes;
    entry.bytes = bytes;
  }

  /** Claims grow without waiting, but a caller never counts as more than one share. */
  #addActive({ group }: Entry, growth: number): void {
    const before = this.#activeBytes.get(group) ?? 0;
    const bytesMax = "bytes" in group ? this.#chargeOf(group.bytes) : this.shareBytes;
    this.#activeBytes.set(group, before + growth);
    this.#usedBytes += Math.min(before + growth, bytesMax) - Math.min(before, bytesMax);
  }

  #deactivate(entry: Entry): void {
    if (entry.isActive) this.#addActive(entry, -entry.bytes);
    entry.isActive = false;
  }

  #admit(): void {
    for (const account of this.#turns) {
      const [entry, bytes] = must(account.waiting.entries().next().value, "only waiting accounts take turns");
      if (account.heldBytes + bytes > this.shareBytes) continue;
      // Smaller claims must not overtake this one for ever.
      if (this.#usedBytes + bytes > this.totalBytes) break;
      account.waiting.delete(entry);
      this.#turns.delete(account);
      if (account.waiting.size > 0) this.#turns.add(account);
      this.#charge(entry, bytes);
      entry.settle?.(true);
    }
    if (this.#turns.size > 0) this.#sweeping ??= every(this.#clock, sweepMs, () => this.#sweep());
    else {
      this.#sweeping?.[Symbol.dispose]();
      this.#sweeping = undefined;
    }
  }

  #sweep(): void {
    for (const entry of this.#entries) {
      if (entry.bytes === 0 || entry.isBusy() || (entry.idleSweeps += 1) !== idleSweepsMax) continue;
      this.#deactivate(entry);
      this.#charge(entry, entry.bytes);
    }
    this.#admit();
  }
}
