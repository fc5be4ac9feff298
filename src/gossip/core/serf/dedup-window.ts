/**
 * Detects duplicates among the user events or queries of the latest Lamport times.
 *
 * A message from before the window is dropped, because it may have been delivered already.
 *
 * Source: Serf 0.10.1, for the log lines, the counters and the ring's layout, which a push/pull exposes.
 */
import type { SerfContext } from "./context.ts";
import { assert } from "../../../lib/assert.ts";

/** The distinct messages of one Lamport time, in order of arrival. */
interface Slot<Item> {
  readonly time: number;
  readonly items: Item[];
}

interface DedupRules<Body, Item> {
  /** The kind of message, as log lines name it. */
  readonly noun: string;
  readonly counter: string;
  /** Extracts a message's identity. The result must not alias the packet. */
  readonly identify: (body: Body) => Item;
  readonly isSame: (item: Item, body: Body) => boolean;
}

export class DedupWindow<Body extends { readonly LTime: number; readonly Name: string }, Item> {
  readonly #context: SerfContext;
  readonly #rules: DedupRules<Body, Item>;
  readonly #slots: (Slot<Item> | null)[];
  #floor = 0;

  constructor(context: SerfContext, rules: DedupRules<Body, Item>) {
    assert(context.options.bufferSlots > 0, "the window has a slot");
    this.#context = context;
    this.#rules = rules;
    this.#slots = Array.from({ length: context.options.bufferSlots }, () => null);
  }

  /** Ring buffer, indexed by Lamport time modulo its length. */
  get slots(): readonly (Slot<Item> | null)[] {
    return this.#slots;
  }

  /** Silently drops all messages before `time` from now on. */
  ignoreBefore(time: number): void {
    this.#floor = Math.max(this.#floor, time);
  }

  /** Records a message and returns true if it is new. The window ends just before `clock`. */
  admit(body: Body, clock: number): boolean {
    const time = body.LTime;
    if (time < this.#floor) return false;
    if (time >= clock || time < clock - this.#slots.length) return this.#reject("old", body, clock);

    const index = time % this.#slots.length;
    const slot = this.#slots[index];
    if (slot?.time === time) {
      for (const item of slot.items) if (this.#rules.isSame(item, body)) return false;
      if (slot.items.length >= this.#context.options.perSlotMax) return this.#reject("full", body, clock);
      slot.items.push(this.#rules.identify(body));
    } else {
      this.#slots[index] = { time, items: [this.#rules.identify(body)] };
    }

    this.#context.count(this.#rules.counter);
    return true;
  }

  #reject(reason: "old" | "full", { Name, LTime }: Body, clock: number): false {
    const message = `${this.#rules.noun} ${Name} from time ${LTime} (current: ${clock})`;
    this.#context.log("warn", `received ${reason} ${message}`);
    return false;
  }
}
