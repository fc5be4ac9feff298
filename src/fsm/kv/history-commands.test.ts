import { completeWork } from "../../lib/async/sliced-work.ts";
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { historyLimitsKey } from "../../state/kv/history-limits.ts";
import { kvDeletedKeys, kvVersions } from "../../state/kv/versions.ts";
import { StateStore } from "../../state/store/store.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import { ChangeStamp, DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { Fsm } from "../fsm.ts";
import { kvsCommand } from "./commands.ts";
import { kvHistoryCommand } from "./history-commands.ts";
import { encodeCommand } from "../propose.ts";
import { systemMetadataCommand } from "../system-commands.ts";
import { txnCommand } from "../txn/commands.ts";
import { kvs, kvHistoryLog } from "../../state/kv/tables.ts";
import { stateMachine } from "../state-machine.ts";
import { completeCommand } from "../../ports/consensus.ts";

const mebibyte = 1 << 20;
const keys = ["a/1", "a/2", "b"] as readonly string[] as readonly ByteString[];

function machine(): { readonly store: StateStore; readonly fsm: Fsm } {
  const store = new StateStore();
  return { store, fsm: stateMachine(store) };
}

const snapshotOf = (fsm: Fsm): Buffer => Buffer.concat([...fsm.snapshot()]);
const entryOf = (key: string, size = 0, fill = 0): DirEntry =>
  DirEntry.make({ Key: key as ByteString, Value: new Uint8Array(size).fill(fill) });

function write(Op: string, DirEnt: DirEntry, Time = 1): Uint8Array {
  return encodeCommand(kvsCommand, KVSRequest.make({ Op, DirEnt, Stamp: ChangeStamp.make({ Time }) }));
}

function limits(...Rules: readonly object[]): Uint8Array {
  const Value = JSON.stringify({ MaxTotalBytes: mebibyte, Rules });
  const Entry = SystemMetadataEntry.make({ Key: historyLimitsKey, Value });
  return encodeCommand(systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
}

const operation = fc.record({
  Verb: fc.constantFrom("set", "set", "set", "set", "delete", "delete-tree", "cas"),
  DirEnt: fc
    .tuple(fc.constantFrom(...keys), fc.constantFrom(1, 1, 90_000), fc.nat(3))
    .map(([key, size, fill]) => entryOf(key, size, fill)),
});

/** Builds a command from the leader's time, which may go backwards. */
const command = fc.oneof(
  {
    weight: 8,
    arbitrary: operation.map(
      ({ Verb, DirEnt }) =>
        (Time: number) =>
          write(Verb, DirEnt, Time),
    ),
  },
  {
    weight: 4,
    arbitrary: fc.array(operation, { minLength: 1, maxLength: 4 }).map((ops) => (Time: number) => {
      const Ops = ops.map((KV) => TxnOp.make({ KV: TxnKVOp.make(KV) }));
      return encodeCommand(txnCommand, TxnRequest.make({ Ops, Stamp: ChangeStamp.make({ Time }) }));
    }),
  },
  fc.tuple(fc.constantFrom("purge", "trim"), fc.constantFrom(...keys)).map(
    ([Op, Key]) =>
      (Time: number) =>
        encodeCommand(kvHistoryCommand, KeyHistoryCommand.make({ Op, Key, Time })),
  ),
  fc
    .record({
      MaxVersions: fc.nat(3),
      MaxAge: fc.constantFrom(0, 30e6),
      MaxBytes: fc.constantFrom(0, 200_000),
    })
    .map((rule) => () => limits({ Prefix: "a/", ...rule })),
);

test("every version has the value that the key had at its index, and a restored server stays identical", async () => {
  const log = fc.array(fc.tuple(command, fc.integer({ min: 1, max: 50 })), { minLength: 30, maxLength: 50 });
  const property = fc.property(log, fc.nat(29), (entries, restoreAt) => {
    const [first, second] = [machine(), machine()];
    const wrong: string[] = [];
    const states = new Map<string, Uint8Array | null | undefined>();
    for (const [at, [build, time]] of entries.entries()) {
      const bytes = build(time);
      first.fsm.apply(at + 1, bytes);
      if (at === restoreAt) second.fsm.restore(snapshotOf(first.fsm));
      if (at > restoreAt) second.fsm.apply(at + 1, bytes);
      for (const key of keys) {
        states.set(`${key} ${at + 1}`, kvs.get(first.store, key)?.Value);
        for (const { Version, Deleted, Value } of completeWork(kvVersions(first.store, key)).value) {
          // The same buffer, not a copy.
          if ((Deleted ? undefined : Value) !== states.get(`${key} ${Version}`)) {
            wrong.push(`${key} ${Version}`);
          }
        }
      }
    }
    expect(wrong).toEqual([]);
    expect(snapshotOf(second.fsm).equals(snapshotOf(first.fsm))).toBe(true);
  });
  await fc.assert(property, { numRuns: 8 });
});

test("a snapshot in progress is not affected by later writes and purges", () => {
  const { fsm } = machine();
  for (const fill of [1, 2]) fsm.apply(fill, write("set", entryOf("a", 1, fill)));
  const expected = snapshotOf(fsm);
  const pending = fsm.snapshot();
  fsm.apply(3, write("set", entryOf("a", 1, 3)));
  fsm.apply(4, encodeCommand(kvHistoryCommand, KeyHistoryCommand.make({ Op: "purge-tree" })));
  expect(Buffer.concat([...pending]).equals(expected)).toBe(true);
});

test("a key that changes constantly does not displace the history of others", () => {
  const { store, fsm } = machine();
  const log = [limits(), write("set", entryOf("b", 1, 1)), write("set", entryOf("b", 1, 2))];
  for (let at = 0; at < 100; at += 1) log.push(write("set", entryOf("hot", 20_000, at)));
  for (const [at, bytes] of log.entries()) fsm.apply(at + 1, bytes);
  expect(completeWork(kvVersions(store, "hot" as ByteString)).value).toHaveLength(11);
  expect(completeWork(kvVersions(store, "b" as ByteString)).value).toHaveLength(2);
  expect(kvHistoryLog.read(store).bytes).toBeLessThan(mebibyte / 2);
});

test("a recursive delete stays within the total, and keeps its last keys", () => {
  const { store, fsm } = machine();
  fsm.apply(1, limits());
  for (let at = 1000; at < 1400; at += 1) fsm.apply(at, write("set", entryOf(`k/${at}`, 10_000)));
  completeCommand(fsm.apply(2000, write("delete-tree", entryOf("k/"))));
  const { bytes } = kvHistoryLog.read(store);
  expect([bytes > mebibyte * 0.45, bytes <= mebibyte]).toEqual([true, true]);
  expect(
    completeWork(
      kvDeletedKeys(store, {
        prefix: "k/" as ByteString,
        after: "",
        limit: Infinity,
        isVisible: () => true,
      }),
    ).value.keys.at(-1),
  ).toMatchObject({
    Key: "k/1399",
    LastVersion: 1399,
  });
});
