import { expect, test } from "bun:test";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { StateStore } from "../../state/store/store.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { DirEntry, KVSRequest, TombstoneRequest } from "../../wire/kv/structs.ts";
import { Session, SessionRequest } from "../../wire/sessions/structs.ts";
import { encodeCommand } from "../propose.ts";
import { Fsm } from "../fsm.ts";
import { kvsCommand, tombstoneCommand } from "./commands.ts";
import { sessionCommand } from "../sessions/commands.ts";
import { kvs } from "../../state/kv/tables.ts";
import { tombstones, tombstonesIndex } from "../../state/kv/tombstones.ts";
import { stateMachine } from "../state-machine.ts";
import { sessions } from "../../state/sessions/table.ts";

const sessionId = "11111111-1111-4111-8111-111111111111";

function machine(): { readonly store: StateStore; readonly fsm: Fsm } {
  const store = new StateStore();
  const fsm = stateMachine(store);
  return { store, fsm };
}

function kv(Op: string, given: { Key: string } & Partial<Omit<DirEntry, "Key">>): Uint8Array {
  const DirEnt = DirEntry.make({ ...given, Key: given.Key as ByteString });
  return encodeCommand(kvsCommand, KVSRequest.make({ Op, DirEnt }));
}

function session(Op: string, given: Partial<Session>): Uint8Array {
  const body = SessionRequest.make({ Op, Session: Session.make(given) });
  return encodeCommand(sessionCommand, body);
}

function filled(): { readonly store: StateStore; readonly fsm: Fsm } {
  const made = machine();
  ensureNode(made.store, 1, Node.make({ Node: "n1", Address: "127.0.0.1" }));
  const log = [
    session("create", { ID: sessionId, Node: "n1" }),
    kv("lock", {
      Key: "held",
      Session: sessionId,
      Value: new Uint8Array([1, 2, 255]),
      Flags: 2n ** 64n - 1n,
    }),
    kv("set", { Key: "\u00ff/bytes", Value: new Uint8Array() }),
    kv("set", { Key: "gone" }),
    kv("delete", { Key: "gone" }),
  ];
  for (const [at, bytes] of log.entries()) made.fsm.apply(10 + at, bytes);
  return made;
}

const rows = (store: StateStore): unknown =>
  [
    kvs.scan(store),
    tombstones.read(store),
    sessions.scan(store),
    sessions.scanIndex(store, "byNode"),
    sessions.scanIndex(store, "byCheck"),
    kvs.scanIndex(store, "bySession"),
  ].map((map) => [...map.entries()]);

test("returns the result of each operation", () => {
  const { fsm } = filled();
  expect(fsm.apply(20, kv("cas", { Key: "held", ModifyIndex: 1 }))).toBe(false);
  expect(fsm.apply(21, kv("delete-cas", { Key: "none", ModifyIndex: 1 }))).toBe(21);
  expect(fsm.apply(22, kv("unlock", { Key: "held", Session: sessionId }))).toBe(22);
  expect(fsm.apply(23, kv("zap", { Key: "held" }))).toEqual(new Refusal("Invalid KVS operation 'zap'"));
  expect(fsm.apply(24, session("zap", {}))).toEqual(new Refusal("Invalid Session operation 'zap'"));
  expect(fsm.apply(25, session("destroy", { ID: sessionId }))).toBeUndefined();
});

test("a snapshot restores every row and index", () => {
  const { store, fsm } = filled();
  const state = Buffer.concat([...fsm.snapshot()]);
  const restored = machine();
  restored.fsm.restore(state);
  expect(rows(restored.store)).toEqual(rows(store));
  for (const table of [kvs.index, tombstonesIndex, sessions.index]) {
    expect(restored.store.maxIndex(table)).toBe(store.maxIndex(table));
  }
});

test("after restoring a snapshot with a higher index, indexes continue from it", () => {
  const { store, fsm } = filled();
  fsm.apply(5000, kv("set", { Key: "late" }));
  const { fsm: young, store: itsStore } = machine();
  young.apply(3, kv("set", { Key: "gone" }));
  young.restore(Buffer.concat([...fsm.snapshot()]));
  young.apply(5, kv("set", { Key: "next" }));
  expect(store.maxIndex(kvs.index)).toBe(5000);
  expect(itsStore.maxIndex(kvs.index)).toBe(5001);
  young.apply(6000, kv("set", { Key: "caught up" }));
  expect(itsStore.maxIndex(kvs.index)).toBe(6000);
});

test("reaping removes only old tombstones", () => {
  const { store, fsm } = filled();
  fsm.apply(30, kv("delete", { Key: "held" }));
  const body = TombstoneRequest.make({ Op: "reap", ReapIndex: 29 });
  fsm.apply(31, encodeCommand(tombstoneCommand, body));
  expect([...tombstones.read(store).entries()]).toEqual([["held", 30]]);
});

test("a stored value does not keep a large message alive", () => {
  const { store, fsm } = machine();
  const large = new Uint8Array(1 << 20);
  const body = KVSRequest.make({
    Op: "set",
    DirEnt: DirEntry.make({ Key: "k" as ByteString, Value: large.subarray(5, 8) }),
  });
  fsm.apply(1, encodeCommand(kvsCommand, body), body);
  expect(kvs.get(store, "k")?.Value?.buffer.byteLength).toBe(3);
});
