/**
 * SWIM's membership list: indexed by name, ordered on the probe ring and counted by state.
 *
 *     name ──▶ slot ──▶ record
 *               ▲
 *               └────── ring: slots in probe order
 *
 * This class is the only writer of all three, which keeps them consistent (G2). A table holds thousands of nodes, so
 * each costs only its record and two copies of its slot number.
 */
import { assert, must } from "../../../lib/assert.ts";
import type { Rng } from "../../../lib/rng.ts";
import type { NodeState } from "../../../wire/gossip/messages.ts";
import type { NodeRecord } from "./node-state.ts";
import { OwnNameSlots, type NameSlots } from "../name-slots.ts";
import { ProbeRing } from "./probe-ring.ts";

export class NodeTable {
  readonly #slots: NameSlots;
  readonly #records: (NodeRecord | undefined)[] = [];
  readonly #ring: ProbeRing<number>;
  readonly #counts: Record<NodeState, number> = { alive: 0, suspect: 0, dead: 0, left: 0 };

  constructor(rng: Rng, slots: NameSlots = new OwnNameSlots()) {
    this.#ring = new ProbeRing(rng);
    this.#slots = slots;
  }

  /** Number of known nodes in any state, including this node. */
  get size(): number {
    return this.#ring.size;
  }

  get counts(): Readonly<Record<NodeState, number>> {
    return this.#counts;
  }

  get(name: string): NodeRecord | undefined {
    const slot = this.#slots.get(name);
    return slot === undefined ? undefined : this.#records[slot];
  }

  /** Returns all records in ring order. O(n). */
  records(): readonly NodeRecord[] {
    return this.#ring.items.map((slot) => this.#at(slot));
  }

  /** Replaces a node's record, or adds an unknown node to the ring. */
  set(record: NodeRecord): void {
    const { node, kind } = record;
    const known = this.get(node);
    this.#counts[kind] += 1;
    if (known === undefined) {
      const slot = this.#slots.get(node) ?? this.#slots.take(node);
      // Pad the array, because sparse arrays are slow.
      while (this.#records.length <= slot) this.#records.push(undefined);
      this.#records[slot] = record;
      this.#ring.add(slot);
      return;
    }
    assert(
      kind === "alive" || record.incarnation >= known.incarnation,
      "an accusation must not be older than the known incarnation",
    );
    this.#counts[known.kind] -= 1;
    this.#records[must(this.#slots.get(node), "a known node has a slot")] = record;
  }

  /** See `ProbeRing.next`. Nodes that satisfy `mayForget` are reaped at the end of a round. */
  nextProbe(
    mayProbe: (record: NodeRecord) => boolean,
    mayForget: (record: NodeRecord) => boolean,
  ): NodeRecord | undefined {
    const slot = this.#ring.next({
      mayProbe: (one) => mayProbe(this.#at(one)),
      isGone: (one) => mayForget(this.#at(one)),
      forgotten: (one) => this.#forget(one),
    });
    return slot === undefined ? undefined : this.#at(slot);
  }

  /** See `ProbeRing.pick`. */
  pick(count: number, isWanted: (record: NodeRecord) => boolean): readonly NodeRecord[] {
    const slots = this.#ring.pick(count, (slot) => isWanted(this.#at(slot)));
    return slots.map((slot) => this.#at(slot));
  }

  #forget(slot: number): void {
    const { node, kind } = this.#at(slot);
    this.#records[slot] = undefined;
    this.#counts[kind] -= 1;
    this.#slots.release(node);
  }

  #at(slot: number): NodeRecord {
    return must(this.#records[slot], "every node on the probe ring must be known");
  }
}
