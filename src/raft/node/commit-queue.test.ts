import { expect, test } from "bun:test";
import { logIndex, term } from "../../domain/log-index.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import type { LogWrite } from "../core/effects.ts";
import { entryType } from "../core/entry.ts";
import { CommitQueue } from "./commit-queue.ts";
import { MemoryLogStore } from "./memory-log-store.ts";

const mebibyte = new Uint8Array(1024 * 1024);

function append(token: number, first: number, last: number): LogWrite {
  const entries = Array.from({ length: last - first + 1 }, (_, at) => ({
    index: logIndex(first + at),
    term: term(1),
    type: entryType.command,
    data: mebibyte,
  }));
  return { token, hardState: undefined, restartAfter: undefined, truncateFrom: undefined, entries };
}

/** Returns the last index after each commit, and the tokens as they are reported. */
async function trace(writes: readonly LogWrite[], compactThrough = 0): Promise<string> {
  const store = new MemoryLogStore();
  const seen: string[] = [];
  const commit = store.commit.bind(store);
  store.commit = async (given) => {
    await commit(given);
    seen.push(String(store.lastIndex));
  };
  const ignore = (): void => undefined;
  const queue = new CommitQueue(
    { store, clock: new ManualClock(), mayBlock: () => false },
    {
      written: (token) => seen.push(`#${token}`),
      full: ignore,
      hangs: ignore,
      failed: (error) => seen.push(String(error)),
    },
  );
  for (const write of writes) queue.push(write);
  queue.start();
  await settled();
  queue.compact(logIndex(compactThrough));
  queue.start();
  await settled();
  await queue.stop();
  return seen.join(" ");
}

test("a long append is committed in parts, and is written only with its last", async () => {
  expect(await trace([append(1, 1, 1), append(2, 2, 11), append(3, 12, 12)])).toBe("5 #1 9 12 #3");
});

test("a long write that also changes the term stays atomic", async () => {
  const hardState = { term: term(1), votedFor: undefined };
  expect(await trace([{ ...append(1, 1, 10), hardState }])).toBe("10 #1");
});

test("a compaction of any length is one commit", async () => {
  const hardState = { term: term(1), votedFor: undefined };
  expect(await trace([{ ...append(1, 1, 10_000), hardState }], 9_000)).toBe("10000 #1 10000");
});
