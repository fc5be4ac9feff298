import { describe, expect, test } from "bun:test";
import { must } from "../../../lib/assert.ts";
import { monotonicMs } from "../../../lib/clock.ts";
import type { SuspectMessage } from "../../../wire/gossip/messages.ts";
import { checkInvariants } from "./testing/invariants.ts";
import { addressOf, aliveOf, TestNode } from "./testing/kit.ts";

const suspect = (node: string, from: string, incarnation = 1): SuspectMessage => ({
  kind: "suspect",
  node,
  from,
  incarnation,
});
const meta = new TextEncoder().encode("id=1");
const address = addressOf("moved");

/** Returns node `a` with three peers. */
function poolNode(): TestNode {
  const node = new TestNode("a");
  node.receive(aliveOf("b", { meta }), aliveOf("c"), aliveOf("d"));
  return node;
}

describe("admission", () => {
  test.each([
    [{ vsn: [1, 5, 2, 2, 5] }, "Vsn is not present"],
    [{ vsn: [0, 5, 2, 2, 5, 4] }, "protocol version(s) are wrong: 0 <= 2 <= 5 should be >0"],
    [{ vsn: [1, 0, 2, 2, 5, 4] }, "protocol version(s) are wrong: 1 <= 2 <= 0 should be >0"],
    [{ meta: new Uint8Array(513) }, "metadata of 513 bytes is above the limit"],
  ])("refuses a malformed claim (%#)", (change, problem) => {
    const node = new TestNode("a");
    node.receive(aliveOf("b", change));
    expect(node.logs).toEqual([`warn: ignoring alive message for 'b': ${problem}`]);
    expect(node.sees("b")).toBe("unknown");
  });

  test("refuses incarnation 0, and a node beyond the limit", () => {
    const node = new TestNode("a", { options: { nodesMax: 2 } });
    node.receive(aliveOf("b", { incarnation: 0 }), aliveOf("c", { meta: new Uint8Array(512) }), aliveOf("d"));
    expect(["b", "c", "d"].map((name) => node.sees(name))).toEqual(["unknown", "alive 1", "unknown"]);
    expect(node.counted).toContain("memberlist.nodes.refused");
  });

  test("drops a duplicate without validating it", () => {
    const node = poolNode();
    node.delegate.refuseAlive = "refused";
    node.receive(aliveOf("c"));
    expect(node.logs).toEqual([]);
  });
});

describe("suspicion", () => {
  test("confirmations shorten the timeout, which declares the node dead", () => {
    const node = poolNode();
    node.receive(suspect("b", "c"));
    expect(node.verdictMs("b")).toBe(monotonicMs(24_000));
    node.receive(suspect("b", "d", 2), suspect("b", "a"));
    node.pass(3_999);
    expect(node.sees("b")).toBe("suspect 1");
    node.pass(1);
    expect(node.sees("b")).toBe("dead 1");
  });

  test("a refutation cancels the timer", () => {
    const node = poolNode();
    node.receive(suspect("b", "c"), aliveOf("b", { incarnation: 2 }));
    expect(node.swim.internals().membership.nextMs()).toBeUndefined();
  });
});

describe("another address", () => {
  test("a claim with the same ID applies once the known address is suspected", () => {
    const node = poolNode();
    node.receive(aliveOf("b", { meta, address, incarnation: 2 }));
    expect(node.sees("b")).toBe("alive 1");
    node.receive(suspect("b", "c"));
    expect(node.swim.node("b")).toMatchObject({ state: "alive", incarnation: 2, address });
  });

  test("a claim without the ID is a conflict", () => {
    const node = poolNode();
    node.receive(suspect("b", "c"), aliveOf("b", { address, incarnation: 2 }));
    expect(node.sees("b")).toBe("suspect 1");
    expect(node.delegate.seen.at(-1)).toBe(`conflict b ${addressOf("b").host} ${address.host}`);
  });
});

describe("this node", () => {
  test.each([
    ["an echo", aliveOf("a"), { incarnation: 1, healthScore: 0 }],
    ["a stale accusation", suspect("a", "b", 0), { incarnation: 1, healthScore: 0 }],
    ["other metadata", aliveOf("a", { meta }), { incarnation: 2, healthScore: 1 }],
    ["an accusation", suspect("a", "b", 7), { incarnation: 8, healthScore: 1 }],
    ["the highest incarnation", suspect("a", "b", 0xffff_ffff), { incarnation: 0xffff_ffff, healthScore: 1 }],
  ])("answers %s", (_name, update, status) => {
    const node = poolNode();
    node.receive(update);
    expect(node.swim.status()).toMatchObject(status);
    expect(node.sees("a")).toBe(`alive ${status.incarnation}`);
  });

  test("stays left", () => {
    const node = new TestNode("a");
    expect(node.step({ kind: "leave" }).outcomes).toEqual([{ kind: "left" }]);
    node.receive(aliveOf("a", { incarnation: 9 }));
    node.step({ kind: "updateMeta", updateId: 1 });
    expect(node.sees("a")).toBe("left 1");
  });
});

test("checkInvariants reports a corrupted record and an overdue suspicion", () => {
  const node = poolNode();
  node.receive(suspect("b", "c"));
  const { state } = node.swim.internals();
  state.table.set({ kind: "dead", node: "a", claim: aliveOf("a"), incarnation: 2, sinceMs: node.nowMs });
  state.setNow(must(node.verdictMs("b"), "b is suspect"));
  expect(checkInvariants(node.swim)).toEqual([
    "G1: a node considers itself alive until it leaves",
    "G1: only a node itself raises its incarnation",
    "G5: the suspicion of b expires on time",
    "G9: no timer is overdue",
    "G1: a node that left is marked as gone",
  ]);
});
