import { expect, spyOn, test } from "bun:test";
import { monotonicMs, type Clock } from "../lib/clock.ts";
import {
  LeadershipLostError,
  NoLeaderError,
  type ConsensusStatus,
  NotLeaderError,
} from "../ports/consensus.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { ensureNode } from "../state/testing/at-once.ts";
import { StateStore } from "../state/store/store.ts";
import { catalogNodes, catalogNodeServices, catalogRegister, statusLeader } from "../wire/rpc/methods.ts";
import { Node, RegisterRequest } from "../wire/structs/catalog.ts";
import { DCSpecificRequest, NodeSpecificRequest } from "../wire/structs/common.ts";
import { catalogEndpoints } from "./catalog/catalog.ts";
import type { RootContext } from "./context.ts";
import { Server } from "./server.ts";
import { statusEndpoints } from "./endpoints/status.ts";
import { InstantConsensus, testContext } from "./testing/kit.ts";
import { stateMachine } from "../fsm/state-machine.ts";
import type { GatedConsensus } from "../fsm/propose.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { RpcError } from "../wire/rpc/method.ts";
import { restoreInProgress } from "../domain/errors/codes.ts";
import { heldCallRules } from "../wire/rpc/retries/retry-rules.ts";

/** Is the leader from the start, but its barrier blocks until `open`. */
class LateConsensus extends InstantConsensus {
  readonly #gate = Promise.withResolvers<void>();
  open(): void {
    this.#gate.resolve();
  }
  override barrier(): Promise<void> {
    return this.#gate.promise;
  }
}

/** With `hurried`, timers fire immediately and advance the clock. */
function serverOn(consensus: GatedConsensus, store: StateStore, hurried: boolean): Server {
  const base = testContext(store, consensus);
  let nowMs = 0;
  const after = (delayMs: number, fn: () => void): Disposable => {
    queueMicrotask(() => {
      nowMs += delayMs;
      fn();
    });
    return { [Symbol.dispose]: () => undefined };
  };
  const clock: Clock = { ...base.clock, monotonicMs: () => monotonicMs(nowMs), after };
  const context: RootContext = hurried ? { ...base, clock } : base;
  return new Server(context, [...catalogEndpoints, ...statusEndpoints]);
}

const request = DCSpecificRequest.make({});

test("a new leader answers reads only when everything acknowledged before it is applied", async () => {
  const store = new StateStore();
  const consensus = new LateConsensus(stateMachine(store));
  const server = serverOn(consensus, store, false);
  let responded = false;
  const reading = server.call(catalogNodes, request).then((reply) => {
    responded = true;
    return reply;
  });
  // A local request completes meanwhile; an unblocked read would have too.
  await server.call(statusLeader, request);
  await new Promise((turn) => setImmediate(turn));
  expect(responded).toBe(false);
  consensus.open();
  expect((await reading).Nodes ?? []).toEqual([]);
});

test("a leader that is not ready in time fails requests with no leader", async () => {
  const store = new StateStore();
  const server = serverOn(new LateConsensus(stateMachine(store)), store, true);
  expect(await server.call(catalogNodes, request).catch((error: unknown) => error)).toBeInstanceOf(
    NoLeaderError,
  );
});

test("a loss of leadership retries a consistent read, but not a write, which may have committed", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const server = serverOn(consensus, store, false);
  await server.call(catalogNodes, request);
  const lose = (): Promise<never> => Promise.reject(new LeadershipLostError());
  const checks = spyOn(consensus, "verifyLeader").mockImplementationOnce(lose);
  await server.call(catalogNodes, { ...request, RequireConsistent: true });
  expect(checks).toHaveBeenCalledTimes(2);
  spyOn(consensus, "propose").mockImplementationOnce(lose);
  const write = server.call(catalogRegister, RegisterRequest.make({ Node: "a", Address: "127.0.0.1" }));
  expect(await rejection(write)).toThrow(LeadershipLostError);
});

/** A follower with a recent leader contact, or none yet. */
class FollowingConsensus extends InstantConsensus {
  contactMs: number | undefined = 40;
  override status(): ConsensusStatus {
    return { ...super.status(), role: "follower", lastContactMs: this.contactMs };
  }
  override onLeadership(): Disposable {
    return { [Symbol.dispose]: () => undefined };
  }
}

