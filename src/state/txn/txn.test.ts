import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { DirEntry, type KvOp } from "../../wire/kv/structs.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { Session } from "../../wire/sessions/structs.ts";
import { TxnKVOp, TxnOp } from "../../wire/txn/structs.ts";
import { ensureNode, txnApply, txnRead } from "../testing/at-once.ts";
import { KvModel, type ModelOp } from "../kv/testing/model.ts";
import { kvGet, kvSet } from "../kv/kv.ts";
import { sessionCreate } from "../sessions/session.ts";
import { StateStore } from "../store/store.ts";
import { WatchSet } from "../store/watch.ts";
import { getNode, nodes } from "../catalog/tables.ts";
import { kvs } from "../kv/tables.ts";
import { tombstones } from "../kv/tombstones.ts";
import { listingOf } from "../kv/testing/listing.ts";

const sessions = ["11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"] as const;
const dead = "33333333-3333-4333-8333-333333333333";
const keys = ["a", "a/", "a/b", "a/bc", "ab", "b"] as const;
const prefixes = ["", "a", "a/", "a/b", "b", "c"] as const;
const text = new TextEncoder();

function storeWithSessions(): StateStore {
  const store = new StateStore();
  ensureNode(store, 1, Node.make({ Node: "n1", Address: "127.0.0.1" }));
  for (const ID of sessions) sessionCreate(store, 2, Session.make({ ID, Node: "n1" }));
  store.commit();
  return store;
}

function kvOp(Verb: string, given: Partial<DirEntry>): TxnOp {
  return TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt: DirEntry.make(given) }) });
}

const operation: fc.Arbitrary<ModelOp> = fc
  .record({
    verb: fc.constantFrom<KvOp>(
      "set",
      "set",
      "cas",
      "delete",
      "delete-cas",
      "delete-tree",
      "lock",
      "lock",
      "unlock",
    ),
    key: fc.constantFrom<string>(...keys),
    value: fc.constantFrom("", "x", "y"),
    session: fc.constantFrom<string>(...sessions, dead),
    usesCurrentIndex: fc.boolean(),
  })
  // Only delete-tree may use the empty key.
  .map((op) => (op.verb === "delete-tree" && op.key === "b" ? { ...op, key: "" } : op));

/** Watches every key and prefix, and reports which watches fired. */
function watchAll(store: StateStore): { readonly keys: () => string[]; readonly prefixes: () => string[] } {
  const fired = { keys: new Set<string>(), prefixes: new Set<string>() };
  const handles = [
    ...keys.map((key) => {
      const set = new WatchSet();
      kvGet(store.recording(set), key as ByteString);
      return store.watches.watch(set, () => fired.keys.add(key));
    }),
    ...prefixes.map((prefix) => {
      const set = new WatchSet();
      listingOf(store.recording(set), prefix);
      return store.watches.watch(set, () => fired.prefixes.add(prefix));
    }),
  ];
  const settle = (which: Set<string>) => (): string[] => {
    for (const handle of handles) handle[Symbol.dispose]();
    return [...which].sort();
  };
  return { keys: settle(fired.keys), prefixes: settle(fired.prefixes) };
}

function expectSame(store: StateStore, model: KvModel): void {
  for (const key of keys) {
    const { index, entry } = kvGet(store, key as ByteString);
    const expected = model.entries.get(key);
    expect(index).toBe(expected?.modified ?? model.maxIndex);
    if (expected === undefined) expect(entry).toBeUndefined();
    else {
      expect(entry).toEqual({
        LockIndex: expected.lock,
        Key: key as ByteString,
        Flags: 0n,
        Value: expected.value === "" ? null : text.encode(expected.value),
        Session: expected.session,
        CreateIndex: expected.created,
        ModifyIndex: expected.modified,
        ExpiresAt: 0,
      });
    }
  }
  for (const prefix of prefixes) {
    const { index, entries } = listingOf(store, prefix);
    expect(index).toBe(model.listIndex(prefix));
    const expected = [...model.entries.keys()].filter((key) => key.startsWith(prefix)).sort();
    expect(entries.map((entry) => String(entry.Key))).toEqual(expected);
  }
  expect(new Map(tombstones.read(store).entries())).toEqual(model.stones);
  const held = [...model.entries].filter(([, entry]) => entry.session !== "").length;
  expect(kvs.scanIndex(store, "bySession").size).toBe(held);
}

