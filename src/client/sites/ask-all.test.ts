import { expect, test } from "bun:test";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { StatusError } from "../http/errors.ts";
import { askAll, type SiteWork } from "./ask-all.ts";
import type { Site } from "./site.ts";
import { StandInSites } from "./testing/stand-in-sites.ts";

function sitesOf(...names: readonly string[]): readonly Site[] {
  const world = new StandInSites();
  for (const name of names) world.add(name);
  return world.sites();
}

const never = (): Promise<never> => new Promise(() => undefined);

test("each site has its own outcome, and the timeout ends work that ignores its signal", async () => {
  const clock = new ManualClock();
  const order: string[] = [];
  const signals: AbortSignal[] = [];
  const asking = askAll<number>(
    sitesOf("frozen", "partial", "broken", "fine"),
    async ({ name }, { signal, setPartial }) => {
      signals.push(signal);
      if (name === "partial") setPartial(1);
      if (name === "broken") throw new StatusError(502, `Bad\n\u001B[2Jgateway ${"x".repeat(1_000)}`);
      return name === "fine" ? 2 : never();
    },
    { clock, timeoutMs: 5_000, onOutcome: ({ site }) => void order.push(site.name) },
  );
  await settled();
  expect(order.toSorted()).toEqual(["broken", "fine"]);
  await clock.pass(5_000);
  expect(await asking).toMatchObject([
    { kind: "failed", reason: "timed out" },
    { kind: "answered", value: 1 },
    { kind: "failed", reason: expect.stringMatching(/^status 502: Bad \\x1b\[2Jgateway x{1,300}…$/u) },
    { kind: "answered", value: 2 },
  ]);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true, true]);
  expect(clock.timerCount).toBe(0);
});

test("progress restarts the timeout", async () => {
  const clock = new ManualClock();
  const asking = askAll<string>(
    sitesOf("slow"),
    (_, { renew }) =>
      new Promise((resolve) => {
        clock.after(900, renew);
        clock.after(1_800, () => resolve("done"));
      }),
    { clock, timeoutMs: 1_000 },
  );
  await clock.pass(2_000);
  expect(await asking).toMatchObject([{ value: "done" }]);
});

test("the time in which this process is busy does not count as a site's silence", async () => {
  const clock = new ManualClock();
  let stallMs = 60_000;
  const busy = {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    after: (delayMs: number, fn: () => void) => clock.after(Math.max(delayMs, stallMs), fn),
  };
  const work: SiteWork<string> = (_, { renew }) => {
    renew();
    stallMs = 0;
    return new Promise((resolve) => void clock.after(60_500, () => resolve("done")));
  };
  const asking = askAll(sitesOf("a"), work, { clock: busy, timeoutMs: 1_000 });
  await clock.pass(61_000);
  expect(await asking).toMatchObject([{ value: "done" }]);
});

test("the caller's signal and a bug reject, and leave no timer", async () => {
  const clock = new ManualClock();
  const stop = new AbortController();
  const asking = askAll(sitesOf("a", "b"), never, { clock, timeoutMs: 1_000, signal: stop.signal });
  stop.abort(new Error("stopped"));
  expect(await rejection(asking)).toThrow("stopped");
  const buggy = ({ name }: Site): Promise<never> =>
    name === "a" ? Promise.reject(new TypeError("bug")) : never();
  expect(await rejection(askAll(sitesOf("a", "b"), buggy, { clock, timeoutMs: 1_000 }))).toThrow("bug");
  expect(clock.timerCount).toBe(0);
});
