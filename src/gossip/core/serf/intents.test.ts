import { expect, test } from "bun:test";
import { monotonicMs } from "../../../lib/clock.ts";
import { serfCodec } from "../../../wire/gossip/serf-codec.ts";
import { statuses, TestPool } from "./testing/pool.ts";

test("a node that missed its force-leave refutes it on return, also for members that joined since", () => {
  const pool = new TestPool(serfCodec);
  const [a, b] = pool.startAll("a", "b");
  if (a === undefined || b === undefined) throw new Error("no nodes");
  // b is force-left while partitioned. The new node c learns of the leave before it meets b.
  a.serf.nodeLeft(b.swim, monotonicMs(pool.nowMs));
  a.serf.forceLeave({ requestId: 1, node: "b", prune: false });
  // Drop a's broadcasts.
  for (let count = 1; count > 0;) count = a.serf.broadcasts({ overheadBytes: 3, bytesMax: 1_400 }).length;
  const c = pool.start("c");
  c.serf.mergeState(a.serf.localState(false), false, monotonicMs(pool.nowMs));
  pool.meet(c, b);
  expect(statuses(c)).toMatchObject({ b: "leaving" });
  pool.meet(a, b);
  pool.exchange(a, b);
  expect(statuses(c)).toMatchObject({ b: "alive" });
  expect(statuses(a)).toMatchObject({ b: "alive" });
});

test.each([
  ["has left", undefined],
  ["has rejoined", "alive"],
  ["has announced its return", "left"],
])("a prune that push/pulls have outdated removes a member only if it has left: it %s", (_, status) => {
  const pool = new TestPool(serfCodec);
  const [a, b, c, gone] = pool.startAll("a", "b", "c", "gone");
  if (a === undefined || b === undefined || c === undefined || gone === undefined) {
    throw new Error("no nodes");
  }
  gone.serf.beginLeave();
  pool.settle();
  pool.kill(gone);
  // Each raises the status time of the member, which a does not witness.
  pool.exchange(b, c);
  pool.exchange(b, c);
  if (status === "alive") for (const node of [b, c]) pool.meet(node, gone);
  if (status === "left") {
    const join = serfCodec.encode({ kind: "join", body: { LTime: 9, Node: "gone" } });
    for (const { serf } of [b, c]) serf.userMessage(join, monotonicMs(pool.nowMs));
  }

  a.serf.forceLeave({ requestId: 1, node: "gone", prune: true });
  pool.pass(10_000);
  expect([b, c].map((node): unknown => statuses(node)["gone"])).toEqual([status, status]);
});
