import { expect, test } from "bun:test";
import { monotonicMs, type Clock } from "../lib/clock.ts";
import { NoLeaderError, type Consensus, type ConsensusStatus } from "../ports/consensus.ts";
import { ensureNode } from "../state/catalog/nodes.ts";
import { StateStore } from "../state/store/store.ts";
import { catalogNodes, catalogNodeServices, statusLeader } from "../wire/rpc/methods.ts";
import { Node } from "../wire/structs/catalog.ts";
import { DCSpecificRequest, NodeSpecificRequest } from "../wire/structs/common.ts";
import { catalogEndpoints } from "./endpoints/catalog.ts";
import type { ServerContext } from "./context.ts";
import { Server } from "./server.ts";
import { statusEndpoints } from "./endpoints/status.ts";
import { InstantConsensus, testContext } from "./testing/kit.ts";
import { stateMachine } from "../fsm/state-machine.ts";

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
function serverOn(consensus: Consensus, store: StateStore, hurried: boolean): Server {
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
  const context: ServerContext = hurried ? { ...base, clock } : base;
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

test("a follower caches stale replies until they change, and reports their staleness", () => {
  const store = new StateStore();
  const consensus = new FollowingConsensus(stateMachine(store));
  const server = serverOn(consensus, store, false);
  const change = (index: number): void => {
    ensureNode(store, index, Node.make({ Node: "n1", Address: `10.0.0.${index}` }));
    store.commit();
  };
  change(1);
  const retained = server.keep(catalogNodeServices, readNode);
  expect(retained?.reply).toMatchObject({ LastContact: 40e6, KnownLeader: true, ConsistencyLevel: "stale" });
  expect(retained?.lastContactMs).toBe(40);
  expect(server.callNow(catalogNodeServices, readNode)?.NodeServices?.Node?.Address).toBe("10.0.0.1");
  expect(retained?.isCurrent()).toBe(true);
  change(2);
  expect(retained?.isCurrent()).toBe(false);
});

test("a follower has no fast path for leader reads, or before its first leader contact", () => {
  const store = new StateStore();
  const consensus = new FollowingConsensus(stateMachine(store));
  const server = serverOn(consensus, store, false);
  expect(server.callNow(catalogNodeServices, { ...readNode, AllowStale: false })).toBeUndefined();
  expect(server.callNow(catalogNodeServices, { ...readNode, Datacenter: "dc2" })).toBeUndefined();
  expect(server.keep(catalogNodeServices, readNode)).toBeDefined();
  consensus.contactMs = undefined;
  expect(server.callNow(catalogNodeServices, readNode)).toBeUndefined();
  expect(server.keep(catalogNodeServices, readNode)).toBeUndefined();
});

test("a restarted server serves no stale reads until it has caught up", () => {
  const store = new StateStore();
  class Restarted extends FollowingConsensus {
    applied = 3;
    last = 9;
    override status(): ConsensusStatus {
      return { ...super.status(), commitIndex: 3, appliedIndex: this.applied, lastIndex: this.last };
    }
  }
  const consensus = new Restarted(stateMachine(store));
  const server = serverOn(consensus, store, false);
  const hasResponse = (): boolean => server.callNow(catalogNodeServices, readNode) !== undefined;
  expect(hasResponse()).toBe(false);
  consensus.applied = 8;
  expect(hasResponse()).toBe(false);
  // A new leader has truncated the uncommitted entries.
  consensus.last = 8;
  expect(hasResponse()).toBe(true);
  consensus.last = 20;
  expect(hasResponse()).toBe(true);
});