const readNode = NodeSpecificRequest.make({ Datacenter: "dc1", Node: "n1", AllowStale: true });

test("a follower confirms a stale reply until it changes, and reports its staleness", async () => {
  const store = new StateStore();
  const consensus = new FollowingConsensus(stateMachine(store));
  const server = serverOn(consensus, store, false);
  const change = (index: number): void => {
    ensureNode(store, index, Node.make({ Node: "n1", Address: `10.0.0.${index}` }));
    store.commit();
  };
  change(1);
  const { reply, dependency } = await server.retain(catalogNodeServices, readNode);
  expect(reply).toMatchObject({ LastContact: 40e6, KnownLeader: true, ConsistencyLevel: "stale" });
  consensus.contactMs = 70;
  expect([dependency?.confirm(), dependency?.guarantee?.(() => undefined)]).toEqual([70, undefined]);
  change(2);
  expect(dependency?.confirm()).toBeUndefined();
});

test.each([
  { contactMs: 50, confirmation: 50 },
  { contactMs: 51, confirmation: undefined },
  { contactMs: undefined, confirmation: undefined },
])("a follower applies max_stale to a retained reply: %j", async ({ contactMs, confirmation }) => {
  const store = new StateStore();
  const consensus = new FollowingConsensus(stateMachine(store));
  const server = serverOn(consensus, store, false);
  const { dependency } = await server.retain(catalogNodeServices, { ...readNode, MaxStaleDuration: 50e6 });
  consensus.contactMs = contactMs;
  expect(dependency?.confirm()).toBe(confirmation);
});

test("a restarted server serves no stale reads until it has caught up", async () => {
  const store = new StateStore();
  class Restarted extends FollowingConsensus {
    applied = 3;
    last = 9;
    override status(): ConsensusStatus {
      return { ...super.status(), commitIndex: 3, appliedIndex: this.applied, lastIndex: this.last };
    }
  }
  const consensus = new Restarted(stateMachine(store));
  const server = serverOn(consensus, store, true);
  const hasResponse = (): Promise<boolean> =>
    server.call(catalogNodeServices, readNode).then(
      () => true,
      () => false,
    );
  expect(await hasResponse()).toBe(false);
  consensus.applied = 8;
  expect(await hasResponse()).toBe(false);
  // A new leader has truncated the uncommitted entries.
  consensus.last = 8;
  expect(await hasResponse()).toBe(true);
  consensus.last = 20;
  expect(await hasResponse()).toBe(true);
});

test("a follower leaves a read beyond its max_stale to the leader", async () => {
  const store = new StateStore();
  const server = serverOn(new FollowingConsensus(stateMachine(store)), store, true);
  const read = (MaxStaleDuration: number): Promise<unknown> =>
    server.call(catalogNodeServices, { ...readNode, MaxStaleDuration }).catch((error: unknown) => error);
  expect(await read(40e6)).toMatchObject({ LastContact: 40e6 });
  expect(await read(39e6)).toBeInstanceOf(NoLeaderError);
});

test("a leader without a lease asks its quorum before a default read, and repeats no retained reply", async () => {
  const [store, clock] = [new StateStore(), new ManualClock()];
  const consensus = new InstantConsensus(stateMachine(store));
  const server = new Server({ ...testContext(store, consensus), clock }, catalogEndpoints);
  const checks = spyOn(consensus, "verifyLeader");
  await server.call(catalogNodes, request);
  const { dependency } = await server.retain(catalogNodes, { ...request, Datacenter: "dc1" });
  expect([dependency?.confirm(), checks.mock.calls.length]).toEqual([0, 0]);
  const status = { ...consensus.status(), leaseMs: 0 };
  spyOn(consensus, "status").mockReturnValue(status);
  await clock.pass(20);
  await server.call(catalogNodes, { ...request, AllowStale: true });
  await server.call(catalogNodes, request);
  expect([dependency?.confirm(), checks.mock.calls.length]).toEqual([undefined, 1]);
});

