import { expect, test } from "bun:test";
import { replaceState } from "../state/testing/replace-state.ts";
import { allowAll } from "../acl/authorizer.ts";
import type { ByteString } from "../lib/bytes/byte-string.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { skippedIndexesKey } from "../domain/well-known-names.ts";
import { setSystemMetadata } from "../state/cluster/system-metadata.ts";
import { kvGet, kvSet } from "../state/kv/kv.ts";
import { StateStore } from "../state/store/store.ts";
import { DirEntry } from "../wire/kv/structs.ts";
import { blockingRead, type Read } from "./blocking.ts";
import { InstantConsensus, testContext } from "./testing/kit.ts";
import { stateMachine } from "../fsm/state-machine.ts";
import { untimedSlicer } from "../lib/scheduling/scheduler.ts";

const key = "a" as ByteString;

test.each([
  { what: "at once", isPromised: false },
  { what: "later", isPromised: true },
])("a change right after a read that returns $what is not missed", async ({ isPromised }) => {
  const store = new StateStore();
  const server = testContext(store, new InstantConsensus(stateMachine(store)));
  const write = (index: number): void => {
    kvSet(store, index, DirEntry.make({ Key: key, Flags: BigInt(index) }));
    store.commit();
  };
  write(1);
  const read: Read<undefined> = (scope) => {
    const { index } = kvGet(scope, key);
    if (index === 1) queueMicrotask(() => write(2));
    const found = { index, value: undefined };
    return isPromised ? Promise.resolve(found) : found;
  };
  const caller = { authorizer: allowAll, signal: undefined, job: untimedSlicer(), scope: store };
  const options = { MinQueryIndex: 1, MaxQueryTime: 0, RequireConsistent: false, AllowStale: false };
  expect((await blockingRead({ server, caller }, options, read)).meta.Index).toBe(2);
});

test("a restore with equal indexes ends blocking queries, including those that arrive just after it", async () => {
  const store = new StateStore();
  const clock = new ManualClock();
  const server = { ...testContext(store, new InstantConsensus(stateMachine(store))), clock };
  const restore = (Flags: bigint): void =>
    replaceState(store, (fresh) => void kvSet(fresh, 5, DirEntry.make({ Key: key, Flags })));
  const seen: number[] = [];
  const wait = (): void => {
    const caller = { authorizer: allowAll, signal: undefined, job: untimedSlicer(), scope: store };
    const options = { MinQueryIndex: 5, MaxQueryTime: 0, RequireConsistent: false, AllowStale: false };
    const read: Read<number> = (scope) => ({
      index: kvGet(scope, key).index,
      value: store.changes.epoch,
    });
    void blockingRead({ server, caller }, options, read).then(({ value }) => seen.push(value));
  };
  restore(1n);
  wait();
  await clock.pass(10_000);
  expect(seen).toEqual([]);
  restore(2n);
  await clock.pass(0);
  expect(seen).toEqual([2]);
  wait();
  await clock.pass(2000);
  wait();
  await clock.pass(10_000);
  expect(seen).toEqual([2, 2]);
});

test("a query with an index beyond the log returns with the next change", async () => {
  const store = new StateStore();
  const server = testContext(store, new InstantConsensus(stateMachine(store)));
  const caller = { authorizer: allowAll, signal: undefined, job: untimedSlicer(), scope: store };
  const options = { MinQueryIndex: 300, MaxQueryTime: 0, RequireConsistent: false, AllowStale: false };
  const reading = blockingRead({ server, caller }, options, (scope) => ({ ...kvGet(scope, key), value: 0 }));
  kvSet(store, 2, DirEntry.make({ Key: key }));
  store.commit();
  expect((await reading).meta.Index).toBe(2);
});

test("a query with an index that a restore has discarded returns, however late it arrives", async () => {
  const store = new StateStore();
  const clock = new ManualClock();
  const server = { ...testContext(store, new InstantConsensus(stateMachine(store))), clock };
  kvSet(store, 9, DirEntry.make({ Key: key }));
  store.commit();
  replaceState(store, (fresh) => void kvSet(fresh, 5, DirEntry.make({ Key: key })));
  await clock.pass(60_000);
  const returned: number[] = [];
  const caller = { authorizer: allowAll, signal: undefined, job: untimedSlicer(), scope: store };
  for (const MinQueryIndex of [5, 9, 10]) {
    const options = { MinQueryIndex, MaxQueryTime: 0, RequireConsistent: false, AllowStale: false };
    const read: Read<number> = (scope) => ({ index: kvGet(scope, key).index, value: MinQueryIndex });
    void blockingRead({ server, caller }, options, read).then(({ value }) => returned.push(value));
  }
  await clock.pass(1000);
  expect(returned).toEqual([9]);
});

test("a query with an index that a rebuilt cluster has skipped returns at once", async () => {
  const store = new StateStore();
  const clock = new ManualClock();
  const server = { ...testContext(store, new InstantConsensus(stateMachine(store))), clock };
  kvSet(store, 5, DirEntry.make({ Key: key }));
  setSystemMetadata(store, 5, { Key: skippedIndexesKey, Value: "7,100,history" });
  store.commit();
  const returned: number[] = [];
  const caller = { authorizer: allowAll, signal: undefined, job: untimedSlicer(), scope: store };
  for (const MinQueryIndex of [5, 7, 8, 100, 101]) {
    const options = { MinQueryIndex, MaxQueryTime: 0, RequireConsistent: false, AllowStale: false };
    const read: Read<number> = (scope) => ({ index: kvGet(scope, key).index, value: MinQueryIndex });
    void blockingRead({ server, caller }, options, read).then(({ value }) => returned.push(value));
  }
  await clock.pass(100);
  expect(returned).toEqual([8, 100]);
});

test("a late query whose index any restore has lowered returns after a second, and no other does", async () => {
  const store = new StateStore();
  const clock = new ManualClock();
  const server = { ...testContext(store, new InstantConsensus(stateMachine(store))), clock };
  kvSet(store, 9, DirEntry.make({ Key: key }));
  store.commit();
  // The last snapshot ends beyond all these queries, and `isUndone` remembers only index 7.
  for (const lastIndex of [7, 6, 20]) {
    replaceState(store, (fresh) => {
      kvSet(fresh, 5, DirEntry.make({ Key: key }));
      kvSet(fresh, lastIndex, DirEntry.make({ Key: "other" as ByteString }));
    });
  }
  await clock.pass(60_000);

  const returned: number[] = [];
  const caller = { authorizer: allowAll, signal: undefined, job: untimedSlicer(), scope: store };
  const query = (MinQueryIndex: number): void => {
    const options = { MinQueryIndex, MaxQueryTime: 0, RequireConsistent: false, AllowStale: false };
    const read: Read<number> = (scope) => ({ index: kvGet(scope, key).index, value: MinQueryIndex });
    void blockingRead({ server, caller }, options, read).then(({ value }) => returned.push(value));
  };

  for (const index of [5, 6, 9, 10]) query(index);
  await clock.pass(999);
  expect(returned).toEqual([]);
  await clock.pass(1);
  expect(returned).toEqual([6, 9]);

  await clock.pass(server.settings.maxQueryTimeMs);
  query(8);
  await clock.pass(2_000);
  expect(returned).not.toContain(8);
});
