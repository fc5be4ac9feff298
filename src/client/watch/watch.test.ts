import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { StatusError, TransportError } from "../http/errors.ts";
import type { ReadOptions, Reading } from "../http/http-client.ts";
import { watch, type WatchOptions } from "./watch.ts";

/** Runs a watch over scripted responses, then blocks. */
async function seen(
  responses: readonly (Reading<string> | Error)[],
  { passMs, ...options }: Partial<WatchOptions> & { readonly passMs: number },
): Promise<{ readonly events: readonly string[]; readonly requests: readonly (string | undefined)[] }> {
  const clock = new ManualClock();
  const over = new AbortController();
  const requests: (string | undefined)[] = [];
  const read = async ({ index }: ReadOptions): Promise<Reading<string>> => {
    const response = responses[requests.length];
    requests.push(index);
    if (response instanceof Error) throw response;
    return response ?? new Promise(() => undefined);
  };
  const events: string[] = [];
  const ended = (async () => {
    for await (const event of watch(read, { clock, signal: over.signal, ...options })) {
      if (event.kind === "failure") events.push(`${event.problem.kind} ${event.retryMs}`);
      else events.push(event.kind === "same" ? "same" : event.reading.value);
    }
  })();
  await clock.pass(passMs);
  over.abort();
  if (requests.length <= responses.length) await ended;
  return { events, requests };
}

const is = (value: string, index: string): Reading<string> => ({ value, index });

test("blocks on the last index", async () => {
  expect(await seen([is("a", "7"), is("a", "7"), is("b", "9")], { passMs: 0 })).toEqual({
    events: ["a", "same", "b"],
    requests: [undefined, "7", "7", "9"],
  });
});

test("reports another value at the same index, as after a restore", async () => {
  expect((await seen([is("a", "7"), is("b", "7")], { passMs: 0 })).events).toEqual(["a", "b"]);
});

test("resets when the index goes backwards, even beyond 53 bits", async () => {
  const responses = [is("a", "18446744073709551615"), is("b", "18446744073709551614"), is("c", "3")];
  const { requests } = await seen(responses, { passMs: 0 });
  expect(requests).toEqual([undefined, "18446744073709551615", undefined, "3"]);
});

test("polls endpoints without an index", async () => {
  expect(await seen([is("a", "0"), is("b", "0")], { passMs: 1_999, pollIntervalMs: 1_000 })).toEqual({
    events: ["a", "b"],
    requests: [undefined, undefined],
  });
});

test("retries transient errors with a non-blocking read", async () => {
  const responses = [
    is("a", "7"),
    new TransportError("refused"),
    new StatusError(500, "No cluster leader"),
    is("b", "8"),
  ];
  expect(await seen(responses, { passMs: 3_000 })).toEqual({
    events: ["a", "silent 1000", "leaderless 2000", "b"],
    requests: [undefined, "7", undefined, undefined, "8"],
  });
});

test("rejects on a permanent error", async () => {
  const { signal } = new AbortController();
  const events = watch(() => Promise.reject(new StatusError(403, "Permission denied")), {
    clock: new ManualClock(),
    signal,
  });
  expect(await rejection(events.next())).toThrow("Permission denied");
});
