import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { sidecarState } from "../../mesh/envoy/testing/states.ts";
import type { Source } from "./dependencies.ts";
import { WatchedProxy } from "./watched-proxy.ts";

/** A proxy whose evaluation reads one source in each of its steps. An unknown second source is optional. */
function largeProxy({ steps = 10, stepMs = 10 } = {}) {
  const clock = new ManualClock();
  const world = {
    clock,
    value: "a",
    holds: 0,
    lacksPart: false,
    changed: (): void => undefined,
    atStep: (at: number): void => void at,
  };
  const source: Source<string> = {
    key: "value",
    hold: (changed) => {
      [world.changed, world.holds] = [changed, world.holds + 1];
      return {
        get reply() {
          return world.value;
        },
        error: undefined,
        [Symbol.dispose]: () => void (world.holds -= 1),
      };
    },
  };
  const unknown: Source<string> = {
    key: "unknown",
    hold: () => ({ reply: undefined, error: undefined, [Symbol.dispose]: () => undefined }),
  };

  const runs: { readonly startMs: number; readonly values: unknown[]; endMs: number }[] = [];
  const proxy = new WatchedProxy({
    clock,
    report: () => undefined,
    *evaluate(read) {
      const run = { startMs: clock.monotonicMs(), values: [] as unknown[], endMs: Infinity };
      runs.push(run);
      for (let at = 0; at < steps; at += 1) {
        run.values.push(read(source).value);
        clock.spend(stepMs);
        yield;
        world.atStep(at);
      }
      if (world.lacksPart) read(unknown);
      run.endMs = clock.monotonicMs();
      const state = sidecarState({ advertiseAddress: String(run.values[0]) });
      return { state, refusal: undefined, problem: undefined };
    },
  });
  const set = (value: string): void => {
    world.value = value;
    world.changed();
  };
  const shown = (): string | undefined =>
    proxy.state?.kind === "connect-proxy" ? proxy.state.advertiseAddress : undefined;
  return { world, clock, proxy, runs, set, shown };
}

test("a change during a pause leaves that evaluation consistent, and causes another", async () => {
  const { world, clock, runs, set, shown } = largeProxy();
  expect(shown()).toBeUndefined();
  world.atStep = (at) => void (runs.length === 1 && at === 5 && set("b"));
  await clock.pass(5_000);
  expect(runs.map(({ values }) => [...new Set(values)])).toEqual([["a"], ["b"]]);
  expect(shown()).toBe("b");
});

test.each([
  [10, 300],
  [100, 1_000],
])(
  "after steps of %i ms, changes are coalesced for %i ms, and a later one does not wait",
  async (stepMs, restMs) => {
    const { world, clock, runs, set } = largeProxy({ stepMs });
    world.atStep = (at) => void (runs.length === 1 && set(`v${at}`));
    await clock.pass(10_000);
    expect(runs).toHaveLength(2);
    expect((runs[1]?.startMs ?? 0) - (runs[0]?.endMs ?? 0)).toBeWithin(restMs, 1.2 * restMs);

    set("later");
    await clock.pass(20);
    expect(runs).toHaveLength(3);
  },
);

test("the wait for an unknown input also ends during a pause", async () => {
  const { world, clock, runs, set, shown } = largeProxy({ stepMs: 500 });
  await clock.pass(10_000);
  world.lacksPart = true;
  world.atStep = () => void (runs.length === 2 && set("c"));
  set("b");
  await clock.pass(60_000);
  expect([shown(), runs[2]?.values[0]]).toEqual(["c", "c"]);
  expect(runs.every(({ startMs }, at) => startMs >= (runs[at - 1]?.endMs ?? 0))).toBe(true);
});

test("disposal ends a paused evaluation, which then watches nothing", async () => {
  const { world, clock, proxy, runs } = largeProxy();
  proxy[Symbol.dispose]();
  await clock.pass(5_000);
  expect([runs[0]?.endMs, world.holds, proxy.state]).toEqual([Infinity, 0, undefined]);
});
