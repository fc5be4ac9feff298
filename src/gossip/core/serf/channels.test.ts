import { describe, expect, test } from "bun:test";
import { monotonicMs } from "../../../lib/clock.ts";
import { must } from "../../../lib/assert.ts";
import { serfCodec } from "../../../wire/gossip/serf-codec.ts";
import type { QueryRequest } from "./effects.ts";
import { serfLanDefaults } from "./options.ts";
import type { SerfStart } from "./serf.ts";
import { take, TestPool, type TestNode } from "./testing/pool.ts";

const payload = Uint8Array.of(1);

function trio(start: Partial<SerfStart> = {}) {
  const pool = new TestPool(serfCodec);
  const nodes = [pool.start("a", start), pool.start("b", start), pool.start("c", start)] as const;
  for (const node of nodes) for (const other of nodes) if (node !== other) pool.meet(node, other);
  return { pool, nodes, a: nodes[0], b: nodes[1] };
}

function eventNames(node: TestNode): readonly string[] {
  return take(node, "userEvent").map(({ event }) => event.name);
}

describe("user events", () => {
  test.each([
    ["a duplicate", "x@1 x@1", "x"],
    ["no other event of the same time", "x@1 y@1 x@2", "x y x"],
    ["an event beyond the limit of its time", "x@1 y@1 z@1", "x y"],
    ["an event before the window", "x@9 y@6 z@5", "x y"],
  ])("drop %s", (_rule, received, delivered) => {
    const { pool, a } = trio({ options: { ...serfLanDefaults, bufferSlots: 4, perSlotMax: 2 } });
    for (const [Name = "", time] of received.split(" ").map((one) => one.split("@"))) {
      const body = { LTime: Number(time), Name, Payload: payload, CC: false };
      a.serf.userMessage(serfCodec.encode({ kind: "userEvent", body }), monotonicMs(pool.nowMs));
    }
    pool.settle();
    expect(eventNames(a).join(" ")).toBe(delivered);
  });

  test.each([
    [false, ["deploy"]],
    [true, []],
  ])("reach a node that joins later, with ignoreOld = %p", (ignoreOld, delivered) => {
    const { pool, a } = trio();
    a.serf.userEvent("deploy", payload);
    pool.settle();

    const late = pool.start("late");
    late.serf.beginJoin(ignoreOld);
    pool.exchange(late, a, true);
    expect(eventNames(late)).toEqual(delivered);
  });

  test("use no Lamport time if they are too large", () => {
    const { a } = trio();
    expect(a.serf.userEvent("é", new Uint8Array(511))).toEndWith("512 bytes before encoding");
    expect(a.serf.userEvent("é", new Uint8Array(510))).toEndWith("512 bytes after encoding");
    expect<number>(a.serf.stats().eventTime).toBe(1);
  });
});

describe("queries", () => {
  const request = { queryId: 1, name: "load", payload, ack: true, timeoutMs: 2_000 };

  test.each<[Partial<QueryRequest>, string]>([
    [{}, "a b c"],
    [{ relayFactor: 1 }, "a b c"],
    [{ nodes: ["b", "c"] }, "b c"],
    [{ tags: { role: "a|b" } }, "a b"],
    [{ nodes: ["b", "c"], tags: { role: "a|b" } }, "b"],
    [{ tags: { constructor: "^$" } }, "a b c"],
  ])("with %j get one ack from each of %s", (fields, senders) => {
    const { pool, a } = trio();
    a.serf.query({ ...request, ...fields });
    pool.settle();
    const acks = take(a, "queryAck").map(({ from }) => from);
    expect(acks.toSorted().join(" ")).toBe(senders);
  });

  test("take one response from a node, until the deadline", () => {
    const { pool, a, b } = trio();
    a.serf.query(request);
    pool.settle();
    const received = (node: TestNode) => must(take(node, "query")[0], "the query arrived").query;

    const query = received(b);
    expect(b.serf.respond(query, new Uint8Array(1_024))).toBe("response exceeds limit of 1024 bytes");
    expect(b.serf.respond(query, payload)).toBeUndefined();
    expect(b.serf.respond(query, payload)).toBe("response already sent");
    pool.pass(2_001);
    expect(a.serf.respond(received(a), payload)).toBe("response is past the deadline");
    expect(take(a, "queryResponse")).toEqual([{ kind: "queryResponse", queryId: 1, from: "b", payload }]);
    expect(take(a, "queryDone")).toHaveLength(1);
  });

  test("are limited in number", () => {
    const { a } = trio({ options: { ...serfLanDefaults, queriesMax: 1 } });
    expect([a.serf.query(request), a.serf.query(request)]).toEqual([
      undefined,
      "more than 1 concurrent queries",
    ]);
  });
});

describe("key operations", () => {
  /** Lists the keys of a pool whose first nodes have these keyrings. The others never respond. */
  function list(keyrings: readonly (readonly string[])[], isEncrypted = true) {
    const { pool, nodes, a } = trio({ isEncrypted });
    a.serf.keyring({ requestId: 1, operation: "list", key: new Uint8Array() });
    pool.settle();
    for (const [index, node] of nodes.entries()) {
      const [asked, keys] = [take(node, "keyOperation")[0], keyrings[index]];
      if (asked === undefined || keys === undefined) continue;
      node.serf.keyOperationDone(asked.operationId, { problem: "", keys, primaryKey: keys[0] ?? "" });
    }
    pool.settle();
    return { pool, result: () => take(a, "keyringAnswered")[0]?.result };
  }

  test("end with the last response, and count the nodes of each key", () => {
    const result = list([["k1", "k2"], ["k1"], ["k2"]]).result();
    expect(result).toMatchObject({
      keys: { k1: 2, k2: 2 },
      primaryKeys: { k1: 2, k2: 1 },
      problem: undefined,
    });
  });

  test("report missing responses at the deadline", () => {
    const { pool, result } = list([["k1"], ["k1"]]);
    expect(result()).toBeUndefined();
    pool.pass(3_200);
    expect(result()?.problem).toBe("2/3 nodes reported success");
  });

  test("fail without encryption", () => {
    expect(list([], false).result()?.problem).toBe("3/3 nodes reported failure");
  });

  test("truncate a list that exceeds a response", () => {
    const many = Array.from({ length: 50 }, (_, index) => String(index).padStart(44, "k"));
    const result = list([["k1"], many, ["k1"]]).result();
    expect(result?.messages).toEqual({ b: "truncated key list response, showing first 17 of 50 keys" });
  });
});

describe("the name vote", () => {
  test.each([
    [0, "running"],
    [1, "shutdown"],
    [2, "shutdown"],
  ] as const)("with %d of 2 voters for the rival leaves the node in state %s", (against, state) => {
    const { pool, nodes, a } = trio();
    const rival = { ...a.swim, address: { host: "10.0.0.9", port: 8301 } };
    for (const voter of nodes.slice(1, 1 + against)) voter.serf.nodeUpdated(rival, monotonicMs(pool.nowMs));

    a.serf.conflict(a.swim, rival, monotonicMs(pool.nowMs));
    pool.settle();
    pool.pass(3_200);
    expect(a.serf.state).toBe(state);
  });
});
