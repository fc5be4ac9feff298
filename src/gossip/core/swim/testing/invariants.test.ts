/** Tests that the invariant checker detects deliberately corrupted state. */
import { expect, test } from "bun:test";
import { monotonicMs } from "../../../../lib/clock.ts";
import type { Suspected } from "../node-state.ts";
import { OwnNameSlots } from "../../name-slots.ts";
import { Suspicion } from "../suspicion.ts";
import { checkInvariants } from "./invariants.ts";
import { aliveOf, TestNode } from "./kit.ts";

function broken(breakIt: (n: TestNode) => void, slots = new OwnNameSlots()): readonly string[] {
  const n = new TestNode("a", { slots });
  n.receive(aliveOf("b", { incarnation: 5 }));
  expect(checkInvariants(n.swim)).toEqual([]);
  breakIt(n);
  return checkInvariants(n.swim);
}

/** Marks `b` as suspect from `startedMs`, without a timer. */
function doubt(n: TestNode, startedMs: number): Suspicion {
  const params = { wanted: 0, minMs: 1_000, maxMs: 1_000 };
  const suspicion = new Suspicion("x", params, monotonicMs(startedMs));
  const suspected: Suspected = { kind: "suspect", node: "b", claim: aliveOf("b"), incarnation: 5, suspicion };
  n.swim.internals().state.table.set(suspected);
  return suspicion;
}

test("a suspect whose suspicion has ended", () => {
  const found = broken((n) => doubt(n, 0).end());
  expect(found).toContain("G4: b is suspect while a suspicion runs");
});

test("an overdue suspicion timeout", () => {
  const found = broken((n) => void doubt(n, -5_000));
  expect(found).toEqual(["G5: the suspicion of b expires on time"]);
});

test("the local node marked dead without leaving, at an incarnation that it did not choose", () => {
  const found = broken((n) => {
    const { table } = n.swim.internals().state;
    const claim = aliveOf("a");
    table.set({ kind: "dead", node: "a", claim, incarnation: 9, sinceMs: n.nowMs });
  });
  expect(found).toEqual([
    "G1: a node considers itself alive until it leaves",
    "G1: only a node itself raises its incarnation",
    "G1: a node that left is marked as gone",
  ]);
});

test("a queued broadcast without a node name", () => {
  const found = broken((n) => n.swim.internals().dissemination.queue.add(Uint8Array.of(1)));
  expect(found).toEqual(["G6: at most one broadcast about a node is queued"]);
});

test("a node on the probe ring that is missing from the name index", () => {
  const slots = new OwnNameSlots();
  const found = broken(() => slots.release("b"), slots);
  expect(found).toEqual(["G2: b is once on the ring and in the table"]);
});
