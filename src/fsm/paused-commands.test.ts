import { expect, test } from "bun:test";
import { testSeeds } from "../../test/support/seed.ts";
import { completeCommand, PausedCommand } from "../ports/consensus.ts";
import { anyChangeTopic, WatchSet } from "../state/store/watch.ts";
import { DirEntry, KVSRequest } from "../wire/kv/structs.ts";
import { RegisterRequest } from "../wire/structs/catalog.ts";
import { SessionRequest, Session } from "../wire/sessions/structs.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../wire/txn/structs.ts";
import { kvsCommand } from "./kv/commands.ts";
import { stateMachine } from "./state-machine.ts";
import { randomCommand } from "./testing/random-commands.ts";
import { StateStore } from "../state/store/store.ts";
import { encodeCommand } from "./propose.ts";
import { kvs } from "../state/kv/tables.ts";
import { registerCommand } from "./catalog/catalog-commands.ts";
import { seededRng } from "../lib/rng.ts";
import { sessionCommand } from "./sessions/commands.ts";
import { sessions } from "../state/sessions/table.ts";
import { txnCommand } from "./txn/commands.ts";
import { utf8ByteString } from "../lib/bytes/byte-string.ts";

/** Returns all that a reader can see: the rows, the last indexes and the end of the change log. */
function readerView(store: StateStore): string {
  const bytes = Buffer.concat([...stateMachine(StateStore.copyOf(store)).snapshot()]);
  return `${store.changes.lastIndex} ${store.changes.erasures} ${bytes.toString("latin1")}`;
}

function onChange(store: StateStore, add: (set: WatchSet) => void): { hasFired: boolean } {
  const [set, state] = [new WatchSet(), { hasFired: false }];
  add(set);
  store.watches.watch(set, () => (state.hasFired = true));
  return state;
}

test("random commands that pause at every yield show readers nothing, and end in the same state", () => {
  let pauses = 0;
  for (const seed of testSeeds(2)) {
    const rng = seededRng(seed);
    const [plainStore, store] = [new StateStore(), new StateStore()];
    const [plain, pausing] = [
      stateMachine(plainStore).pauseEvery(Infinity),
      stateMachine(store).pauseEvery(1),
    ];
    for (let index = 1; index <= 400; index += 1) {
      const command = randomCommand(rng, store, index);
      const before = readerView(store);
      const watch = onChange(store, (set) => set.topic(anyChangeTopic));
      let outcome = pausing.apply(index, command);
      for (; outcome instanceof PausedCommand; outcome = outcome.resume()) {
        pauses += 1;
        expect([readerView(store) === before, watch.hasFired], `seed ${seed}, index ${index}`).toEqual([
          true,
          false,
        ]);
      }
      expect(outcome).toEqual(plain.apply(index, command));
    }
    expect(readerView(store)).toBe(readerView(plainStore));
  }
  expect(pauses).toBeGreaterThan(200);
});

const kvOp = (Verb: string, key: string, Session = ""): TxnOp =>
  TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt: DirEntry.make({ Key: utf8ByteString(key), Session }) }) });
const txnOf = (Ops: readonly TxnOp[]): Uint8Array => encodeCommand(txnCommand, TxnRequest.make({ Ops }));
const deleteTree = encodeCommand(
  kvsCommand,
  KVSRequest.make({ Op: "delete-tree", DirEnt: DirEntry.make({ Key: utf8ByteString("tree/") }) }),
);

function withTree(count: number) {
  const store = new StateStore();
  const fsm = stateMachine(store);
  completeCommand(fsm.apply(1, txnOf(Array.from({ length: count }, (_, at) => kvOp("set", `tree/${at}`)))));
  return { store, fsm };
}

test.each([200, 3000, 17_000])("the deletion of %d keys wakes their readers only, at the commit", (count) => {
  const { store, fsm } = withTree(count);
  const paused = fsm.apply(2, deleteTree);
  expect(kvs.scan(store).size).toBe(count);
  const woken = [
    onChange(store, (set) => set.kvKey("tree/7")),
    ...["", "t", "tree/", "tree/19"].map((prefix) => onChange(store, (set) => set.kvPrefix(prefix))),
  ];
  const idle = [
    onChange(store, (set) => set.kvKey("tree/")),
    onChange(store, (set) => set.topic(sessions.topic)),
    ...["a", "tree/x", "u"].map((prefix) => onChange(store, (set) => set.kvPrefix(prefix))),
  ];
  const cached = (): number => store.cached("size", null, (scope) => kvs.scan(scope, "tree/").size);
  expect(cached()).toBe(count);
  expect(completeCommand(paused)).toBe(2);
  expect(cached()).toBe(0);
  expect(woken.map(({ hasFired }) => hasFired)).not.toContain(false);
  expect(idle.map(({ hasFired }) => hasFired)).not.toContain(true);
  // The change log holds 16,384 rows.
  expect(store.changes.since(1)?.[0]?.changes.length).toBe(count < 16_384 ? count : undefined);
});

test("a large write wakes the readers of keys that it writes out of order", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  const woken = [onChange(store, (set) => set.kvKey("m/7")), onChange(store, (set) => set.kvPrefix("m/29"))];
  const idle = [onChange(store, (set) => set.kvKey("m/")), onChange(store, (set) => set.kvPrefix("n"))];
  const keys = ["z", ...Array.from({ length: 3000 }, (_, at) => `m/${at}`)];
  completeCommand(fsm.apply(1, txnOf(keys.map((key) => kvOp("set", key)))));
  expect([...woken, ...idle].map(({ hasFired }) => hasFired)).toEqual([true, true, false, false]);
});

test("a paused command admits no snapshot and no other command, and a restore ends it", () => {
  const { store, fsm } = withTree(500);
  const snapshot = Buffer.concat([...fsm.snapshot()]);
  const paused = fsm.apply(2, txnOf([kvOp("delete-tree", "tree/")])) as PausedCommand;
  expect(() => fsm.snapshot()).toThrow("a snapshot waits");
  expect(() => fsm.apply(3, deleteTree)).toThrow("a paused command ends");
  fsm.restore(snapshot);
  expect(() => paused.resume()).toThrow("a restore ends");
  // The savepoint of the abandoned transaction must not catch this rollback.
  completeCommand(fsm.apply(3, txnOf([kvOp("set", "kept")])));
  completeCommand(fsm.apply(4, txnOf([kvOp("set", "undone"), kvOp("get", "missing")])));
  expect([kvs.scan(store).size, kvs.has(store, "kept")]).toEqual([501, true]);
});

test("a transaction that is rolled back starts no lock delay", () => {
  const delayed: string[] = [];
  const fsm = stateMachine(new StateStore({ start: (key) => delayed.push(key) }));
  const session = Session.make({ ID: "s", Node: "n", LockDelay: 1e9 });
  const end = TxnOp.make({ Session: { Verb: "delete", Session: session } });
  fsm.apply(1, encodeCommand(registerCommand, { ...RegisterRequest.make({ Node: "n" }), PeerName: "" }));
  fsm.apply(2, encodeCommand(sessionCommand, SessionRequest.make({ Op: "create", Session: session })));
  fsm.apply(3, txnOf([kvOp("lock", "k", "s")]));
  fsm.apply(4, txnOf([end, kvOp("get", "missing")]));
  expect(delayed).toEqual([]);
  fsm.apply(5, txnOf([end]));
  expect(delayed).toEqual(["k"]);
});
