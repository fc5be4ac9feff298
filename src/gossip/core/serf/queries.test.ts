/** Tests protocol reference, gossip-serf section 6: queries, relays, keys and name conflicts. */
import { describe, expect, test } from "bun:test";
import { monotonicMs } from "../../../lib/clock.ts";
import { serfCodec } from "../../../wire/gossip/serf-codec.ts";
import { SerfQuery } from "../../../wire/gossip/serf-messages.ts";
import type { KeyOperationResult, SerfEffect } from "./effects.ts";
import { take, TestPool, type TestNode } from "./testing/pool.ts";

const utf8 = new TextEncoder();
const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

function trio(): { pool: TestPool; a: TestNode; b: TestNode; c: TestNode } {
  const pool = new TestPool(serfCodec);
  const [a, b, c] = pool.startAll("a", "b", "c");
  if (a === undefined || b === undefined || c === undefined) throw new Error("no nodes");
  return { pool, a, b, c };
}

/** Makes each node respond to its pending queries with its name. */
function respond(pool: TestPool, ...nodes: readonly TestNode[]): void {
  for (const node of nodes) {
    for (const { query } of take(node, "query")) node.serf.respond(query, utf8.encode(node.swim.name));
  }
  pool.settle();
}

describe("queries", () => {
  test("reach all nodes, get one ack and one response from each, and finish", () => {
    const { pool, a, b, c } = trio();
    expect(a.serf.query({ queryId: 5, name: "q", payload: utf8.encode("?"), ack: true })).toBeUndefined();
    pool.settle();
    expect(new Set(take(a, "queryAck").map(({ from }) => from))).toEqual(new Set(["a", "b", "c"]));
    respond(pool, a, b, c);
    const responses = take(a, "queryResponse").map(({ from, payload }) => [from, text(payload)]);
    expect(Object.fromEntries(responses)).toEqual({ a: "a", b: "b", c: "c" });
    pool.pass(3_100);
    expect(take(a, "queryDone")).toEqual([]);
    pool.pass(200);
    expect(take(a, "queryDone")).toEqual([{ kind: "queryDone", queryId: 5 }]);
  });

  test.each<{
    readonly nodes: readonly string[] | undefined;
    readonly tags: Readonly<Record<string, string>> | undefined;
    readonly meant: readonly string[];
  }>([
    { nodes: ["b"], tags: undefined, meant: ["b"] },
    { nodes: ["b", "c", "x"], tags: { role: "^c$" }, meant: ["c"] },
    { nodes: undefined, tags: { role: "a|c" }, meant: ["a", "c"] },
    { nodes: undefined, tags: { role: ".", missing: "^$" }, meant: ["a", "b", "c"] },
    { nodes: undefined, tags: { missing: "." }, meant: [] },
    // Properties of Object.prototype are not tags.
    { nodes: undefined, tags: { constructor: "." }, meant: [] },
    { nodes: undefined, tags: { ["__proto__"]: "." }, meant: [] },
  ])("filters by nodes $nodes and tags $tags", ({ nodes, tags, meant }) => {
    const { pool, a, b, c } = trio();
    a.serf.query({
      queryId: 1,
      name: "q",
      payload: utf8.encode("?"),
      ack: true,
      ...(nodes === undefined ? {} : { nodes }),
      ...(tags === undefined ? {} : { tags }),
    });
    pool.settle();
    const receivers = [a, b, c].filter((node) => take(node, "query").length > 0).map(({ swim }) => swim.name);
    expect(receivers).toEqual([...meant]);
    expect(
      take(a, "queryAck")
        .map(({ from }) => from)
        .toSorted(),
    ).toEqual([...meant]);
  });

  test("an unknown filter matches no node, but the query is rebroadcast", () => {
    const { pool, a } = trio();
    const query = {
      LTime: 3,
      ID: 1,
      Addr: Uint8Array.of(10, 0, 0, 9),
      Port: 1,
      SourceNode: "x",
      Filters: [Uint8Array.of(9)],
      Flags: 1,
      RelayFactor: 0,
      Timeout: 1e9,
      Name: "q",
      Payload: null,
    };
    a.serf.userMessage(serfCodec.encode({ kind: "query", body: query }), monotonicMs(pool.nowMs));
    expect(a.serf.stats().queryQueue).toBe(1);
    const { list } = a.serf.takeEffects();
    expect(list.filter(({ kind }) => kind === "send" || kind === "query")).toEqual([]);
    const quiet = { ...query, ID: 2, Filters: null, Flags: 2 };
    a.serf.userMessage(serfCodec.encode({ kind: "query", body: quiet }), monotonicMs(pool.nowMs));
    expect(a.serf.stats().queryQueue).toBe(1);
  });

  test("an oversized, late or duplicate response is rejected", () => {
    const { pool, a, b } = trio();
    a.serf.query({ queryId: 1, name: "q", payload: utf8.encode("?") });
    pool.settle();
    const query = take(b, "query")[0]?.query;
    if (query === undefined) throw new Error("b was not asked");
    expect(b.serf.respond(query, new Uint8Array(1_024))).toBe("response exceeds limit of 1024 bytes");
    expect(b.serf.respond(query, utf8.encode("1"))).toBeUndefined();
    expect(b.serf.respond(query, utf8.encode("1"))).toBe("response already sent");
    const late = take(a, "query")[0]?.query;
    pool.pass(10_000);
    if (late === undefined) throw new Error("a was not asked");
    expect(a.serf.respond(late, utf8.encode("1"))).toBe("response is past the deadline");
  });

  test("an oversized query is rejected", () => {
    const { a } = trio();
    expect(a.serf.query({ queryId: 1, name: "q", payload: new Uint8Array(1_000) })).toBe(
      "query exceeds limit of 1024 bytes",
    );
  });

  test.each([
    { members: 1, timeoutMs: 3_200 },
    { members: 9, timeoutMs: 3_200 },
    { members: 10, timeoutMs: 6_400 },
  ])("with $members alive the default timeout is $timeoutMs ms", ({ members, timeoutMs }) => {
    const pool = new TestPool(serfCodec);
    const a = pool.start("a");
    for (let i = 1; i < members; i += 1) a.serf.nodeJoined(pool.swimNode(`x${i}`), monotonicMs(pool.nowMs));
    a.serf.query({ queryId: 1, name: "q", payload: utf8.encode("") });
    a.serf.clock(monotonicMs(pool.nowMs + timeoutMs - 1));
    expect(a.serf.takeEffects().list.some(({ kind }) => kind === "queryDone")).toBe(false);
    a.serf.clock(monotonicMs(pool.nowMs + timeoutMs));
    expect(a.serf.takeEffects().list.some(({ kind }) => kind === "queryDone")).toBe(true);
  });

  test("two concurrent queries both finish when a saturated clock gives them the same Lamport time", () => {
    const { pool, a } = trio();
    const last = Number.MAX_SAFE_INTEGER - 1;
    const body = { ...SerfQuery.zero, LTime: last, ID: 7, SourceNode: "b" };
    a.serf.userMessage(serfCodec.encode({ kind: "query", body }), monotonicMs(pool.nowMs));
    for (const queryId of [1, 2]) {
      expect(a.serf.query({ queryId, name: "q", payload: utf8.encode("?") })).toBeUndefined();
    }
    pool.pass(4_000);
    expect(take(a, "queryDone").map(({ queryId }) => queryId)).toEqual([1, 2]);
  });

  test("relayed responses are deduplicated", () => {
    const { pool, a, b, c } = trio();
    a.serf.query({ queryId: 1, name: "q", payload: utf8.encode("?"), ack: true, relayFactor: 2 });
    pool.settle();
    respond(pool, a, b, c);
    expect(take(a, "queryResponse")).toHaveLength(3);
    const names = take(a, "count").map(({ name }) => name);
    expect(names.filter((name) => name === "serf.query_duplicate_responses").length).toBeGreaterThan(2);
    expect(names.filter((name) => name === "serf.query_duplicate_acks").length).toBeGreaterThan(2);
  });

  test("responses are not relayed if the pool is too small", () => {
    const { pool, a, b, c } = trio();
    a.serf.query({ queryId: 1, name: "q", payload: utf8.encode("?"), relayFactor: 3 });
    pool.settle();
    respond(pool, a, b, c);
    expect(take(a, "queryResponse")).toHaveLength(3);
    expect(take(a, "count").filter(({ name }) => name.includes("duplicate"))).toEqual([]);
  });

  test("a ping is only acknowledged", () => {
    const { pool, a, b } = trio();
    a.serf.query({ queryId: 1, name: "_serf_ping", payload: utf8.encode(""), ack: true });
    pool.settle();
    expect(take(a, "queryAck")).toHaveLength(3);
    expect(take(b, "query")).toEqual([]);
  });
});

