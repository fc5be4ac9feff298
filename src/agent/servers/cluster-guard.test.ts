import { expect, test } from "bun:test";
import { messageOf } from "../../lib/errors.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import type { Member, MemberEvent } from "../../ports/members.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { ownFeatureLevel } from "../../wire/gossip/features.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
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
  (name) => ({ name, address: rpc.host, port: 8301, status: "alive", tags }) as unknown as Member,
);

function open(errors: Record<string, string> = {}) {
  const clock = new ManualClock();
  const state = { queryCount: 0, LastContact: "0" };
  const listeners: ((event: MemberEvent) => void)[] = [];
  const fail = (member: Member): void => listeners[0]?.({ kind: "failed", member });
  const deps: ClusterGuardDeps = {
    members: {
      members: () => members,
      onMember: (listener) => {
        listeners.push(listener);
        return new DisposableStack();
      },
    },
    datacenter: "dc1",
    file: undefined,
    raftStats: ({ name }) => {
      state.queryCount += 1;
      if (name in errors) {
        return Promise.reject(new RpcConnectionError("failed", { mayHaveArrived: errors[name] === refusal }));
      }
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
  return { clock, state, fail, guard: new ClusterGuard(deps, noChoice) };
}

test("an agent without a stored ID chooses before its first requests", async () => {
  const { guard } = open();
  const outcomes = ["a1", "b1"].map((name) => Promise.resolve(guard.admit({ name, rpc })).catch(messageOf));
  expect(await Promise.all(outcomes)).toEqual([undefined, expect.stringContaining("another cluster")]);
});

test("reports a move to another cluster, but not the first choice", async () => {
  const { guard } = open();
  let moveCount = 0;
  guard.onMove(() => (moveCount += 1));

  await guard.admit({ name: "a1", rpc });
  expect(moveCount).toBe(0);

  await guard.reset("b1");
  expect(moveCount).toBe(1);
});

test("only the first requests wait if no choice is possible", async () => {
  const { guard, state } = open();
  state.LastContact = "never";
  await guard.admit({ name: "b1", rpc });
  expect(guard.admit({ name: "b1", rpc })).toBeUndefined();
});

test("polls back off beside another cluster while the agent's own has a leader", async () => {
  const { clock, state } = open();
  const countPolls = async (): Promise<number> => {
    state.queryCount = 0;
    for (let second = 0; second < 60; second += 1) {
      clock.advance(1_000);
      await settled();
    }
    return state.queryCount / members.length;
  };
  await countPolls();
  expect(await countPolls()).toBe(4);
  state.LastContact = "never";
  expect(await countPolls()).toBeGreaterThan(40);
});

const [refusal, down] = ["rpc error making call: EOF", "dial tcp: connect: connection refused"];

test.each([
  [refusal, true],
  [down, false],
])("when all servers fail with %p, the agent is locked out: %p", async (error, isLockedOut) => {
  const errors: Record<string, string> = { b1: down };
  const { guard } = open(errors);
  expect(await guard.isLockedOut()).toBe(false);
  Object.assign(errors, { a1: error, a2: error, b1: error });
  expect(await guard.isLockedOut()).toBe(isLockedOut);
});

test("a server that refused the agent beside its leader gives it no certificate, until a join", async () => {
  const errors: Record<string, string> = { b1: down };
  const { guard, fail } = open(errors);
  await guard.admit({ name: "a1", rpc });
  errors["b1"] = refusal;
  expect(await guard.isLockedOut()).toBe(false);
  for (const member of members.slice(0, 2)) fail(member);
  expect(await guard.isLockedOut()).toBe(false);
  await guard.reset("b1");
  expect(await guard.isLockedOut()).toBe(true);
});

test("an agent without a cluster ID is never locked out", async () => {
  expect(await open({ a1: refusal, a2: refusal, b1: refusal }).guard.isLockedOut()).toBe(false);
});

test("a join is advised while only a refused cluster has a leader", async () => {
  const errors: Record<string, string> = {};
  const { guard, state } = open(errors);
  const adviceAfterPoll = () => guard.isLockedOut().then(() => guard.joinAdvice());
  expect(await adviceAfterPoll()).toBeUndefined();

  Object.assign(errors, { a1: down, a2: down });
  expect(await adviceAfterPoll()).toContain('b1 has your data, run "proconsul join 127.0.0.1:8301"');

  state.LastContact = "never";
  expect(await adviceAfterPoll()).toBeUndefined();
});
