/**
 * Transmit-limited broadcast queue, the counterpart of memberlist's TransmitLimitedQueue.
 *
 *     tier 0 (0 transmits) ┌ 210 bytes: newest … oldest ┐ ┌ 64 bytes: … ┐
 *     tier 1 (1 transmit)  ┌ 210 bytes: …               ┐
 *     …
 *
 * Priority: fewest transmits, then longest, then newest. Preferring the least transmitted messages gives every update a
 * chance to spread when updates arrive faster than they can be gossiped. A packet is filled tier by tier with the first
 * messages that still fit, so small messages fill the gaps.
 *
 * A named message invalidates the queued message of the same name, so stale state about a node never competes with its
 * successor for bandwidth (G6).
 *
 * Source: protocol reference, gossip-memberlist section 6; SWIM (Das, Gupta, Motivala 2002), section 4.1.
 */
import { assert } from "../../../lib/assert.ts";
import { BroadcastColumns, noEntry } from "./columns.ts";
import { BroadcastList } from "./list.ts";
import { OwnNameSlots, type NameSlots } from "../name-slots.ts";

/** Limits for filling one packet. */
export interface TakeLimits {
  /** Framing overhead per message. */
  readonly overheadBytes: number;
  /** Byte budget for all messages, including their overhead. */
  readonly bytesMax: number;
  /** Maximum number of messages; unlimited if absent. */
  readonly countMax?: number;
  /** Retransmit limit. A message is sent once even if this is 0. */
  readonly transmitsMax: number;
}

export interface BroadcastOptions {
  /** Invalidates the queued message with the same name. */
  readonly name?: string;
  /** Returned by `takeFinished` when the message leaves the queue. */
  readonly token?: number;
}

/** Messages with the same transmit count: one non-empty list per length, longest first. Distinct lengths are few. */
type Tier = BroadcastList[];

/** Adding or taking a message is linear in the number of distinct lengths, plus the cost in `BroadcastList`. */
export class BroadcastQueue {
  /** Indexed by transmit count; tiers may be empty. */
  readonly #tiers: Tier[] = [];
  readonly #columns = new BroadcastColumns();
  readonly #slots: NameSlots;
  /** Maps a name's slot to the entry queued under that name. */
  #named = new Int32Array(0);
  /** Completion tokens by entry. A map, because few messages have one. */
  readonly #tokens = new Map<number, number>();
  #size = 0;
  #order = 0;
  #finished: number[] = [];

  /** `slots` interns the broadcast names. */
  constructor(slots: NameSlots = new OwnNameSlots()) {
    this.#slots = slots;
  }

  get size(): number {
    return this.#size;
  }

  /** Queues a message. The caller must not modify `bytes` afterwards. */
  add(bytes: Uint8Array, { name, token }: BroadcastOptions = noOptions): void {
    assert(bytes.length > 0, "a broadcast has bytes");
    if (name !== undefined) this.#replace(name);
    this.#order += 1;
    const columns = this.#columns;
    const entry = columns.take(bytes);
    columns.order[entry] = this.#order;
    columns.transmits[entry] = 0;
    columns.name[entry] = name === undefined ? noEntry : this.#indexByName(name, entry);
    if (token !== undefined) this.#tokens.set(entry, token);
    this.#put(entry);
  }

  /** Returns the messages for one packet and increments their transmit counts. */
  take({ overheadBytes, bytesMax, countMax = Infinity, transmitsMax }: TakeLimits): Uint8Array[] {
    const parts: Uint8Array[] = [];
    const taken: number[] = [];
    const columns = this.#columns;
    let free = bytesMax - overheadBytes;

    for (let transmitCount = 0; transmitCount < this.#tiers.length && free > 0; transmitCount += 1) {
      const tier = this.#tiers[transmitCount] as Tier;
      let at = firstFitting(tier, free);
      while (at < tier.length && parts.length < countMax) {
        const list = tier[at] as BroadcastList;
        const entry = list.take();
        taken.push(entry);
        parts.push(columns.bytes(entry));
        free -= list.length + overheadBytes;
        if (list.isEmpty) tier.splice(at, 1);
        at = firstFitting(tier, free);
      }
    }
    this.#size -= taken.length;

    // Requeue after the walk. Otherwise the next tier would yield the same message twice in one packet.
    for (const entry of taken) {
      const transmits = (columns.transmits[entry] as number) + 1;
      columns.transmits[entry] = transmits;
      if (transmits < transmitsMax) this.#put(entry);
      else this.#finish(entry);
    }
    return parts;
  }

