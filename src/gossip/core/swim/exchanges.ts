/**
 * Push/pull: full state sync over TCP, for joins and for anti-entropy.
 *
 *     initiator ── full state ──▶ responder
 *     initiator ◀── full state ── responder      then each side merges
 *
 * Broadcasts have a retransmit limit and can miss a node, so periodic push/pull guarantees convergence. Remote state is
 * merged through the same incarnation rules as gossip and cannot roll back newer local state.
 *
 * The responder replies before it merges, even if it then rejects the merge. The initiator runs its own checks (G12).
 *
 * Source: protocol reference, gossip-memberlist sections 4 and 5.
 */
import { unreachable } from "../../../lib/assert.ts";
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type {
  NodeState,
  PushNodeState,
  PushPullMessage,
  StreamMessage,
} from "../../../wire/gossip/messages.ts";
import { lastAliveMessage, type NodeRecord } from "./node-state.ts";
import { protocolProblem } from "./protocol-check.ts";
import { pushPullScaledMs, settlingMs } from "../scaling.ts";
import type { MembershipUpdater } from "./updater.ts";
import { formatAddress, type SwimState } from "./state.ts";

const reportedStates: readonly NodeState[] = ["alive", "suspect", "dead", "left"];

interface Open {
  readonly join: boolean;
  /** Undefined for a periodic push/pull. */
  readonly joinId: number | undefined;
  readonly node: string | undefined;
  readonly to: NetAddress;
  readonly startedMs: MonotonicMs;
}

export class Exchanges {
  readonly #state: SwimState;
  readonly #membership: MembershipUpdater;
  readonly #open = new Map<number, Open>();
  #exchangeId = 0;
  #nextMs: MonotonicMs;
  /** Periodic exchanges since the last join. */
  #sinceJoinCount = Infinity;

  /** Staggers the first periodic push/pull by up to one extra interval. */
  constructor(state: SwimState, membership: MembershipUpdater) {
    this.#state = state;
    this.#membership = membership;
    const { pushPullIntervalMs } = state.options;
    this.#nextMs = (state.nowMs + pushPullIntervalMs + state.rng.below(pushPullIntervalMs)) as MonotonicMs;
  }

  /** Deadline of the next periodic push/pull. */
  get nextMs(): MonotonicMs {
    return this.#nextMs;
  }

  join(o: { readonly joinId: number; readonly to: NetAddress; readonly node: string | undefined }): void {
    this.#begin({ join: true, startedMs: this.#state.nowMs, ...o });
  }

