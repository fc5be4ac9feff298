/**
 * A deterministic gossip pool of simulated nodes in one process.
 *
 *     calendar ──▶ node.step ──▶ effects ──▶ network ──▶ calendar …
 *
 * Implements the driver contract of `swim/effects.ts`. A dead host is silent: packets to it are dropped and streams
 * time out.
 */
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { checkInvariants } from "../../src/gossip/core/swim/testing/invariants.ts";
import type { Exchange, StreamPing, SwimEffects, SwimInput } from "../../src/gossip/core/swim/effects.ts";
import type { SwimOptions } from "../../src/gossip/core/swim/options.ts";
import type { GossipMessage } from "../../src/wire/gossip/messages.ts";
import { CalendarQueue } from "./calendar-queue.ts";
import { SimNetwork, type NetworkPlan } from "./network.ts";
import { SharedNameSlots } from "./shared-slots.ts";
import { SimCodec, asMessages } from "./sim-codec.ts";
import { SimNode, type NodeWatcher, type SimAddress } from "./sim-node.ts";

export interface PoolPlan {
  readonly nodeCount: number;
  readonly options: SwimOptions;
  readonly network: NetworkPlan;
  readonly metaBytes: number;
}

/** Traffic counters summed over all nodes. */
export interface PoolTraffic {
  steps: number;
  datagrams: number;
  bytes: number;
  messages: number;
  exchanges: number;
}

/** Adds events that the SWIM delegate does not report. */
export interface PoolWatcher extends NodeWatcher {
  /** `observer` suspects `name` after a failed probe. */
  suspected(observer: number, name: string): void;
}

/** Batch size for seeding a converged pool; small, to keep broadcast queues short. */
const seedingStep = 64;

type PoolEvent = number | (() => void) | Delivery;

interface Delivery {
  readonly to: SimNode;
  readonly input: SwimInput;
}

export class Pool {
  readonly nodes: readonly SimNode[];
  readonly network: SimNetwork;
  readonly traffic: PoolTraffic = { steps: 0, datagrams: 0, bytes: 0, messages: 0, exchanges: 0 };
  readonly #watcher: PoolWatcher;
  readonly #calendar = new CalendarQueue<PoolEvent>();
  #nowMs = 0;

  constructor(rng: Rng, plan: PoolPlan, watcher: PoolWatcher) {
    this.#watcher = watcher;
    this.network = new SimNetwork(rng.fork("network"), plan.network, plan.nodeCount);
    const meta = new Uint8Array(plan.metaBytes);
    const [codec, slots] = [new SimCodec(), new SharedNameSlots()];
    const world = { options: plan.options, codec, slots, watcher, meta, rng: rng.fork("nodes") };
    this.nodes = Array.from({ length: plan.nodeCount }, (_, index) => new SimNode(index, world));
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Delivers inputs to a node immediately. */
  input(node: SimNode, ...inputs: readonly SwimInput[]): void {
    this.#step(node, inputs);
  }

  after(delayMs: number, act: () => void): void {
    this.#calendar.add(this.#nowMs + delayMs, act);
  }

  /** Powers the host off. */
  kill(node: SimNode): void {
    node.isDown = true;
  }

  /** Pauses the process, as on an overloaded host. Packets queue in its socket. */
  stall(node: SimNode, ms: number): void {
    node.stalledUntilMs = this.#nowMs + ms;
  }

  /** Starts all nodes with full membership and empty broadcast queues. */
  startConverged(): void {
    for (const node of this.nodes) this.#step(node, [{ kind: "start" }]);
    const messages = this.nodes.map((node): GossipMessage => {
      const { address, meta, vsn, incarnation } = must(node.swim.node(node.name), "a node knows itself");
      return { kind: "alive", node: node.name, address, meta, vsn, incarnation };
    });
    for (const node of this.nodes) {
      for (let at = 0; at < messages.length; at += seedingStep) {
        const some = messages.slice(at, at + seedingStep);
        this.#step(node, [{ kind: "datagram", from: node.address, messages: some }]);
        // Skip the dissemination, which would take about an hour.
        node.swim.internals().dissemination.queue.prune(0);
      }
    }
  }

  /** Advances time until `untilMs` or `isDone`, which is polled every millisecond. */
  run(untilMs: number, isDone: () => boolean = () => false): void {
    while (this.#nowMs < untilMs && !isDone()) {
      this.#nowMs += 1;
      this.#calendar.take(this.#nowMs, (event) => this.#dispatch(event));
    }
  }

  /** Returns the invariant violations of all live nodes. */
  problems(): readonly string[] {
    return this.nodes
      .filter(({ isDown }) => !isDown)
      .flatMap((node) => checkInvariants(node.swim).map((problem) => `${node.name}: ${problem}`));
  }

  #dispatch(event: PoolEvent): void {
    if (typeof event === "number") {
      const node = must(this.nodes[event], "events name nodes");
      if (node.wakeAtMs !== this.#nowMs) return;
      // After a stall, timers fire before packets because they were queued first, as in a real event loop.
      if (this.#isStalled(node)) this.#wakeAt(node, node.stalledUntilMs);
      else this.#step(node, []);
    } else if (typeof event === "function") {
      event();
    } else if (this.#isStalled(event.to)) {
      this.#calendar.add(event.to.stalledUntilMs, event);
    } else {
      this.#step(event.to, [event.input]);
    }
  }

  #isStalled({ stalledUntilMs }: SimNode): boolean {
    return stalledUntilMs > this.#nowMs;
  }

  #wakeAt(node: SimNode, atMs: number): void {
    node.wakeAtMs = atMs;
    this.#calendar.add(atMs, node.index);
  }