  /** Drops the lowest-priority messages until `sizeMax` remain. */
  prune(sizeMax: number): void {
    if (this.#size <= sizeMax) return;
    const surplus = this.#inOrder().slice(sizeMax);
    for (const entry of surplus.reverse()) this.#drop(entry);
  }

  /**
   * Returns the tokens of messages that hit the retransmit limit, were invalidated or were pruned since the last call.
   */
  takeFinished(): readonly number[] {
    if (this.#finished.length === 0) return none;
    const finished = this.#finished;
    this.#finished = [];
    return finished;
  }

  /** Returns the queue in priority order. For tests and `checkInvariants`. */
  view(): readonly {
    readonly transmits: number;
    readonly bytes: Uint8Array;
    readonly name: string | undefined;
  }[] {
    const columns = this.#columns;
    return this.#inOrder().map((entry) => {
      const slot = columns.name[entry] as number;
      const name = slot === noEntry ? undefined : this.#slots.nameOf(slot);
      return { transmits: columns.transmits[entry] as number, bytes: columns.bytes(entry), name };
    });
  }

  #inOrder(): number[] {
    return this.#tiers.flatMap((tier) => tier.flatMap((list) => list.entries()));
  }

  #replace(name: string): void {
    const slot = this.#slots.get(name);
    const old = slot === undefined ? undefined : this.#named[slot];
    if (old !== undefined && old !== noEntry) this.#drop(old);
  }

  /** Indexes `entry` under `name` and returns the name's slot. */
  #indexByName(name: string, entry: number): number {
    const slot = this.#slots.get(name) ?? this.#slots.take(name);
    if (slot >= this.#named.length) {
      const longer = new Int32Array(Math.max(16, Math.ceil(slot * 1.5))).fill(noEntry);
      longer.set(this.#named);
      this.#named = longer;
    }
    this.#named[slot] = entry;
    return slot;
  }

  #put(entry: number): void {
    const transmits = this.#columns.transmits[entry] as number;
    const { length } = this.#columns.bytes(entry);
    while (this.#tiers.length <= transmits) this.#tiers.push([]);
    const tier = this.#tiers[transmits] as Tier;
    const at = firstFitting(tier, length);
    let list = tier[at];
    if (list?.length !== length) {
      list = new BroadcastList(this.#columns, length);
      tier.splice(at, 0, list);
    }
    list.add(entry);
    this.#size += 1;
  }

  #drop(entry: number): void {
    const tier = this.#tiers[this.#columns.transmits[entry] as number] as Tier;
    const at = firstFitting(tier, this.#columns.bytes(entry).length);
    const list = tier[at] as BroadcastList;
    list.remove(entry);
    if (list.isEmpty) tier.splice(at, 1);
    this.#size -= 1;
    this.#finish(entry);
  }

  #finish(entry: number): void {
    const slot = this.#columns.name[entry] as number;
    if (slot !== noEntry) {
      this.#named[slot] = noEntry;
      this.#slots.release(this.#slots.nameOf(slot));
    }
    this.#columns.release(entry);
    if (this.#tokens.size === 0) return;
    const token = this.#tokens.get(entry);
    if (token === undefined) return;
    this.#tokens.delete(entry);
    this.#finished.push(token);
  }
}

const noOptions: BroadcastOptions = Object.freeze({});
const none: readonly number[] = Object.freeze([]);

/** Returns the position of the first list in `tier` whose length is at most `lengthMax`. */
function firstFitting(tier: Tier, lengthMax: number): number {
  let at = 0;
  while (at < tier.length && (tier[at] as BroadcastList).length > lengthMax) at += 1;
  return at;
}
