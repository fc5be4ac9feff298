import { expect, test } from "bun:test";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { CoordinationRequest } from "../../wire/locks/structs.ts";
import { kvDelete } from "../kv/kv.ts";
import { StateStore } from "../store/store.ts";
import { arriveAtBarrier, barrierProgress } from "./barrier.ts";
import { endContenders } from "./contenders.ts";
import { passageIndex, recordPassage } from "./passages.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";

const Key = "gate" as ByteString;
const arrival = (Session: string): CoordinationRequest =>
  CoordinationRequest.make({ Key, Session, Mode: "barrier", Limit: 2, Round: 1, WaitMs: 1000 });

test("a counted session passes although the key is deleted, but only once", () => {
  const store = new StateStore();
  arriveAtBarrier(store, 1, arrival("a"));
  arriveAtBarrier(store, 2, arrival("b"));
  kvDelete(store, 3, Key);
  expect(barrierProgress(store, arrival("a"))).toMatchObject({ Status: "done", StatusIndex: 2 });
  expect(barrierProgress(store, arrival("c")).Status).toBe("failed");
  expect(arriveAtBarrier(store, 4, arrival("a"))).toMatchObject({ Status: "waiting" });
  completeWork(endContenders(store, 5, { id: "a", delayMs: 0 }));
  expect(barrierProgress(store, arrival("a")).Status).toBe("failed");
});

test("the oldest passages are evicted", () => {
  const store = new StateStore();
  const long = { Key: "k".repeat(100_000) as ByteString, Session: "a" };
  for (let Round = 1; Round <= 50; Round += 1) recordPassage(store, Round, { ...long, Round });
  expect([1, 30, 50].map((Round) => passageIndex(store, { ...long, Round }))).toEqual([undefined, 30, 50]);
});
