/**
 * The SWIM core with Lifeguard extensions: a deterministic state machine from inputs to effects. It does no I/O, and
 * its time and randomness are injected, so a seed reproduces any run (G15).
 *
 *     inputs ──▶ Detector ──── suspects ──▶ MembershipUpdater ─────▶ Dissemination ──▶ datagrams
 *                Relays, Pings                 ▲    │
 *                Exchanges ─── merged states ──┘    └──▶ SwimDelegate (serf)
 *
 * This file dispatches inputs to the components and computes the next wake-up. The invariants are G1… in
 * docs/internals/gossip.md.
 */
import { assert, must, unreachable } from "../../../lib/assert.ts";
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type { GossipMessage, NodeState } from "../../../wire/gossip/messages.ts";
import { toSwimNode } from "./node-state.ts";
import type { SwimNode } from "./delegate.ts";
import { Detector } from "./detector.ts";
import { Dissemination } from "./dissemination.ts";
import type { SwimEffects, SwimInput } from "./effects.ts";
import { Exchanges } from "./exchanges.ts";
import { MembershipUpdater } from "./updater.ts";
import { Pings } from "./pings.ts";
import { Relays } from "./relays.ts";
import { formatAddress, SwimState, type SwimSetup } from "./state.ts";

export interface SwimStatus {
  readonly name: string;
  readonly incarnation: number;
  readonly isLeaving: boolean;
  /** Local health score, 0 is best. */
  readonly healthScore: number;
  /** Known nodes by state, this node included. */
  readonly counts: Readonly<Record<NodeState, number>>;
  readonly queuedCount: number;
  readonly relayCount: number;
}

/** Internals exposed to tests and `checkInvariants`. */
export interface SwimInternals {
  readonly state: SwimState;
  readonly dissemination: Dissemination;
  readonly membership: MembershipUpdater;
  readonly wakeAtMs: MonotonicMs;
}

/** Components that exist only after `start`. */
interface Running {
  readonly detector: Detector;
  readonly exchanges: Exchanges;
  gossipAtMs: MonotonicMs;
  /** The queue depth is sampled in the first step after this time. It does not schedule a wake-up. */
  measureAtMs: MonotonicMs;
}

/** Same interval as in Consul. */
const measureIntervalMs = 30_000;

/** One node of a pool. Not re-entrant; owned by one driver, and the only owner of its components. */
export class Swim {
  readonly #state: SwimState;
  readonly #dissemination: Dissemination;
  readonly #membership: MembershipUpdater;
  readonly #relays: Relays;
  readonly #pings: Pings;
  #running: Running | undefined;

  /** Throws on invalid options. The node is inactive until the `start` input. */
  constructor(setup: SwimSetup) {
    this.#state = new SwimState(setup);
    this.#dissemination = new Dissemination(this.#state);
    this.#membership = new MembershipUpdater(this.#state, this.#dissemination);
    this.#pings = new Pings(this.#state, this.#dissemination);
    this.#relays = new Relays(this.#state, this.#dissemination);
  }

  /**
   * Applies the inputs in order, then fires the timers due at `nowMs`. Inputs come first, so that an ack or refutation
   * that arrives at its deadline still counts.
   */
  step(nowMs: MonotonicMs, inputs: readonly SwimInput[]): SwimEffects {
    this.#state.setNow(nowMs);
    for (const input of inputs) this.#take(input);
    this.#fire(this.#started());
    this.#dissemination.conclude();
    return this.#state.outbox.drain(this.wakeAtMs());
  }

  /** Returns all known nodes, including dead ones, in no particular order. O(n). */
  nodes(): readonly SwimNode[] {
    return this.#state.table.records().map(toSwimNode);
  }

  /** Returns the alive and suspect nodes, including this node until it leaves. O(n). */
  members(): readonly SwimNode[] {
    return this.nodes().filter(({ state }) => state === "alive" || state === "suspect");
  }

  node(name: string): SwimNode | undefined {
    const record = this.#state.table.get(name);
    return record === undefined ? undefined : toSwimNode(record);
  }

