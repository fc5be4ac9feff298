import { expect, test, mock } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { SourceSearch } from "./source-search.ts";

test.each([
  { verdict: "server", isAborted: false, count: 1 },
  { verdict: "serverless", isAborted: false, count: 31 },
  { verdict: "unfamiliar", isAborted: false, count: 31 },
  { verdict: "foreign", isAborted: false, count: 100 },
  { verdict: "foreign", isAborted: true, count: 0 },
] as const)(
  "a search of 100 addresses previews only as many as it needs: %j",
  async ({ verdict, isAborted, count }) => {
    const clock = new ManualClock();
    const judge = mock(() => verdict);
    const search = new SourceSearch(
      {
        lan: { preview: async (address, report) => report({ address, alive: [] }) },
        clock,
        signal: isAborted ? AbortSignal.abort() : new AbortController().signal,
        judge,
        changed: () => undefined,
      },
      Promise.resolve(Array.from({ length: 100 }, (_, at) => `192.0.2.${at}`)),
    );
    await clock.pass(2_000);
    expect([search.isOver, judge.mock.calls.length]).toEqual([true, count]);
  },
);
