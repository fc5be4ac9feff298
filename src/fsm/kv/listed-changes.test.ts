import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { listingRule } from "../../domain/kv-history-defaults.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { completeCommand } from "../../ports/consensus.ts";
import { HistoryLimits, historyLimitsKey } from "../../state/kv/history-limits.ts";
import { applyHistoryLimits } from "../../state/kv/history.ts";
import { kvHistoryLog, kvs } from "../../state/kv/tables.ts";
import { kvDeletedKeys, kvVersions } from "../../state/kv/versions.ts";
import { StateStore } from "../../state/store/store.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { Namespace, NamespaceCommand } from "../../wire/namespaces/structs.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { namespaceCommand } from "../namespaces/namespace-command.ts";
import { encodeCommand } from "../propose.ts";
import { stateMachine } from "../state-machine.ts";
import { systemMetadataCommand } from "../system-commands.ts";
import { catalogTxn, catalogTxnCommand } from "../txn/commands.ts";
import { kvsCommand } from "./commands.ts";
import { kvHistoryCommand } from "./history-commands.ts";

const mebibyte = 1 << 20;
const listing = { Prefix: "", MaxVersions: 0, ListsChanges: true };

class Replica {
  readonly store = new StateStore();
  readonly fsm = stateMachine(this.store);
  index = 0;

  get history() {
    return kvHistoryLog.read(this.store);
  }

  apply(bytes: Uint8Array): void {
    this.index += 1;
    completeCommand(this.fsm.apply(this.index, bytes));
  }

  write(Op: string, key: string, { size = 1, Time = 1, Lists = true } = {}): void {
    const DirEnt = DirEntry.make({ Key: key as ByteString, Value: new Uint8Array(size).fill(this.index) });
    const Stamp = { Time, AccessorID: "", Cause: "", ...(Lists && { Lists }) };
    this.apply(encodeCommand(kvsCommand, KVSRequest.make({ Op, DirEnt, Stamp })));
  }

  limit(Rules: readonly object[], MaxTotalBytes = mebibyte): void {
    const Value = JSON.stringify({ MaxTotalBytes, Rules });
    const Entry = SystemMetadataEntry.make({ Key: historyLimitsKey, Value });
    this.apply(encodeCommand(systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry })));
  }

  command(fields: object): void {
    this.apply(encodeCommand(kvHistoryCommand, KeyHistoryCommand.make(fields)));
  }

  snapshot(): Buffer {
    return Buffer.concat([...this.fsm.snapshot()]);
  }

  restarted(): Replica {
    const copy = new Replica();
    copy.fsm.restore(this.snapshot());
    copy.index = this.index;
    return copy;
  }

  versions(key: string) {
    return completeWork(kvVersions(this.store, key as ByteString)).value;
  }

  /** Returns the distinct gaps of the deletions under a prefix, with the number of keys. */
  deleted(prefix: string) {
    const query = { prefix: prefix as ByteString, after: "", limit: 1e4, all: true, isVisible: () => true };
    const { keys } = completeWork(kvDeletedKeys(this.store, query)).value;
    return { listed: keys.length, Missing: keys[0]?.Missing, MayBeIncomplete: keys[0]?.MayBeIncomplete };
  }
}

/** Long names fill the budgets of the listed changes. */
const padding = "x".repeat(20_000);
const keys = ["a/1", "a/2", `a/${padding}`, `b/${padding}`, "b/1", "q/00000000000000000007", "c"];
const key = fc.constantFrom(...keys);
const rule = (Prefix: string) =>
  fc.record({
    Prefix: fc.constant(Prefix),
    MaxVersions: fc.constantFrom(0, 0, 2, 30),
    ListsChanges: fc.constantFrom(true, true, false),
    MaxAge: fc.constantFrom(0, 0, 30e6),
    MaxBytes: fc.constantFrom(0, 0, 200_000),
  });

/** Applies one step. Without `lists`, the rules are as an earlier release reads them. */
type Step = (replica: Replica, Time: number, lists: boolean) => void;

