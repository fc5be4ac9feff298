/** Tests that time-sliced KV listings are correct. */
import { expect, test } from "bun:test";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { monotonicMs, type Clock } from "../../lib/clock.ts";
import { kvSet } from "../../state/kv/kv.ts";
import { StateStore } from "../../state/store/store.ts";
import { kvsList, kvsListKeys } from "../../wire/rpc/methods.ts";
import { DirEntry, KeyListRequest, KeyRequest } from "../../wire/kv/structs.ts";
import { kvEndpoints } from "./kv.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { Scheduler } from "../../lib/scheduling/scheduler.ts";

const keyCount = 9_000;

/** Every reading advances past a time slice. Timers fire only when the test runs them. */
class SlowClock implements Clock {
  readonly slicer: Scheduler = new Scheduler(this);
  readonly timers: (() => void)[] = [];
  #nowMs = 0;
  monotonicMs = (): ReturnType<Clock["monotonicMs"]> => monotonicMs((this.#nowMs += 1_000));
  wallMs = testContext(new StateStore(), new InstantConsensus(stateMachine(new StateStore()))).clock.wallMs;
  after(_delayMs: number, fn: () => void): Disposable {
    this.timers.push(fn);
    return { [Symbol.dispose]: () => undefined };
  }
  async finish<T>(promise: Promise<T>): Promise<T> {
    let isDone = false;
    void promise.then(() => (isDone = true));
    while (!isDone) {
      for (const fire of this.timers.splice(0)) fire();
      await new Promise((resolve) => setImmediate(resolve));
    }
    return promise;
  }
}

const set = (store: StateStore, index: number, key: string): void => {
  kvSet(store, index, DirEntry.make({ Key: key as ByteString }));
  store.commit();
};

function serverOf(): { server: Server; store: StateStore; clock: SlowClock; keys: string[] } {
  const store = new StateStore();
  const clock = new SlowClock();
  const consensus = new InstantConsensus(stateMachine(store));
  const keys = Array.from({ length: keyCount }, (_, at) => {
    const folder = at % 3 === 0 ? `f${at % 400}` : "large";
    return at % 1_000 === 7 ? `plain${at}` : `${folder}/${at % 5}/${at}`;
  });
  keys.forEach((key, at) => set(store, at + 1, key));
  const server = new Server({ ...testContext(store, consensus), clock }, kvEndpoints);
  return { server, store, clock, keys: keys.toSorted() };
}

test.each(["", "large/"])("folders under '%s' cover all keys", async (prefix) => {
  const { server, clock, keys } = serverOf();
  const cut = (key: string): string => /^[^/]*\/?/.exec(key.slice(prefix.length))![0];
  const wanted = new Set(keys.filter((key) => key.startsWith(prefix)).map((key) => prefix + cut(key)));
  const request = KeyListRequest.make({ Prefix: prefix as ByteString, Seperator: "/" as ByteString });
  expect((await clock.finish(server.call(kvsListKeys, request))).Keys).toEqual([...wanted] as never);
});

test("a listing is a point-in-time view, and its index does not cover concurrent writes", async () => {
  const { server, store, clock, keys } = serverOf();
  const args = KeyRequest.make({});
  const listing = server.call(kvsList, args);
  await new Promise((resolve) => setImmediate(resolve));
  set(store, keyCount + 1, "zz-late");
  const { Entries: entries, Index: index } = await clock.finish(listing);
  expect(entries?.map(({ Key: key }) => key)).toEqual(keys as never);
  expect(index).toBe(keyCount);
  const next = await clock.finish(server.call(kvsList, { ...args, MinQueryIndex: index }));
  expect(next).toMatchObject({ Index: keyCount + 1 });
  expect(next.Entries).toHaveLength(keyCount + 1);
});
