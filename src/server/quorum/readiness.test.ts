import { expect, test } from "bun:test";
import type { ConsensusStatus } from "../../ports/consensus.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { FreshnessTracker } from "../freshness/tracker.ts";
import { checkServer, withLastVerdict } from "./readiness.ts";

const follower: ConsensusStatus = {
  role: "follower",
  term: 2,
  lastIndex: 9,
  lastTerm: 2,
  commitIndex: 9,
  appliedIndex: 9,
  lastSnapshotIndex: 0,
  lastSnapshotTerm: 0,
  leaderId: "a",
  leaderAddress: "10.0.0.1:8300",
  servers: [{ id: "b", address: "10.0.0.2:8300", voter: true }],
  configurationIndex: 1,
  lastContactMs: 1,
};

function setUp(isStandby = false) {
  const clock = new ManualClock();
  const world = { status: follower, leaderIndex: 9 as number | undefined, requestCount: 0, differsFrom: "" };
  const freshness = new FreshnessTracker();
  const send = withLastVerdict(() =>
    checkServer({
      ownId: "b",
      clock,
      freshness,
      consensus: { status: () => world.status },
      differsFrom: async (id) => id === world.differsFrom,
      mayStandBy: () => isStandby,
      lastIndexAt: async () => {
        world.requestCount += 1;
        return world.leaderIndex;
      },
    }),
  );
  const verdict = async (changes: Partial<ConsensusStatus> = {}): Promise<string> => {
    world.status = { ...follower, ...changes };
    const request = send();
    for (let step = 0; step < 40; step += 1) {
      await settled();
      clock.advance(50);
    }
    const { Ready, Reason } = await request;
    return `${Ready}: ${Reason}`;
  };
  return { world, send, verdict };
}

test("a server is ready once it votes and has the leader's entries", async () => {
  const { world, verdict } = setUp();
  expect(await verdict({ servers: [] })).toBe("false: this server is not a voter yet");
  expect(await verdict()).toStartWith("true");
  world.leaderIndex = 50;
  expect(await verdict()).toBe("false: this server is 41 entries behind the leader");
  expect(await setUp(true).verdict({ servers: [] })).toStartWith("true");
});

test("a server is not ready while its data differs from the leader's, even if the leader is silent", async () => {
  const { world, verdict } = setUp();
  world.differsFrom = "c";
  expect(await verdict()).toStartWith("true");

  Object.assign(world, { differsFrom: "a", leaderIndex: undefined });
  expect(await verdict()).toBe("false: this server's data differs from the leader's");
  expect(await verdict({ role: "leader" })).toStartWith("true");
});

test("a server is not ready until it is current again", async () => {
  const { verdict } = setUp();
  expect(await verdict()).toStartWith("true");
  expect(await verdict({ diskProblem: "stalled" })).toBe(
    "false: this server is not current: its disk is stalled",
  );
  expect(await verdict()).toBe("false: this server is not current: it has lagged behind the leader");
  await verdict();
  expect(await verdict()).toStartWith("true");
  expect(await verdict({ role: "leader", diskProblem: "full" })).toStartWith("true");
});

test("without a leader, the last verdict holds", async () => {
  const { world, verdict } = setUp();
  expect(await verdict({ leaderAddress: undefined })).toBe("false: no leader responds");
  await verdict();
  expect(await verdict({ leaderAddress: undefined })).toStartWith("true: no leader");
  expect(await verdict({ role: "leader", lastIndex: 10, isCutOff: true })).toStartWith("true: no leader");
  world.leaderIndex = undefined;
  expect(await verdict()).toStartWith("true: no leader");
});

test("concurrent requests, which need no token, cost the leader one RPC", async () => {
  const { world, send } = setUp();
  await Promise.all([send(), send(), send()]);
  expect(world.requestCount).toBe(1);
});

test("a diverged server does not keep its last verdict", async () => {
  const { verdict } = setUp();
  expect(await verdict()).toStartWith("true");
  expect(await verdict({ isDiverged: true, leaderAddress: undefined })).toMatch(/^false: .*contradicts/u);
});