const step = fc.oneof(
  {
    weight: 40,
    arbitrary: fc
      .tuple(fc.constantFrom("set", "set", "set", "delete"), key, fc.constantFrom(1, 90_000), fc.nat(60))
      .map(([Op, name, size, flag]): Step => (replica, Time) => {
        replica.write(Op, name, { size, Time, Lists: flag > 0 });
      }),
  },
  fc
    .tuple(fc.constantFrom("purge", "trim"), key, fc.boolean())
    .map(([Op, Key, SkipsCompaction]): Step => (replica, Time) => {
      replica.command({ Op, Key, Time, SkipsCompaction });
    }),
  fc
    .tuple(rule(""), rule("a/"), fc.constantFrom(mebibyte / 4, mebibyte))
    .map(([all, some, total]): Step => (replica, _, lists) => {
      const rules = [all, some].map((one) => ({ ...one, ListsChanges: lists && one.ListsChanges }));
      replica.limit(rules, total);
    }),
);

test("listed changes have no wrong value, survive a snapshot, and do not affect what an earlier release keeps", async () => {
  const steps = fc.array(fc.tuple(step, fc.integer({ min: 1, max: 50 })), { minLength: 150, maxLength: 200 });
  const keptBy = ({ history }: Replica) => ({
    changes: history.toArray().flatMap(({ IsListed, Index }) => (IsListed ? [] : Index)),
    compactAtBytes: history.compactAtBytes,
  });

  const property = fc.property(steps, fc.nat(149), (log, restartAt) => {
    const [current, earlier] = [new Replica(), new Replica()];
    let restarted: Replica | undefined;
    const states = new Map<string, Uint8Array | null | undefined>();
    for (const [at, [run, time]] of log.entries()) {
      run(current, time, true);
      run(earlier, time, false);
      if (restarted !== undefined) run(restarted, time, true);
      if (at === restartAt) restarted = current.restarted();

      expect(keptBy(current)).toEqual(keptBy(earlier));
      expect(current.history.listedBytes).toBeLessThanOrEqual(current.history.limits.totalBytes);
      for (const [position, name] of keys.entries()) {
        states.set(`${position} ${current.index}`, kvs.get(current.store, name)?.Value);
        const isRight = current.versions(name).every(({ Version, Deleted, Value, ValueOmitted }) => {
          const actual = states.get(`${position} ${Version}`);
          return ValueOmitted
            ? Value === null && actual !== undefined
            : actual === (Deleted ? undefined : Value);
        });
        expect(isRight).toBe(true);
      }
    }
    expect(restarted?.snapshot().equals(current.snapshot())).toBe(true);
  });
  await fc.assert(property, { numRuns: 8 });
});

test("a key that changes constantly keeps ten listed changes, and the list stays small", () => {
  const replica = new Replica();
  replica.limit([listing]);
  replica.write("set", "other");
  for (let count = 0; count < 3000; count += 1) replica.write("set", "hot");
  expect([replica.versions("hot").length, replica.versions("other")[0]?.Time]).toEqual([11, 1]);
  expect(replica.history.length).toBeLessThan(1000);
});

test("listed changes displace no kept value, and queue items no other listed change", () => {
  const replica = new Replica();
  replica.limit([listing, { Prefix: "kept/", MaxVersions: 10 }]);
  for (const name of ["kept/a", "kept/a", "plain", "plain"]) replica.write("set", name);
  for (let at = 0; at < 4000; at += 1) replica.write("set", `q/${String(at).padStart(20, "0")}`);
  expect(replica.versions("plain")).toHaveLength(2);
  for (let at = 0; at < 4000; at += 1) replica.write("set", `many/${at}`);
  expect([replica.versions("plain").length, replica.versions("kept/a").length]).toEqual([1, 2]);
  expect(replica.history.listedBytes).toBeLessThanOrEqual(mebibyte);
});

test("a write of a leader that lists nothing drops the listed changes, and leaves the kept values", () => {
  const replica = new Replica();
  replica.limit([listing, { Prefix: "kept/", MaxVersions: 10 }]);
  for (const name of ["kept/a", "kept/a", "plain", "plain"]) replica.write("set", name);
  replica.write("set", "plain", { Lists: false });
  expect(replica.history.toArray().map(({ Key }): string => Key)).toEqual(["kept/a", "kept/a"]);
  expect(replica.history.toArray().some(({ Stamp }) => "Lists" in Stamp)).toBe(false);
});

