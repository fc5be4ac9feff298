import { expect, test } from "bun:test";
import { messageOf } from "../../lib/errors.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import type { Member } from "../../ports/members.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { ownFeatureLevel } from "../../wire/gossip/features.ts";
import { RaftStats } from "../../wire/rpc/status-methods.ts";
import { noChoice } from "./cluster-choice.ts";
import { ClusterGuard, type ClusterGuardDeps } from "./cluster-guard.ts";

const rpc = { host: "127.0.0.1", port: 8300 };
const tags = {
  role: "consul",
  dc: "dc1",
  port: "8300",
  vsn: "2",
  build: "1.16.4:",
  [proconsulFeatureTag]: String(ownFeatureLevel),
};
/** The first letter of a name is its cluster. */
const members = ["a1", "a2", "b1"].map(
  (name) => ({ name, address: rpc.host, status: "alive", tags }) as unknown as Member,
);

function open() {
  const clock = new ManualClock();
  const state = { queryCount: 0, LastContact: "0" };
  const deps: ClusterGuardDeps = {
    members: { members: () => members, onMember: () => new DisposableStack() },
    datacenter: "dc1",
    file: undefined,
    raftStats: ({ name }) => {
      state.queryCount += 1;
      return Promise.resolve(
        RaftStats.make({ ClusterID: name.charAt(0), LastContact: state.LastContact, LastIndex: 1 }),
      );
    },
    connectionOf: () => rpc,
    setExcluded: () => undefined,
    random: () => 0,
    clock,
    log: silentLog,
  };
  return { clock, state, guard: new ClusterGuard(deps, noChoice) };
}

test("an agent without a stored ID chooses before its first requests", async () => {
  const { guard } = open();
  const outcomes = ["a1", "b1"].map((name) => Promise.resolve(guard.admit({ name, rpc })).catch(messageOf));
  expect(await Promise.all(outcomes)).toEqual([undefined, expect.stringContaining("another cluster")]);
});

test("only the first requests wait if no choice is possible", async () => {
  const { guard, state } = open();
  state.LastContact = "never";
  await guard.admit({ name: "b1", rpc });
  expect(guard.admit({ name: "b1", rpc })).toBeUndefined();
});

test("surveys back off beside another cluster while the agent's own has a leader", async () => {
  const { clock, state } = open();
  const countSurveys = async (): Promise<number> => {
    state.queryCount = 0;
    for (let second = 0; second < 60; second += 1) {
      clock.advance(1_000);
      await settled();
    }
    return state.queryCount / members.length;
  };
  await countSurveys();
  expect(await countSurveys()).toBe(4);
  state.LastContact = "never";
  expect(await countSurveys()).toBeGreaterThan(40);
});