/** Creates a pool with or without encryption. */
function keyed(isEncrypted: boolean): { pool: TestPool; nodes: readonly TestNode[] } {
  const pool = new TestPool(serfCodec);
  const nodes = ["a", "b", "c"].map((name) => pool.start(name, { isEncrypted }));
  for (const node of nodes) for (const other of nodes) if (node !== other) pool.meet(node, other);
  pool.settle();
  return { pool, nodes };
}

/** Completes each node's pending key operations with `result`. */
function operate(nodes: readonly TestNode[], result: (node: TestNode) => KeyOperationResult): number {
  let operations = 0;
  for (const node of nodes) {
    for (const { operationId } of take(node, "keyOperation")) {
      operations += 1;
      node.serf.keyOperationDone(operationId, result(node));
    }
  }
  return operations;
}

const done: KeyOperationResult = { problem: "", keys: [], primaryKey: "" };

function firstOf(nodes: readonly TestNode[]): TestNode {
  const [first] = nodes;
  if (first === undefined) throw new Error("no nodes");
  return first;
}

describe("keyring", () => {
  test("installs a key on every node and finishes as soon as all have responded", () => {
    const { pool, nodes } = keyed(true);
    const a = firstOf(nodes);
    const key = utf8.encode("0123456789abcdef");
    expect(a.serf.keyring({ requestId: 4, operation: "install", key })).toBeUndefined();
    pool.settle();
    expect(take(a, "keyOperation").map((effect) => ({ ...effect, operationId: 0 }))).toEqual([
      { kind: "keyOperation", operationId: 0, operation: "install", key },
    ]);
    a.serf.keyOperationDone(1, done);
    expect(operate(nodes, () => done)).toBe(2);
    pool.settle();
    expect(take(a, "keyringAnswered")).toEqual([
      {
        kind: "keyringAnswered",
        requestId: 4,
        result: {
          messages: {},
          keys: {},
          primaryKeys: { "": 3 },
          nodeCount: 3,
          responseCount: 3,
          failureCount: 0,
          problem: undefined,
        },
      },
    ]);
    pool.pass(10_000);
    expect(take(a, "keyringAnswered")).toEqual([]);
  });

  test("keys are counted over the nodes", () => {
    const { pool, nodes } = keyed(true);
    const a = firstOf(nodes);
    a.serf.keyring({ requestId: 1, operation: "list", key: new Uint8Array() });
    pool.settle();
    operate(nodes, (node) => ({
      problem: "",
      keys: node === a ? ["one", "two"] : ["one"],
      primaryKey: "one",
    }));
    pool.settle();
    const response = take(a, "keyringAnswered")[0]?.result;
    expect(response?.keys).toEqual({ one: 3, two: 1 });
    expect(response?.primaryKeys).toEqual({ one: 3 });
  });

  test("distinguishes a failure from a missing response", () => {
    const { pool, nodes } = keyed(true);
    const a = firstOf(nodes);
    a.serf.keyring({ requestId: 1, operation: "use", key: utf8.encode("0123456789abcdef") });
    pool.settle();
    operate(nodes, (node) =>
      node.swim.name === "b" ? { ...done, problem: "Requested key is not in the keyring" } : done,
    );
    pool.settle();
    const failed = take(a, "keyringAnswered")[0]?.result;
    expect(failed?.problem).toBe("1/3 nodes reported failure");
    expect(failed?.messages).toEqual({ b: "Requested key is not in the keyring" });

    a.serf.keyring({ requestId: 2, operation: "remove", key: utf8.encode("0123456789abcdef") });
    pool.settle();
    operate(nodes.slice(0, 2), () => done);
    pool.pass(4_000);
    expect(take(a, "keyringAnswered")[0]?.result.problem).toBe("2/3 nodes reported success");
  });

  test("a pool without encryption has no keys", () => {
    const { pool, nodes } = keyed(false);
    const a = firstOf(nodes);
    a.serf.keyring({ requestId: 1, operation: "list", key: new Uint8Array() });
    a.serf.keyring({ requestId: 2, operation: "remove", key: new Uint8Array(16) });
    pool.settle();
    const responses = Object.fromEntries(
      take(a, "keyringAnswered").map((one) => [one.requestId, one.result]),
    );
    expect(responses[1]?.messages["b"]).toBe("Keyring is empty (encryption not enabled)");
    expect(responses[2]?.messages["c"]).toBe("No keyring to modify (encryption not enabled)");
    expect(responses[2]?.problem).toBe("3/3 nodes reported failure");
  });

  test("truncates an oversized key list and reports it", () => {
    const { pool, nodes } = keyed(true);
    const a = firstOf(nodes);
    a.serf.keyring({ requestId: 1, operation: "list", key: new Uint8Array() });
    pool.settle();
    const keys = Array.from({ length: 50 }, (_, at) => String(at).padStart(24, "x"));
    operate(nodes, () => ({ problem: "", keys, primaryKey: keys[0] ?? "" }));
    pool.settle();
    const response = take(a, "keyringAnswered")[0]?.result;
    const shown = Object.keys(response?.keys ?? {}).length;
    expect(shown).toBeGreaterThan(30);
    expect(shown).toBeLessThan(40);
    expect(response?.messages["b"]).toBe(`truncated key list response, showing first ${shown} of 50 keys`);
    expect(response?.problem).toBeUndefined();
  });

  test("counts an invalid response as a failure", () => {
    const { pool, nodes } = keyed(true);
    const a = firstOf(nodes);
    a.serf.keyring({ requestId: 1, operation: "list", key: new Uint8Array() });
    pool.settle();
    const bogus = serfCodec.encode({
      kind: "queryResponse",
      body: { LTime: 1, ID: sentQueryId(nodes), From: "x", Flags: 0, Payload: Uint8Array.of(9, 1) },
    });
    a.serf.userMessage(bogus, monotonicMs(pool.nowMs));
    pool.pass(4_000);
    expect(take(a, "keyringAnswered")[0]?.result.messages).toEqual({
      x: "Invalid key query response type: [9 1]",
    });
  });
});