test("a leader that is cut off holds a write before its endpoint", async () => {
  const [store, clock] = [new StateStore(), new ManualClock()];
  const consensus = new InstantConsensus(stateMachine(store));
  const server = new Server({ ...testContext(store, consensus), clock }, catalogEndpoints);
  const cutOff = { ...consensus.status(), leaseMs: 0, isCutOff: true };
  const status = spyOn(consensus, "status").mockReturnValue(cutOff);
  const quorum = Promise.withResolvers<void>();
  spyOn(consensus, "verifyLeader").mockReturnValue(quorum.promise);
  const proposals = spyOn(consensus, "propose");
  const write = server.call(catalogRegister, RegisterRequest.make({ Node: "a", Address: "10.0.0.1" }));
  await clock.pass(100);
  await server.call(catalogNodes, { ...request, AllowStale: true });
  expect(proposals).not.toHaveBeenCalled();
  status.mockRestore();
  quorum.resolve();
  await clock.pass(1_000);
  await write;
  expect(proposals).toHaveBeenCalledTimes(1);
});

test("a leader with a lease asks no quorum before a write", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const checks = spyOn(consensus, "verifyLeader");
  const server = serverOn(consensus, store, true);
  await server.call(catalogRegister, RegisterRequest.make({ Node: "a", Address: "10.0.0.1" }));
  expect(checks).not.toHaveBeenCalled();
});

test("a leader without a lease runs a write after a check that began after its arrival", async () => {
  const [store, clock] = [new StateStore(), new ManualClock()];
  const consensus = new InstantConsensus(stateMachine(store));
  const server = new Server({ ...testContext(store, consensus), clock }, catalogEndpoints);
  await clock.pass(1);
  const status = { ...consensus.status(), leaseMs: 0 };
  spyOn(consensus, "status").mockReturnValue(status);
  const checks: (() => void)[] = [];
  spyOn(consensus, "verifyLeader").mockImplementation(() => new Promise((pass) => checks.push(pass)));
  const written: string[] = [];

  for (const Node of ["early", "late"]) {
    const registration = RegisterRequest.make({ Node, Address: "10.0.0.1" });
    void server.call(catalogRegister, registration).then(() => written.push(Node));
    await clock.pass(1);
  }
  expect(written).toEqual([]);

  for (const expected of [["early"], ["early", "late"]]) {
    checks.shift()?.();
    await clock.pass(1);
    expect(written).toEqual(expected);
  }
});

test("a held request goes on when a leader is known, and a blocking query after its jitter", async () => {
  const [store, clock] = [new StateStore(), new ManualClock()];
  const listeners: (() => void)[] = [];
  const base = new LateConsensus(stateMachine(store));
  const consensus = Object.assign(base, {
    onFollowing: (listener: () => void) => void listeners.push(listener),
  });
  const forwarded: unknown[] = [];
  const server = new Server(
    { ...testContext(store, consensus), clock, random: (limit) => limit - 1 },
    catalogEndpoints,
    {
      forward: async (_leader, call) => forwarded.push(call.request) as never,
      reaches: () => true,
      statsOf: async () => undefined,
    },
  );
  for (const MinQueryIndex of [5, 0]) void server.call(catalogNodes, { ...request, MinQueryIndex });
  await clock.pass(1);
  const status = { ...consensus.status(), role: "follower", leaderId: "b", leaderAddress: "b:8300" } as const;
  spyOn(consensus, "status").mockReturnValue(status);
  for (const listener of listeners) listener();
  await clock.pass(1);
  expect(forwarded).toMatchObject([{ MinQueryIndex: 0 }]);
  await clock.pass(1_000);
  expect(forwarded).toHaveLength(2);
});

test("a follower serves a blocking query beyond its max_stale, which applies to the reply", async () => {
  const store = new StateStore();
  const server = serverOn(new FollowingConsensus(stateMachine(store)), store, true);
  ensureNode(store, 5, Node.make({ Node: "n1" }));
  const blocking = { ...request, AllowStale: true, MaxStaleDuration: 39e6, MinQueryIndex: 1 };
  expect(await server.call(catalogNodes, blocking)).toMatchObject({ LastContact: 40e6 });
});

test("a write is retried after a refusal, but not once it may be in the log", () => {
  const errors = [new NotLeaderError(), new RpcError(restoreInProgress.text), new LeadershipLostError()];
  expect(errors.map((error) => heldCallRules.isRetryable(error, false))).toEqual([true, true, false]);
});
