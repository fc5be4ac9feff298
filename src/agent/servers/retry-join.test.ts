import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { JoinExhaustedError, retryJoin } from "./retry-join.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";

function setUp(outcomes: readonly (number | Error)[]) {
  const clock = new ManualClock();
  const requests: (readonly string[])[] = [];
  const join = (addresses: readonly string[]): Promise<number> => {
    const outcome = outcomes[Math.min(requests.length, outcomes.length - 1)] ?? 0;
    requests.push(addresses);
    return outcome instanceof Error ? Promise.reject(outcome) : Promise.resolve(outcome);
  };
  const find = (addresses: readonly string[]): Promise<readonly string[]> => Promise.resolve(addresses);
  return { parts: { clock, log: silentLog }, clock, requests, join, find };
}

test("retries until it has joined", async () => {
  const { parts, clock, requests, join, find } = setUp([new Error("refused"), new Error("refused"), 1]);
  const options = { addresses: ["a", "b"], intervalMs: 1_000, attemptsMax: undefined, join, find };
  const done = retryJoin(parts, options, new AbortController().signal);
  await clock.pass(2_500);
  await done;
  expect(requests).toEqual([
    ["a", "b"],
    ["a", "b"],
    ["a", "b"],
  ]);
});

test("gives up after the last attempt", async () => {
  const { parts, clock, requests, join, find } = setUp([new Error("refused")]);
  const options = { addresses: ["a"], intervalMs: 1_000, attemptsMax: 2, join, find };
  const done = retryJoin(parts, options, new AbortController().signal);
  const outcome = done.then(
    () => undefined,
    (error: unknown) => error,
  );
  await clock.pass(10_000);
  expect(await outcome).toBeInstanceOf(JoinExhaustedError);
  expect(requests).toHaveLength(3);
});

test("retries faster in the first interval, without giving up sooner", async () => {
  const { parts, clock, requests, join, find } = setUp([new Error("refused")]);
  const startMs = clock.monotonicMs();
  const triedMs: number[] = [];
  const recording = (addresses: readonly string[]): Promise<number> => {
    triedMs.push(clock.monotonicMs() - startMs);
    return join(addresses);
  };
  const options = { addresses: ["a"], intervalMs: 30_000, attemptsMax: 2, join: recording, find };
  const outcome = retryJoin(parts, options, new AbortController().signal).then(
    () => undefined,
    (error: unknown) => error,
  );
  await clock.pass(100_000);
  expect(await outcome).toBeInstanceOf(JoinExhaustedError);
  expect(requests).toHaveLength(7);
  expect(triedMs).toEqual([0, 1_000, 3_000, 7_000, 15_000, 30_000, 60_000]);
});

test("stops when aborted, and does nothing without addresses", async () => {
  const { parts, clock, requests, join, find } = setUp([new Error("refused")]);
  const aborter = new AbortController();
  const options = { intervalMs: 1_000, attemptsMax: undefined, join, find };
  await retryJoin(parts, { ...options, addresses: [] }, aborter.signal);
  const done = retryJoin(parts, { ...options, addresses: ["a"] }, aborter.signal);
  await clock.pass(1_500);
  aborter.abort();
  await done;
  expect(requests).toEqual([["a"], ["a"]]);
});

test("repeats cloud discovery for each attempt", async () => {
  const { parts, clock, requests, join } = setUp([new Error("refused"), 1]);
  const responses = [[], ["10.0.0.1"], ["10.0.0.2"]];
  const find = (): Promise<readonly string[]> => Promise.resolve(responses.shift() ?? []);
  const options = { addresses: ["provider=aws"], intervalMs: 1_000, attemptsMax: undefined, join, find };
  const done = retryJoin(parts, options, new AbortController().signal);
  await clock.pass(3_000);
  await done;
  expect(requests).toEqual([["10.0.0.1"], ["10.0.0.2"]]);
});
