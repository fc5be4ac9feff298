import { expect, test } from "bun:test";
import type { ConsensusStatus } from "../../ports/consensus.ts";
import { FreshnessTracker, recoveryMs, unsteadyMs } from "./tracker.ts";

type Changes = Partial<ConsensusStatus>;
const follower = {
  role: "follower",
  leaderId: "a",
  lastIndex: 99,
  commitIndex: 9,
  appliedIndex: 9,
  lastContactMs: 0,
};
const leaderless = { leaderId: undefined };

/** Returns a function that samples a status every 100 ms for a time, and returns the last verdict and age. */
function sampler(first: Changes = {}) {
  const tracker = new FreshnessTracker();
  let nowMs = 0;
  const sample = (changes: Changes) => {
    const status = { ...follower, ...changes } as ConsensusStatus;
    return `${tracker.assess(status, nowMs)} ${tracker.updateAgeMs(status, nowMs)}`;
  };
  let last = sample(first);
  return (ms: number, changes: Changes | ((nowMs: number) => Changes) = {}) => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += 100;
      last = sample(typeof changes === "function" ? changes(nowMs) : changes);
    }
    return last;
  };
}

/** A million writes a second, applied after a delay. */
const trailingBy = (ms: number) => (nowMs: number) => ({
  leaderCommitIndex: nowMs * 1000,
  appliedIndex: (nowMs - ms) * 1000,
});

test.each<[Changes, string]>([
  [{ lastContactMs: 40 }, "current 40"],
  [{ lastContactMs: 1_001 }, "isolated 1001"],
  [leaderless, "isolated 20000"],
  [{ leaderCommitIndex: 10 }, "lagging 20000"],
  [{ commitIndex: 10 }, "lagging 20000"],
  [{ lastSnapshotIndex: 9, lastTerm: 2, term: 3 }, "lagging 20000"],
  [{ lastSnapshotIndex: 9, lastTerm: 3, term: 3 }, "current 0"],
  [{ lastSnapshotIndex: 8, lastTerm: 2, term: 3 }, "current 0"],
  [{ diskProblem: "stalled" }, "lagging 0"],
  [{ diskProblem: "full" }, "lagging 0"],
  [{ role: "leader", leaseMs: 300, quorumContactMs: 200, commitIndex: 10 }, "current 0"],
  [{ role: "leader", leaseMs: 0, quorumContactMs: 600 }, "current 600"],
  [{ role: "leader", leaseMs: 0, quorumContactMs: 3_000 }, "isolated 3000"],
  [{ role: "leader", leaseMs: 300, diskProblem: "stalled" }, "lagging 0"],
])("after 20 s of %o, a server is %s ms old", (changes, expected) => {
  expect(sampler()(20_000, changes)).toBe(expected);
});

test("a snapshot is not current until an entry of the new leader continues it", () => {
  const run = sampler();
  expect(run(100, { lastSnapshotIndex: 9, lastTerm: 2, term: 3 })).toBe("lagging 100");
  expect(run(100, { lastSnapshotIndex: 9, lastTerm: 3, term: 3 })).toBe("current 0");
});

test("lag counts in time, and ends only well below the limit", () => {
  const run = sampler();
  expect(run(10_000, trailingBy(800))).toBe("current 800");
  expect(run(10_000, trailingBy(1_500))).toBe("lagging 1500");
  expect(run(20_000, trailingBy(800))).toBe("lagging 800");
  expect(run(recoveryMs - 100, trailingBy(200))).toBe("lagging 200");
  expect(run(100, trailingBy(200))).toBe("current 200");
});

test("the first heartbeat after a partition does not make the data fresh, and the partition leaves no trace", () => {
  const run = sampler();
  run(20_000, leaderless);
  expect(run(100, { leaderCommitIndex: 50 })).toBe("lagging 20100");
  expect(run(100, { leaderCommitIndex: 50, appliedIndex: 50 })).toBe("current 0");
});

test("a lagging server does not become fresh by its election", () => {
  const run = sampler();
  run(20_000, { commitIndex: 50 });
  expect(run(100, { role: "leader", commitIndex: 51 })).toBe("lagging 20100");
  expect(run(100, { role: "leader", commitIndex: 51, appliedIndex: 50 })).toEndWith(" 0");
});

test("a starting server is current as soon as it has caught up", () => {
  const run = sampler({ leaderCommitIndex: 50 });
  expect(run(100, { leaderCommitIndex: 50 })).toBe("lagging 100");
  expect(run(9_900, { leaderCommitIndex: 50 })).toBe("lagging 10000");
  expect(run(100, { leaderCommitIndex: 50, appliedIndex: 50 })).toBe("current 0");
});

test("an index that a recovered cluster never reaches is forgotten", () => {
  const run = sampler();
  run(200_000, { leaderCommitIndex: 50 });
  expect(run(recoveryMs, { leaderCommitIndex: 9 })).toBe("current 0");
});

test("a server is unsteady for a while after a pause, but not after its start", () => {
  const tracker = new FreshnessTracker();
  const isUnsteadyAt = (nowMs: number) => tracker.report(follower as ConsensusStatus, nowMs).IsUnsteady;
  expect([5_000, 6_000].map(isUnsteadyAt)).toEqual([false, false]);
  for (let ms = 0; ms <= unsteadyMs; ms += 1_000) expect(isUnsteadyAt(7_500 + ms)).toBe(ms < unsteadyMs);
});

test("entries that are committed here, but not applied, age the data", () => {
  expect(sampler()(300, { appliedIndex: 10, commitIndex: 12, leaderCommitIndex: 11 })).toBe("current 300");
});
