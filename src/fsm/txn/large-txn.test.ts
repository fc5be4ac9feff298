import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { completeCommand, PausedCommand } from "../../ports/consensus.ts";
import { kvs } from "../../state/kv/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { runBranch, txnRead } from "../../state/txn/txn.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { TxnKVOp, TxnOp, TxnRequest, type TxnResponse } from "../../wire/txn/structs.ts";
import { encodeCommand } from "../propose.ts";
import { stateMachine } from "../state-machine.ts";
import { txnCommand } from "./commands.ts";

const op = (Verb: string, key: string, size = 0): TxnOp =>
  TxnOp.make({
    KV: TxnKVOp.make({
      Verb,
      DirEnt: DirEntry.make({ Key: utf8ByteString(key), Value: new Uint8Array(size) }),
    }),
  });
const nodeOp = (Verb: string): TxnOp =>
  TxnOp.make({ Node: { Verb, Node: Node.make({ Node: "n", Address: "a" }) } });
const sets = (count: number, size: number): TxnOp[] =>
  Array.from({ length: count }, (_, at) => op("set", `tree/${at}`, size));
const commandOf = (Ops: readonly TxnOp[]): Uint8Array => encodeCommand(txnCommand, TxnRequest.make({ Ops }));

function turnsOf(first: unknown): number {
  let turns = 1;
  for (let outcome = first; outcome instanceof PausedCommand; outcome = outcome.resume()) turns += 1;
  return turns;
}

test("a follower decodes a large command in turns, and reaches the leader's state", () => {
  const command = commandOf(sets(3_200, 100));
  const [leader, follower] = [stateMachine(new StateStore()), stateMachine(new StateStore())];
  const leaderTurns = turnsOf(leader.apply(1, command, leader.decode(command)));
  expect(turnsOf(follower.apply(1, command))).toBeGreaterThanOrEqual(leaderTurns + 100);
  expect(joinBytes([...follower.snapshot()])).toEqual(joinBytes([...leader.snapshot()]));
});

const gets = (count: number): TxnOp[] => Array.from({ length: count }, () => op("get", "a"));

test.each([
  ["seven reads and a write", false, [...gets(7), op("set", "a")]],
  ["eight reads and a write", true, [...gets(8), op("set", "a")]],
  ["two writes", true, [op("set", "a"), op("delete", "b")]],
  ["the deletion of a tree", true, [op("delete-tree", "a")]],
  ["the read of a tree", true, [op("get-tree", "a"), op("set", "a")]],
  ["the deletion of a node", true, [nodeOp("delete")]],
])("a transaction with %s may pause: %p", (_, expected, Ops) => {
  expect(txnCommand.isLong?.(new StateStore(), TxnRequest.make({ Ops }))).toBe(expected);
});

test("a transaction that cannot pause is still rolled back", () => {
  const fsm = stateMachine(new StateStore());
  completeCommand(fsm.apply(1, commandOf([op("set", "a", 1)])));
  const stored = () => (fsm.apply(3, commandOf([op("get", "a")])) as TxnResponse).Results;
  const before = stored();
  for (const verb of ["set", "delete"]) {
    const response = fsm.apply(2, commandOf([op(verb, "a", 2), op("get", "missing")])) as TxnResponse;
    expect(response.Errors).toMatchObject([{ OpIndex: 1 }]);
    expect(stored()).toEqual(before);
  }
  expect(before).toHaveLength(1);
});

test("a large command that is cut short changes nothing", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  const cut = commandOf(sets(3_200, 100)).subarray(0, 300_000);
  expect(() => completeCommand(fsm.apply(1, cut))).toThrow(DecodeError);
  completeCommand(fsm.apply(2, commandOf(sets(1, 1))));
  expect(kvs.scan(store).size).toBe(1);
});

test("a few large values take several turns", () => {
  expect(turnsOf(stateMachine(new StateStore()).apply(1, commandOf(sets(20, 500_000))))).toBeGreaterThan(4);
});

test("a read-only transaction sees one state, although writes come between its steps", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  completeCommand(fsm.apply(1, commandOf([...sets(1_000, 1), nodeOp("set")])));
  const Ops = [
    op("check-exists", "tree/1"),
    op("get-tree", "tree/"),
    op("get-tree", "tree/1"),
    op("get", "tree/2"),
    nodeOp("get"),
  ];
  const read = () =>
    runBranch(store, { Ops, Branches: { Then: 1, Else: Ops.length } }, (ops) => txnRead(store, ops));
  const expected = completeWork(read());
  expect(expected.Results).toHaveLength(1_000 + 111 + 2);
  expect([...read()].length).toBeGreaterThan(Ops.length + 7);
  const reading = read();
  reading.next();
  completeCommand(fsm.apply(2, commandOf([op("delete-tree", "tree/"), nodeOp("delete")])));
  expect(completeWork(reading)).toEqual(expected);
});

test("a tree is listed in turns beside writes, and shows only the earlier ones", () => {
  const fsm = stateMachine(new StateStore());
  completeCommand(fsm.apply(1, commandOf(sets(1_000, 1))));
  const command = commandOf([op("set", "tree/new"), op("get-tree", "tree/"), op("delete", "tree/5")]);
  const { Results } = completeCommand(fsm.pauseEvery(1).apply(2, command)) as TxnResponse;
  expect(Results).toHaveLength(1 + 1_001);
  expect(turnsOf(fsm.apply(3, command))).toBeGreaterThan(10);
});