/** Returns the ID of the last key query, taken from a node's response. */
function sentQueryId(nodes: readonly TestNode[]): number {
  const b = nodes[1];
  const operation = b === undefined ? undefined : take(b, "keyOperation")[0];
  if (b === undefined || operation === undefined) throw new Error("b was not asked");
  b.serf.keyOperationDone(operation.operationId, { problem: "", keys: [], primaryKey: "" });
  const sent = b.serf
    .takeEffects()
    .list.find((one): one is Extract<SerfEffect, { kind: "send" }> => one.kind === "send");
  const message = serfCodec.decode(sent?.bytes ?? new Uint8Array());
  if (message.kind !== "queryResponse") throw new Error(message.kind);
  return message.body.ID;
}

describe("name conflicts", () => {
  test("the node with the majority stays", () => {
    const { pool, a } = trio();
    const claimed = { ...a.swim, address: { host: "10.0.0.99", port: 8301 } };
    a.serf.conflict(a.swim, claimed, monotonicMs(pool.nowMs));
    a.serf.conflict(a.swim, claimed, monotonicMs(pool.nowMs));
    pool.pass(4_000);
    expect(take(a, "shutdown")).toEqual([]);
    expect(take(a, "log").map(({ message }) => message)).toContain(
      "serf: majority in name conflict resolution [2 / 2]",
    );
  });

  test("the node with the minority shuts down", () => {
    const { pool, a, b, c } = trio();
    const remote = { ...a.swim, address: { host: "10.0.0.99", port: 8301 } };
    for (const node of [b, c]) node.serf.nodeUpdated(remote, monotonicMs(pool.nowMs));
    a.serf.conflict(a.swim, remote, monotonicMs(pool.nowMs));
    pool.pass(4_000);
    expect(take(a, "shutdown")).toHaveLength(1);
    expect(a.serf.state).toBe("shutdown");
  });

  test("are only logged if resolution is disabled", () => {
    const pool = new TestPool(serfCodec);
    const a = pool.start("a", { resolveNameConflicts: false });
    a.serf.conflict(a.swim, { ...a.swim, address: { host: "10.0.0.9", port: 1 } }, monotonicMs(pool.nowMs));
    pool.pass(4_000);
    expect(take(a, "shutdown")).toEqual([]);
    expect(take(a, "log").map(({ message }) => message)).toContain(
      "serf: Node name conflicts with another node at 10.0.0.9:1. Names must be unique! (Resolution enabled: false) Give the newer agent another node_name, and restart it.",
    );
  });
});

describe("coordinates", () => {
  test("are updated by each acked probe and cached per peer until it is reaped", () => {
    const { pool, a, b } = trio();
    a.serf.pingCompleted(b.swim, 12, b.serf.ackPayload());
    expect(a.serf.coordinate()).not.toEqual(b.serf.coordinate());
    expect(a.serf.measurements?.of("b")).toEqual(b.serf.coordinate());
    expect(a.serf.measurements?.of("a")).toEqual(a.serf.coordinate());
    expect(a.serf.measurements?.roundTripMs("b")).toBe(12);
    a.serf.pingCompleted(b.swim, 12, Uint8Array.of(2));
    a.serf.pingCompleted(b.swim, 12, new Uint8Array());
    pool.kill(b);
    a.serf.forceLeave({ requestId: 1, node: "b", prune: true });
    expect(a.serf.measurements?.of("b")).toBeUndefined();
  });

  test("can be disabled", () => {
    const pool = new TestPool(serfCodec);
    const a = pool.start("a", { coordinates: false });
    expect(a.serf.ackPayload()).toEqual(new Uint8Array());
    expect(a.serf.coordinate()).toBeUndefined();
  });
});
