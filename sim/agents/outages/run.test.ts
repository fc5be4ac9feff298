import { expect, test } from "bun:test";
import { timeoutMs } from "../testing/suites.ts";
import { Progress } from "./progress.ts";
import { runOutage } from "./run.ts";
import { outageNamed, outages } from "./table.ts";

const run = (name: string) => runOutage(outageNamed(name), 1);
const healthy = { failureTolerance: 1, failingAgents: { reads: [], staleReads: [], writes: [], dns: [] } };

test("the table has each cluster size with each fault, and with each timing", () => {
  const count = (keys: readonly string[]) => new Set(keys).size;
  const faults = outages.filter((one) => "fault" in one);
  expect(count(outages.map(({ name }) => name))).toBe(72 + 37);
  expect(count(faults.map((one) => `${one.voterCount} ${one.fault}`))).toBe(4 * 3);
  expect(count(faults.map((one) => `${one.voterCount} ${one.durationMs} ${one.raftMultiplier}`))).toBe(4 * 4);
});

test("an interruption ends when the changes have caught up", () => {
  const progress = new Progress();
  progress.arrive(progress.send(0), 10);
  expect(progress.resumedMs(5_000)).toBe(0);

  for (const atMs of [5_000, 6_000, 7_000]) progress.send(atMs);
  progress.arrive(2, 7_100);
  expect(progress.resumedMs(7_100)).toBe(Infinity);

  progress.arrive(4, 7_200);
  progress.arrive(3, 9_000);
  progress.arrive(progress.send(9_000), 9_010);
  expect(progress.resumedMs(20_000)).toBe(7_200);
});

test(
  "a killed follower costs nothing, and a cut leader an election",
  () => {
    expect(run("1of3-followers/killed/6s/x5")).toEqual({
      writesMs: 0,
      watchesMs: 0,
      registrationsMs: 0,
      failedRequests: 0,
      lostLocks: 0,
      ...healthy,
    });
    expect(run("1of3-leader/cut/6s/x5").writesMs).toBeWithin(1_000, 2_000);
  },
  timeoutMs,
);

test(
  "a long outage fails requests and outlasts the TTL, and its times count from the return",
  () => {
    const { failedRequests, lostLocks, writesMs, watchesMs, registrationsMs } = run("1of1-all/killed/45s/x5");
    expect(failedRequests).toBeGreaterThan(30);
    expect(lostLocks).toBe(1);
    for (const ms of [writesMs, watchesMs, registrationsMs]) expect(ms).toBeWithin(1, 40_000);
  },
  timeoutMs,
);

test(
  "a wiped cluster loses both locks, and a seed replays exactly",
  () => {
    const figures = run("1of1-all/wiped/6s/x5");
    expect(figures.lostLocks).toBe(2);
    expect(run("1of1-all/wiped/6s/x5")).toEqual(figures);
  },
  timeoutMs,
);

test("a cut server keeps its data", () => expect(run("1of1-all/cut/6s/x5").lostLocks).toBe(0), timeoutMs);

test.each([
  "peers-survivor/follower-behind/follower",
  "force-leave/leader-ahead/leader",
  "leave/follower-behind/leader",
  "restore-restarted/leader-ahead/leader-last",
])("%s ends with a healthy cluster", (name) => expect(run(name)).toMatchObject(healthy), timeoutMs);

test(
  "after peers.json, the raise replaces the log of a late leader with an unacknowledged write",
  () => {
    const { writesMs, failureTolerance } = run("peers-all/leader-ahead/leader-last");
    expect(writesMs).toBeLessThan(20_000);
    expect(failureTolerance).toBe(1);
  },
  timeoutMs,
);