test("any transactions agree with a plain map, and wake exactly the readers they concern", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.array(operation, { minLength: 1, maxLength: 4 }), { maxLength: 12 }),
      (transactions) => {
        const store = storeWithSessions();
        let model = new KvModel(sessions);
        for (const [at, operations] of transactions.entries()) {
          const index = 10 + at;
          const next = model.copy();
          next.touched.clear();
          const ops: TxnOp[] = [];
          const failed: number[] = [];
          for (const [i, op] of operations.entries()) {
            ops.push(
              kvOp(op.verb, {
                Key: op.key as ByteString,
                Value: text.encode(op.value),
                Session: op.session,
                ModifyIndex: next.casIndex(op),
              }),
            );
            if (!next.apply(op, index)) failed.push(i);
          }
          const watched = watchAll(store);
          const response = txnApply(store, index, ops);
          store.commit();
          expect((response.Errors ?? []).map((error) => error.OpIndex)).toEqual(failed);
          const touched = failed.length > 0 ? [] : [...next.touched].sort();
          expect(watched.keys()).toEqual(touched);
          const concerned = prefixes.filter((prefix) => touched.some((key) => key.startsWith(prefix)));
          expect(watched.prefixes()).toEqual(concerned.toSorted());
          if (failed.length === 0) model = next;
          expectSame(store, model);
        }
      },
    ),
    { numRuns: 37 },
  );
});

describe("refusals", () => {
  const store = storeWithSessions();
  kvSet(store, 3, DirEntry.make({ Key: "seed" as ByteString, Value: text.encode("s") }));
  store.commit();
  const [s1] = sessions;
  const key = (name: string): { readonly Key: ByteString } => ({ Key: utf8ByteString(name) });

  test.each<[string, TxnOp, string]>([
    ["get", kvOp("get", key("ü\n")), 'key "ü\\n" doesn\'t exist'],
    ["exists", kvOp("check-not-exists", key("seed")), 'key "seed" exists'],
    [
      "index",
      kvOp("check-index", { ...key("seed"), ModifyIndex: 1 }),
      'failed index check for key "seed", current modify index 3 != 1',
    ],
    ["index of none", kvOp("check-index", key("no")), 'failed to check index, key "no" doesn\'t exist'],
    [
      "session",
      kvOp("check-session", { ...key("seed"), Session: s1 }),
      `failed session check for key "seed", current session "" != "${s1}"`,
    ],
    ["session of none", kvOp("check-session", key("no")), 'failed to check session, key "no" doesn\'t exist'],
    ["cas", kvOp("cas", { ...key("seed"), ModifyIndex: 9 }), 'failed to set key "seed", index is stale'],
    [
      "delete-cas",
      kvOp("delete-cas", { ...key("seed"), ModifyIndex: 9 }),
      'failed to delete key "seed", index is stale',
    ],
    ["lock without", kvOp("lock", key("l")), "missing session"],
    ["lock dead", kvOp("lock", { ...key("l"), Session: dead }), `invalid session "${dead}"`],
    ["lock malformed", kvOp("lock", { ...key("l"), Session: "x" }), 'invalid session "x"'],
    [
      "unlock",
      kvOp("unlock", { ...key("seed"), Session: s1 }),
      'failed to unlock key "seed", lock isn\'t held, or is held by another session',
    ],
    ["verb", kvOp("zap", key("x")), 'unknown KV verb "zap"'],
    ["nothing", TxnOp.make({}), "no operation specified"],
    [
      "node",
      TxnOp.make({ Node: { Verb: "get", Node: Node.make({ Node: "no" }) } }),
      'node "no" doesn\'t exist',
    ],
    [
      "node by id",
      TxnOp.make({ Node: { Verb: "get", Node: Node.make({ ID: "zzz" }) } }),
      "node lookup by ID failed: index error: UUID (without hyphens) must be even length",
    ],
    [
      "node cas",
      TxnOp.make({
        Node: { Verb: "cas", Node: Node.make({ Node: "n1", Address: "1.1.1.1", ModifyIndex: 7 }) },
      }),
      'failed to set node "n1", index is stale',
    ],
    [
      "node verb",
      TxnOp.make({ Node: { Verb: "zap", Node: Node.make({ Node: "n1" }) } }),
      'unknown Node verb "zap"',
    ],
    [
      "service",
      TxnOp.make({ Service: { Verb: "get", Node: "n1", Service: NodeService.make({ ID: "w" }) } }),
      'service "w" on node "n1" doesn\'t exist',
    ],
    [
      "service without node",
      TxnOp.make({
        Service: { Verb: "set", Node: "no", Service: NodeService.make({ ID: "w", Service: "w" }) },
      }),
      "Missing node registration",
    ],
    [
      "check",
      TxnOp.make({ Check: { Verb: "get", Check: HealthCheck.make({ Node: "n1", CheckID: "c" }) } }),
      'check "c" on node "n1" doesn\'t exist',
    ],
    [
      "session verb",
      TxnOp.make({ Session: { Verb: "zap", Session: Session.make({ ID: s1 }) } }),
      'failed to delete session: unknown Session verb "zap"',
    ],
  ])("%s", (_name, op, What) => {
    const before = [...kvs.scan(store).entries()];
    const response = txnApply(store, 50, [kvOp("set", key("other")), op]);
    expect(response).toEqual({ Results: null, Errors: [{ OpIndex: 1, What }] });
    expect([...kvs.scan(store).entries()]).toEqual(before);
  });
});