  #step(node: SimNode, inputs: readonly SwimInput[]): void {
    if (node.isDown) return;
    this.traffic.steps += 1;
    const effects = node.step(this.#nowMs, inputs);
    this.#applyEffects(node, effects);
    // A wakeup that is already due is deferred to the next millisecond.
    const wakeAtMs = Math.max(Math.ceil(effects.wakeAtMs), this.#nowMs + 1);
    if (node.wakeAtMs > this.#nowMs && node.wakeAtMs <= wakeAtMs) return;
    this.#wakeAt(node, wakeAtMs);
  }

  #applyEffects(node: SimNode, effects: SwimEffects): void {
    for (const { to, messages } of effects.datagrams) this.#send(node, to as SimAddress, messages);
    for (const ping of effects.streamPings) this.#ping(node, ping);
    for (const exchange of effects.exchanges) this.#exchange(node, exchange);
    for (const { text } of effects.logs) {
      const found = /^Suspect (\S+) has failed/u.exec(text);
      if (found !== null) this.#watcher.suspected(node.index, found[1] ?? "");
    }
  }

  #send(from: SimNode, { index }: SimAddress, parts: readonly Uint8Array[]): void {
    const { traffic, network } = this;
    traffic.datagrams += 1;
    traffic.messages += parts.length;
    for (const part of parts) traffic.bytes += part.length + 2;
    const to = must(this.nodes[index], "addresses name nodes");
    if (to.isDown || !network.reaches(from.index, index)) return;
    for (const delayMs of network.datagramDelays()) {
      const input = { kind: "datagram", from: from.address, messages: asMessages(parts) } as const;
      this.#calendar.add(this.#nowMs + delayMs, { to, input });
    }
  }

  #peer(from: SimNode, to: SimAddress): SimNode | undefined {
    const peer = must(this.nodes[to.index], "addresses name nodes");
    return peer.isDown || !this.network.reaches(from.index, peer.index) ? undefined : peer;
  }

  #ping(node: SimNode, { seqNo, to, timeoutMs }: StreamPing): void {
    // Two round trips: connect, then ping.
    const delayMs = this.network.streamDelayMs() + this.network.streamDelayMs();
    const responded: SwimInput = {
      kind: "streamPingAnswered",
      seqNo,
      message: { kind: "ack", seqNo, payload: null },
    };
    const failed: SwimInput = { kind: "streamPingFailed", seqNo, reason: undefined };
    const peer = this.#peer(node, to as SimAddress);
    const isReached = peer !== undefined && !this.#isStalled(peer) && delayMs <= timeoutMs;
    this.#calendar.add(this.#nowMs + (isReached ? delayMs : Math.ceil(timeoutMs)), {
      to: node,
      input: isReached ? responded : failed,
    });
  }

  #exchange(node: SimNode, { exchangeId, to, message, timeoutMs }: Exchange): void {
    this.traffic.exchanges += 1;
    const input: SwimInput = { kind: "exchangeFailed", exchangeId, reason: "i/o timeout" };
    const fail = (): void => this.#dispatch({ to: node, input });
    if (this.#peer(node, to as SimAddress) === undefined) return this.after(timeoutMs, fail);
    this.after(this.network.streamDelayMs(), () => {
      const peer = this.#peer(node, to as SimAddress);
      if (peer === undefined || this.#isStalled(peer)) return this.after(timeoutMs, fail);
      const request = { kind: "pushPullRequest", inboundId: 0, from: node.address, message } as const;
      const effects = peer.step(this.#nowMs, [request]);
      this.#applyEffects(peer, effects);
      const reply = effects.streamReplies[0]?.message;
      if (reply === undefined) return this.after(timeoutMs, fail);
      const response = { kind: "exchangeAnswered", exchangeId, message: reply } as const;
      this.#calendar.add(this.#nowMs + this.network.streamDelayMs(), { to: node, input: response });
    });
  }
}
