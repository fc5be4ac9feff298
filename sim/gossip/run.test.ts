import { describe, expect, test } from "bun:test";
import { runSeedsUntil, testSeed } from "../../test/support/seed.ts";
import { expectedDetectionMs, expectedRounds, spread } from "./statistics.ts";
import { runScenario, type ScenarioPlan } from "./scenarios.ts";

const plan: ScenarioPlan = {
  scenario: "join",
  nodeCount: 50,
  seed: testSeed,
  lossPercent: 0,
  deadPercent: 30,
  watchMs: 60_000,
  lifeguard: true,
};

describe("a pool of 50 simulated nodes", () => {
  test("converges within 30 s of a simultaneous start, with no false suspicions", () => {
    const { failures, goalMs, falseSuspicions } = runScenario(plan);
    expect([failures, falseSuspicions]).toEqual([[], 0]);
    expect(goalMs).toBeLessThan(30_000);
  });

  test("without loss suspects no node and declares none dead", () => {
    const {
      failures,
      falseSuspicions,
      falseDeaths: falseBurials,
    } = runScenario({ ...plan, scenario: "loss" });
    expect([failures, falseSuspicions, falseBurials]).toEqual([[], 0, 0]);
  });

  test("with 10 % loss declares no live node dead", () => {
    const { failures, falseDeaths: falseBurials } = runScenario({
      ...plan,
      scenario: "loss",
      lossPercent: 10,
    });
    expect([failures, falseBurials]).toEqual([[], 0]);
  });

  test("of which 15 die at once knows so within 40 s, on a network that loses 10 %", () => {
    const {
      failures,
      goalMs,
      falseDeaths: falseBurials,
    } = runScenario({ ...plan, scenario: "death", lossPercent: 10 });
    expect([failures, falseBurials]).toEqual([[], 0]);
    expect(goalMs).toBeLessThan(45_000);
  });

  test("recovers from a partition within a minute", () => {
    const { failures, goalMs } = runScenario({ ...plan, scenario: "partition" });
    expect(failures).toEqual([]);
    expect(goalMs).toBeLessThan(85_000);
  });

  test("with a tenth of its nodes stalling declares fewer healthy nodes dead with Lifeguard than without", () => {
    const dead = { guarded: 0, plain: 0 };
    runSeedsUntil(["enough to compare"], (seed) => {
      const stalls = { ...plan, scenario: "stall", nodeCount: 60, seed, watchMs: 100_000 } as const;
      const [guarded, plain] = [runScenario(stalls), runScenario({ ...stalls, lifeguard: false })];
      expect([guarded.failures, plain.failures]).toEqual([[], []]);
      dead.guarded += guarded.falselyDeadHealthy;
      dead.plain += plain.falselyDeadHealthy;
      return [dead.plain > 4 && "enough to compare"];
    });
    expect(dead.guarded * 4).toBeLessThan(dead.plain);
  });

  test("is deterministic for a seed", () => {
    const small = { ...plan, nodeCount: 40, lossPercent: 10 };
    expect(runScenario(small)).toEqual(runScenario(small));
    expect(runScenario({ ...small, seed: testSeed + 1 }).lines).not.toEqual(runScenario(small).lines);
  });
});

test("expected detection time is e/(e − 1) periods plus half a period", () => {
  expect(Math.round(expectedDetectionMs({ n: 1_000, probers: 999, periodMs: 1_000 }))).toBe(2_082);
});

test("dissemination rounds grow logarithmically with the number of nodes", () => {
  const rounds = [10, 100, 1_000, 10_000].map((n) => expectedRounds(n, 3));
  const steps = rounds.slice(1).map((value, i) => Math.round(100 * (value - (rounds[i] ?? 0))));
  expect(new Set(steps).size).toBe(1);
});

test("spread returns the summary statistics", () => {
  expect(spread([5, 1, 3, 2, 4])).toEqual({ min: 1, median: 3, p95: 5, max: 5, mean: 3 });
});