describe("results", () => {
  test("only reads return the value, and later operations see earlier ones", () => {
    const store = storeWithSessions();
    const Key = "k" as ByteString;
    const Value = text.encode("v");
    const { Results, Errors } = txnApply(store, 5, [
      kvOp("set", { Key, Value, Flags: 3n }),
      kvOp("get", { Key }),
      kvOp("get-tree", { Key }),
      kvOp("get-or-empty", { Key: "none" as ByteString, Flags: 4n, Value, ModifyIndex: 7 }),
      kvOp("check-index", { Key, ModifyIndex: 5 }),
      kvOp("delete", { Key }),
      kvOp("check-not-exists", { Key }),
    ]);
    const stored = DirEntry.make({ Key, Flags: 3n, Value, CreateIndex: 5, ModifyIndex: 5 });
    const none = DirEntry.make({ Key: "none" as ByteString, Flags: 4n, ModifyIndex: 7 });
    expect(Errors).toBeNull();
    expect((Results ?? []).map(({ KV }) => KV)).toEqual([
      { ...stored, Value: null },
      stored,
      stored,
      none,
      { ...stored, Value: null },
    ]);
  });

  test("nodes, services and checks are set, read and deleted together", () => {
    const store = storeWithSessions();
    const node = Node.make({ Node: "n2", Address: "10.0.0.2" });
    const service = NodeService.make({ ID: "w1", Service: "web", Weights: { Passing: 1, Warning: 1 } });
    const check = HealthCheck.make({
      Node: "n2",
      CheckID: "c1",
      Name: "c",
      Status: "passing",
      ServiceID: "w1",
    });
    const { Results, Errors } = txnApply(store, 7, [
      TxnOp.make({ Node: { Verb: "cas", Node: node } }),
      TxnOp.make({ Service: { Verb: "set", Node: "n2", Service: service } }),
      TxnOp.make({ Check: { Verb: "set", Check: check } }),
    ]);
    expect(Errors).toBeNull();
    expect(Results?.[0]?.Node).toMatchObject({ Node: "n2", CreateIndex: 7, ModifyIndex: 7 });
    expect(Results?.[1]?.Service).toMatchObject({ ID: "w1", ModifyIndex: 7 });
    expect(Results?.[2]?.Check).toMatchObject({ ServiceName: "web", ModifyIndex: 7 });
    const gone = txnApply(store, 8, [
      TxnOp.make({ Node: { Verb: "delete-cas", Node: { ...node, ModifyIndex: 7 } } }),
    ]);
    expect(gone).toEqual({ Results: [], Errors: null });
    expect(getNode(store, "n2")).toBeUndefined();
  });

  test("rows of a peer go into its own catalog", () => {
    const store = new StateStore();
    const PeerName = "east";
    const node = Node.make({ Node: "n1", Address: "127.0.0.1", PeerName });
    const service = NodeService.make({ ID: "web", Service: "web", PeerName });
    const check = HealthCheck.make({ Node: "n1", CheckID: "c", ServiceID: "web", PeerName });
    const all = (Verb: string): readonly TxnOp[] => [
      TxnOp.make({ Node: { Verb, Node: node } }),
      TxnOp.make({ Service: { Verb, Node: "n1", Service: service } }),
      TxnOp.make({ Check: { Verb, Check: check } }),
    ];
    expect(txnRead(store, all("get")).Errors).toHaveLength(3);
    expect(txnApply(store, 5, all("set")).Errors).toBeNull();
    expect(txnRead(store, all("get")).Results).toMatchObject([
      { Node: { PeerName } },
      { Service: { PeerName } },
      { Check: { PeerName } },
    ]);
    expect(getNode(store, "n1")).toBeUndefined();
    expect(txnApply(store, 6, all("delete").toReversed()).Errors).toBeNull();
    expect(nodes.scan(store.peer(PeerName)).size).toBe(0);
  });

  test("a read-only run refuses to write", () => {
    const response = txnRead(storeWithSessions(), [kvOp("set", { Key: "k" as ByteString })]);
    expect(response.Errors).toEqual([{ OpIndex: 0, What: "cannot insert in read-only transaction" }]);
  });
});

test.each(["set", "cas", "lock"] as const)("%s stores an empty value as null, as Consul does", (Verb) => {
  const store = storeWithSessions();
  const DirEnt = DirEntry.make({ Key: utf8ByteString("a"), Value: new Uint8Array(0), Session: sessions[0] });
  const ops = [
    TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt }) }),
    TxnOp.make({ KV: TxnKVOp.make({ Verb: "get", DirEnt }) }),
  ];
  expect(txnApply(store, 3, ops).Results?.[1]?.KV?.Value).toBeNull();
});