test("the leader's catalog transaction has no stamp, and drops no listed change", () => {
  const replica = new Replica();
  replica.limit([listing]);
  replica.write("set", "plain");
  replica.apply(encodeCommand(catalogTxnCommand, catalogTxn([])));
  expect(replica.history.length).toBe(1);
});

test("an erasure leaves the values of a rule that keeps them", () => {
  const replica = new Replica();
  for (const name of ["kept/a", "kept/a"]) replica.write("set", name);
  const Value = JSON.stringify({ MaxTotalBytes: mebibyte, Rules: [{ Prefix: "", MaxVersions: 5 }] });
  const Entry = SystemMetadataEntry.make({ Key: historyLimitsKey, Value });
  const request = SystemMetadataRequest.make({
    Op: "upsert",
    Entry,
    ErasesRule: { Prefix: "" as ByteString },
  });
  replica.apply(encodeCommand(systemMetadataCommand, request));
  expect(replica.versions("kept/a").map(({ ValueOmitted }) => ValueOmitted)).toEqual([false, false]);
});

function deleting(count: number, rules: readonly object[]): Replica {
  const replica = new Replica();
  replica.limit(rules);
  for (let at = 0; at < count; at += 1) replica.write("set", `k/${at}`, { size: 10_000 });
  replica.write("delete-tree", "k/");
  return replica;
}

const keeping = { Prefix: "k/", MaxVersions: 10 };

test.each([
  ["the total", 200, [listing, keeping]],
  ["the bytes of its rule", 20, [listing, { ...keeping, MaxBytes: 100_000 }]],
  ["a rule that is off", 20, [listing, keeping, { Prefix: "k/1", MaxVersions: 0 }]],
])("a deletion that is cut by %s counts its missing keys, or warns after a restart", (_, count, rules) => {
  const replica = deleting(count, rules);
  const { listed } = replica.deleted("k/");
  expect(listed).toBeWithin(1, count);
  expect(replica.deleted("k/")).toEqual({ listed, Missing: count - listed, MayBeIncomplete: false });
  expect(replica.restarted().deleted("k/")).toEqual({ listed, Missing: 0, MayBeIncomplete: true });
});

test.each([
  ["kept", [listing, keeping]],
  ["listed", [listing]],
  ["kept within the bytes of its rule", [listing, { ...keeping, MaxBytes: 500_000 }]],
])("a whole deletion that is %s has no gap, also after a restart", (_, rules) => {
  const replica = deleting(20, rules);
  const whole = { listed: 20, Missing: 0, MayBeIncomplete: false };
  expect([replica.deleted("k/"), replica.restarted().deleted("k/")]).toEqual([whole, whole]);
});

test("a deletion that has expired under another rule of its prefix may be incomplete after a restart", () => {
  const replica = deleting(20, [listing, keeping, { ...keeping, Prefix: "k/1", MaxAge: 1e6 }]);
  replica.command({ Op: "trim", Time: 100 });
  expect(replica.restarted().deleted("k/")).toEqual({ listed: 9, Missing: 0, MayBeIncomplete: true });
});

test("a change of the rules scans the streams' change log once, however many namespaces there are", () => {
  const steps = (namespaceCount: number, writeCount: number): number => {
    const replica = new Replica();
    for (let at = 0; at < namespaceCount; at += 1) {
      const request = NamespaceCommand.make({ Op: "upsert", Namespace: Namespace.make({ Name: `n${at}` }) });
      replica.apply(encodeCommand(namespaceCommand, request));
    }
    for (let at = 0; at < writeCount; at += 1) replica.write("set", `k${at}`);
    const limits = new HistoryLimits({ MaxTotalBytes: mebibyte, Rules: [listingRule] });
    return [...applyHistoryLimits(replica.store, replica.index + 1, limits)].length;
  };

  expect(steps(20, 200) - steps(20, 0)).toBe(steps(0, 200) - steps(0, 0));
});