  status(): SwimStatus {
    return {
      name: this.#state.name,
      incarnation: this.#membership.incarnation,
      isLeaving: this.#membership.isLeaving,
      healthScore: this.#state.healthScore,
      counts: { ...this.#state.table.counts },
      queuedCount: this.#dissemination.queue.size,
      relayCount: this.#relays.size,
    };
  }

  /**
   * Returns the time of the next step. An idle node is not woken for gossip rounds, so ask again after the delegate has
   * queued a broadcast.
   */
  wakeAtMs(): MonotonicMs {
    const { detector, exchanges, gossipAtMs } = this.#started();
    const roundMs = this.#dissemination.hasBroadcasts ? gossipAtMs : Infinity;
    const suspicionMs = this.#membership.nextMs() ?? Infinity;
    const pingMs = Math.min(this.#relays.nextMs() ?? Infinity, this.#pings.nextMs);
    return Math.min(detector.nextMs, exchanges.nextMs, roundMs, suspicionMs, pingMs) as MonotonicMs;
  }

  /** Exposes internals for `checkInvariants`. Callers must not modify them. */
  internals(): SwimInternals {
    const wakeAtMs = this.wakeAtMs();
    return { state: this.#state, dissemination: this.#dissemination, membership: this.#membership, wakeAtMs };
  }

  #started(): Running {
    return must(this.#running, "the first input is start");
  }

  #take(input: SwimInput): void {
    switch (input.kind) {
      case "start":
        return this.#start();

      case "datagram":
        for (const message of input.messages) this.#receive(message, input.from);
        return;
      case "streamPing":
        return this.#streamPing(input.inboundId, input.message.node, input.message.seqNo);
      case "pushPullRequest":
        return this.#started().exchanges.receive(input.inboundId, input.message, input.from);
      case "streamUser":
        return this.#state.delegate.userMessage(input.bytes, this.#state.nowMs);

      case "streamPingAnswered":
        if (input.message.kind === "ack" && input.message.seqNo === input.seqNo) this.#pings.ack(input.seqNo);
        return this.#started().detector.handleStreamResponse(input.seqNo, input.message);
      case "streamPingFailed":
        return this.#started().detector.streamFailed(input.seqNo, input.reason);
      case "exchangeAnswered":
        return this.#started().exchanges.handleResponse(input.exchangeId, input.message);
      case "exchangeFailed":
        return this.#started().exchanges.failed(input.exchangeId, input.reason);

      case "join":
        return this.#started().exchanges.join({ joinId: input.joinId, to: input.to, node: input.node });
      case "ping":
        return this.#pings.start(input);
      case "updateMeta":
        return this.#updateMeta(input.updateId);
      case "leave":
        return this.#membership.leave({ kind: "left" });
      case "sendUser":
        return this.#sendUser(input.to, input.node ?? "", input.bytes);
      default:
        return unreachable(input);
    }
  }

  #receive(message: GossipMessage, from: NetAddress): void {
    switch (message.kind) {
      case "ping":
        return this.#started().detector.ping(message, from);
      case "indirectPing":
        return this.#relays.relayPing(message, from);
      case "ack":
        if (this.#started().detector.ack(message.seqNo, message.payload)) return;
        this.#pings.ack(message.seqNo);
        return this.#relays.ack(message.seqNo);
      case "nack":
        return this.#started().detector.nack(message.seqNo);

      case "alive":
        if (this.#state.allowsHost(from.host) && this.#state.allowsHost(message.address.host)) {
          return this.#membership.receive(message);
        }
        return this.#state.outbox.log(
          "debug",
          `Blocked alive message: address is not allowed from=${formatAddress(from)}`,
        );
      case "suspect":
      case "dead":
        return this.#membership.receive(message);

      case "user":
        return this.#state.delegate.userMessage(message.bytes, this.#state.nowMs);
      default:
        return unreachable(message);
    }
  }

  #start(): void {
    assert(this.#running === undefined, "a node starts once");
    const { nowMs, rng, options } = this.#state;
    this.#membership.announce();
    this.#running = {
      detector: new Detector({
        state: this.#state,
        dissemination: this.#dissemination,
        membership: this.#membership,
      }),
      exchanges: new Exchanges(this.#state, this.#membership),
      gossipAtMs: (nowMs +
        (options.gossipIntervalMs === 0 ? Infinity : rng.below(options.gossipIntervalMs))) as MonotonicMs,
      measureAtMs: (nowMs + measureIntervalMs) as MonotonicMs,
    };
  }

  #streamPing(inboundId: number, node: string, seqNo: number): void {
    const isForThisNode = node === "" || node === this.#state.name;
    if (!isForThisNode) this.#state.outbox.log("warn", `Got ping for unexpected node ${node}`);
    const message = isForThisNode ? ({ kind: "ack", seqNo, payload: null } as const) : undefined;
    this.#state.outbox.streamReply({ inboundId, message });
  }

  #updateMeta(updateId: number): void {
    const outcome = { kind: "updated", updateId } as const;
    if (this.#state.hasOthers()) return this.#membership.announce(outcome);
    this.#membership.announce();
    this.#state.outbox.outcome(outcome);
  }

  #sendUser(address: NetAddress, node: string, bytes: Uint8Array): void {
    this.#dissemination.sendBare({ address, node }, [{ kind: "user", bytes }], this.#state.table.get(node));
  }

  #fire(running: Running): void {
    const { nowMs, options } = this.#state;
    this.#relays.fire();
    this.#pings.fire();
    running.detector.fire();
    running.exchanges.fire();
    // Run after the detector, whose confirmation may make a suspicion timeout due in this step (G9).
    this.#membership.fire();
    if (nowMs >= running.measureAtMs) {
      running.measureAtMs = (nowMs + measureIntervalMs) as MonotonicMs;
      this.#state.outbox.sample("queue.broadcasts", this.#dissemination.queue.size);
    }
    if (nowMs < running.gossipAtMs) return;
    // Skip missed rounds, so that a paused process does not send a burst.
    const late = Math.floor((nowMs - running.gossipAtMs) / options.gossipIntervalMs);
    running.gossipAtMs = (running.gossipAtMs + (late + 1) * options.gossipIntervalMs) as MonotonicMs;
    if (this.#dissemination.hasBroadcasts) this.#dissemination.gossip();
  }
}