  /** Starts the periodic exchange if it is due. */
  fire(): void {
    const { table, options, nowMs, name } = this.#state;
    if (nowMs < this.#nextMs) return;
    const intervalMs = pushPullScaledMs(options.pushPullIntervalMs, table.size);
    this.#sinceJoinCount += 1;
    this.#nextMs = (nowMs + Math.min(intervalMs, this.#settlingMs())) as MonotonicMs;
    const [peer] = table.pick(1, ({ kind, node }) => kind === "alive" && node !== name);
    if (peer === undefined) return;
    this.#begin({
      join: false,
      joinId: undefined,
      node: peer.node,
      to: lastAliveMessage(peer).address,
      startedMs: nowMs,
    });
  }

  /** Handles an inbound push/pull: replies with the pre-merge local state, then merges. */
  receive(inboundId: number, message: PushPullMessage, from: NetAddress): void {
    const local = this.#localState(message.join);
    this.#state.outbox.streamReply({ inboundId, message: local });
    const problem = this.#merge(message, local.nodes);
    if (problem === undefined) return;
    this.#state.outbox.log("error", `Failed push/pull merge: ${problem} from=${formatAddress(from)}`);
  }

  handleResponse(exchangeId: number, message: StreamMessage): void {
    const open = this.#open.get(exchangeId);
    if (open === undefined) return;
    this.#open.delete(exchangeId);
    this.#finish(open, this.#mergeResponse(open, message));
  }

  failed(exchangeId: number, reason: string): void {
    const open = this.#open.get(exchangeId);
    if (open === undefined) return;
    this.#open.delete(exchangeId);
    this.#finish(open, reason);
  }

  #begin(open: Open): void {
    this.#exchangeId += 1;
    this.#open.set(this.#exchangeId, open);
    this.#state.outbox.exchange({
      exchangeId: this.#exchangeId,
      to: open.to,
      node: open.node,
      message: this.#localState(open.join),
      timeoutMs: this.#state.options.streamTimeoutMs,
    });
  }

  #mergeResponse(open: Open, message: StreamMessage): string | undefined {
    switch (message.kind) {
      case "pushPull":
        // Use the local join flag, so that the peer cannot skip the merge check.
        return this.#merge({ ...message, join: open.join }, this.#nodes());
      case "error":
        return `remote error: ${message.text}`;
      case "ping":
      case "ack":
      case "user":
        return `received invalid msgType (${message.kind}), expected pushPullMsg (6) from=${formatAddress(open.to)}`;
      default:
        return unreachable(message);
    }
  }

  #finish({ joinId, node, to, startedMs }: Open, problem: string | undefined): void {
    const { outbox, nowMs } = this.#state;
    outbox.timer("pushPullNode", nowMs - startedMs);
    if (joinId !== undefined) {
      if (problem === undefined) this.#scheduleEarlySync();
      return outbox.outcome({ kind: "joined", joinId, problem });
    }
    if (problem !== undefined) {
      outbox.log("error", `Push/Pull with ${node ?? formatAddress(to)} failed: ${problem}`);
    }
  }

  /**
   * Schedules push/pulls early after a join, with exponential backoff.
   *
   * In a mass join each node learns only of those that joined before it. Gossip is slow to deliver the rest, because a
   * packet holds few alive messages. With this, 1,000 nodes converge in a third of the time. Consul relies on gossip.
   */
  #scheduleEarlySync(): void {
    this.#sinceJoinCount = 0;
    const earlyMs = (this.#state.nowMs + this.#settlingMs()) as MonotonicMs;
    if (earlyMs < this.#nextMs) this.#nextMs = earlyMs;
  }

  #settlingMs(): number {
    const leastMs = settlingMs(this.#sinceJoinCount);
    // Add jitter, or nodes that joined together would all sync at the same time.
    return leastMs === Infinity ? leastMs : leastMs + this.#state.rng.below(leastMs);
  }

  #localState(join: boolean): PushPullMessage {
    const { table, outbox, delegate } = this.#state;
    for (const state of reportedStates) outbox.gauge("node.instances", table.counts[state], state);
    return {
      kind: "pushPull",
      join,
      nodes: this.#nodes(),
      userState: delegate.localState(join),
    };
  }

  #nodes(): readonly PushNodeState[] {
    return this.#state.table.records().map(toPushState);
  }

  /** Merges remote state after the version and delegate checks. Returns an error if nothing was merged. */
  #merge(
    { nodes: received, join, userState }: PushPullMessage,
    local: readonly PushNodeState[],
  ): string | undefined {
    const { delegate, nowMs } = this.#state;
    const nodes = received.map((node) => {
      const address = this.#state.withPort(node.address);
      return address === node.address ? node : { ...node, address };
    });
    const problem = protocolProblem(nodes, local) ?? (join ? delegate.mergeProblem(nodes) : undefined);
    if (problem !== undefined) return problem;
    for (const node of nodes) this.#mergeNode(node);
    if (userState.length > 0) delegate.mergeState(userState, join, nowMs);
    return undefined;
  }

  /** Replays one remote record as the equivalent gossip message, so that the incarnation rules apply (G3). */
  #mergeNode({ name, address, meta, vsn, incarnation, state }: PushNodeState): void {
    switch (state) {
      case "alive":
        return this.#membership.receive({ kind: "alive", node: name, address, meta, vsn, incarnation });
      case "left":
        return this.#membership.receive({ kind: "dead", node: name, from: name, incarnation });
      case "dead":
      // Treat a remote dead state as a suspicion, so that the node can refute (G11). Otherwise healing a partition
      // would declare healthy nodes dead.
      case "suspect":
        return this.#membership.receive({ kind: "suspect", node: name, from: this.#state.name, incarnation });
      default:
        return unreachable(state);
    }
  }
}

function toPushState(record: NodeRecord): PushNodeState {
  const { address, meta, vsn } = lastAliveMessage(record);
  return { name: record.node, address, meta, incarnation: record.incarnation, state: record.kind, vsn };
}
