import { describe, expect, test } from "bun:test";
import type { ConsensusServer } from "../../ports/consensus.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { Member, MemberStatus } from "../../ports/members.ts";
import { StateStore } from "../../state/store/store.ts";
import { LeaderAbsence, leaderlessReason, skippedBootstrapRemedy } from "./absence.ts";
import { InstantConsensus, testPool } from "../testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

const three: readonly ConsensusServer[] = ["a", "b", "c"].map((id) => ({
  id,
  address: `${id}:8300`,
  voter: true,
}));

describe("the reason for having no leader", () => {
  const here = (...ids: readonly string[]): { id: string; name: string }[] =>
    ids.map((id) => ({ id, name: `node-${id}` }));
  test.each([
    {
      what: "too few are left",
      facts: { configuration: three, present: here("a"), names: new Map([["b", "node-b"]]), expect: 3 },
      reason: "2 of 3 servers are missing: node-b (b:8300), c:8300; 2 needed for a quorum",
    },
    {
      what: "of two, one is missing",
      facts: { configuration: three.slice(0, 2), present: here("a"), names: new Map(), expect: 0 },
      reason: "1 of 2 servers is missing: b:8300; 2 needed for a quorum",
    },
    {
      what: "enough are here",
      facts: { configuration: three, present: here("a", "b", "c"), names: new Map(), expect: 0 },
      reason:
        "a quorum of servers is present, but no leader is elected: can each reach the RPC port of the others?",
    },
    {
      what: "an external log needs no quorum of servers",
      facts: {
        configuration: three,
        present: here("a"),
        names: new Map(),
        expect: 0,
        externalLog: { engine: "etcd", location: "there", problem: "etcd has no leader" },
      },
      reason: "etcd has no leader",
    },
    {
      what: "a former member is in bootstrap mode",
      facts: { configuration: [], present: here("a"), names: new Map(), expect: 1 },
      reason: `this server did not bootstrap, because its former cluster may have data. ${skippedBootstrapRemedy}`,
    },
    {
      what: "a new cluster waits",
      facts: { configuration: [], present: here("a", "b"), names: new Map(), expect: 3 },
      reason: "2 of 3 expected servers are present: node-a, node-b",
    },
  ])("$what", ({ facts, reason }) => expect(leaderlessReason(facts)).toBe(reason));
});

test("a missing leader is logged with exponential backoff, and again on recovery", () => {
  const clock = new ManualClock();
  const lines: string[] = [];
  const record = (text: string): void => void lines.push(text);
  let leaderId: string | undefined;
  const member = (id: string, status: MemberStatus): Member => {
    const self = testPool.localMember();
    return { ...self, name: `node-${id}`, status, tags: { ...self.tags, id } };
  };
  const consensus = new InstantConsensus(stateMachine(new StateStore()));
  using _ = new LeaderAbsence({
    consensus: {
      status: () => ({ ...consensus.status(), leaderId, leaderAddress: undefined, servers: three }),
    },
    pool: { members: () => [member("a", "alive"), member("b", "failed"), member("c", "failed")] },
    clock,
    log: { ...silentLog, warn: record, info: record },
    expect: 3,
  });
  const pass = (seconds: number): void => {
    for (let at = 0; at < seconds; at += 1) clock.advance(1_000);
  };
  pass(14);
  expect(lines).toEqual([]);
  pass(2);
  const missing = "2 of 3 servers are missing: node-b (b:8300), node-c (c:8300); 2 needed for a quorum";
  expect(lines).toEqual([`No cluster leader since 2023-11-14T22:13:21Z (16s): ${missing}`]);
  pass(59);
  expect(lines).toHaveLength(1);
  pass(2);
  expect(lines).toHaveLength(2);
  pass(118);
  expect(lines).toHaveLength(2);
  pass(4);
  expect(lines).toHaveLength(3);
  leaderId = "b";
  pass(2);
  expect(lines.slice(3)).toEqual([
    expect.stringMatching(/^Cluster has a leader: node-b, after 3m2\ds without one$/),
  ]);
  // An election of normal length is not logged.
  leaderId = undefined;
  pass(12);
  leaderId = "c";
  pass(60);
  expect(lines).toHaveLength(4);
});

test("a read replica is not counted as an expected server", () => {
  const clock = new ManualClock();
  const lines: string[] = [];
  const self = testPool.localMember();
  const replica = { ...self, name: "replica", tags: { ...self.tags, id: "r", read_replica: "1" } };
  const status = new InstantConsensus(stateMachine(new StateStore())).status();
  using _ = new LeaderAbsence({
    consensus: { status: () => ({ ...status, leaderId: undefined, leaderAddress: undefined, servers: [] }) },
    pool: { members: () => [self, replica] },
    clock,
    log: { ...silentLog, warn: (text) => void lines.push(text) },
    expect: 2,
  });
  for (let at = 0; at < 16; at += 1) clock.advance(1_000);
  expect(lines.join()).toEndWith(`1 of 2 expected servers are present: ${self.name}`);
});

test("with an external log, a leader outside the gossip pool is logged", () => {
  const clock = new ManualClock();
  const lines: string[] = [];
  const status = {
    ...new InstantConsensus(stateMachine(new StateStore())).status(),
    leaderId: "b",
    leaderAddress: "b:8300",
    externalLog: { engine: "etcd", location: "there", problem: undefined },
  };
  using _ = new LeaderAbsence({
    consensus: { status: () => status },
    pool: testPool,
    clock,
    log: { ...silentLog, warn: (text) => void lines.push(text) },
    expect: 0,
  });
  for (let second = 0; second < 30; second += 1) clock.advance(1_000);
  expect(lines).toEqual([expect.stringContaining("b:8300 is not in this server's gossip pool")]);
});
