/**
 * Join and leave intents. The latest by Lamport time decides, and a running node refutes each leave about itself.
 *
 * Source: Serf 0.10.1, for the meaning of the intents and of a push/pull's fields, and for the log line.
 */
import { ownValue } from "../../../lib/own-value.ts";
import type { SerfMessage, SerfPushPull } from "../../../wire/gossip/serf-messages.ts";
import type { BroadcastQueues } from "./broadcast-queues.ts";
import { Channel } from "./channel.ts";
import type { SerfContext } from "./context.ts";
import type { Departure } from "./departure.ts";
import { sendDirect } from "./direct.ts";
import { timeAfter } from "./lamport-time.ts";
import type { MemberList } from "./member-list.ts";

type Intent = Extract<SerfMessage, { kind: "join" | "leave" }>;

interface IntentDeps {
  readonly queues: BroadcastQueues;
  readonly members: MemberList;
  readonly departure: Departure;
}

export class IntentChannel {
  readonly channel: Channel<Intent>;
  readonly #context: SerfContext;
  readonly #members: MemberList;
  readonly #departure: Departure;

  constructor(context: SerfContext, { queues, members, departure }: IntentDeps) {
    this.#context = context;
    this.#members = members;
    this.#departure = departure;
    this.channel = new Channel<Intent>(queues, {
      queue: "intent",
      // Each push/pull raises the time of a member that has left, so a fresh prune may carry an earlier one.
      admit: ({ kind, body }) =>
        members.isLatestIntent(body.Node, body.LTime) ||
        (kind === "leave" && body.Prune && members.hasLeft(body.Node)),
      deliver: (intent) => this.#deliver(intent),
    });
  }

  announceJoin(): void {
    const intent: Intent = { kind: "join", body: { LTime: this.channel.time, Node: this.#context.nodeName } };
    this.channel.publish(intent, this.#context.encode(intent));
  }

  /** Announces a leave, and has `Departure` wait for its broadcast. This node's graceful leave has no `requestId`. */
  announceLeave(node: string, prune: boolean, requestId?: number): void {
    const intent: Intent = { kind: "leave", body: { LTime: this.channel.time, Node: node, Prune: prune } };
    const self = this.#context.nodeName;
    if (this.#members.all().some(({ name, status }) => status === "alive" && name !== self)) {
      return this.channel.publish(intent, this.#context.encode(intent), this.#departure.expect(requestId));
    }

    // Without a peer to gossip to, the broadcast would never finish.
    this.channel.apply(intent);
    this.#departure.finish(requestId, undefined);
  }

  /** Applies the intents that a peer's state implies. They are not gossiped: each node has its own push/pulls. */
  merge(state: SerfPushPull): void {
    const self = this.#context.nodeName;
    for (const intent of impliedIntents(state)) {
      const { Node, LTime } = intent.body;
      // Only this node announces its joins, so a later time than its own must be that of a leave that it missed.
      const missedLeave =
        intent.kind === "join" && this.#isRunningSelf(Node) && LTime > (this.#members.intentTime(self) ?? 0);
      this.channel.apply(intent);
      if (!missedLeave) continue;

      this.channel.advancePast(LTime + 1);
      this.announceJoin();
    }

    this.#breakTies(state.StatusLTimes ?? {});
  }

  /**
   * Resolves a leave and a join of the same Lamport time, of which neither can replace the other.
   *
   * A member that stays `leaving` while a peer has the same time for it is sent a later leave. If it runs, it refutes
   * that with a still later join. If it has left, nothing answers, so its status never changes without its own word.
   */
  #breakTies(peerTimes: Readonly<Record<string, number>>): void {
    for (const { member, intentTime } of this.#members.overdueLeaves()) {
      const { name, address, port } = member;
      if (name === this.#context.nodeName || ownValue(peerTimes, name) !== intentTime) continue;

      const body = { LTime: timeAfter(intentTime), Node: name, Prune: false };
      const bytes = this.#context.encode({ kind: "leave", body });
      sendDirect(this.#context, { to: { host: address, port }, node: name }, bytes);
    }
  }

  #deliver(intent: Intent): boolean {
    const { Node, LTime } = intent.body;
    if (intent.kind === "leave" && this.#isRunningSelf(Node) && this.#members.get(Node) !== undefined) {
      this.#context.log("debug", "Refuting an older leave intent");
      this.announceJoin();
      return false;
    }

    this.#members.applyIntent(Node, intent.kind, LTime);
    if (intent.kind === "leave" && intent.body.Prune) this.#members.prune(Node);
    return true;
  }

  #isRunningSelf(name: string): boolean {
    return name === this.#context.nodeName && this.#departure.state === "running";
  }
}

/** Decodes a peer's state into one intent for each member: a leave just after its time if it has left, or a join. */
function impliedIntents(state: SerfPushPull): readonly Intent[] {
  const times = state.StatusLTimes ?? {};
  const left = new Set(state.LeftMembers);

  const intents: Intent[] = [];
  for (const Node of left) {
    intents.push({
      kind: "leave",
      body: { LTime: timeAfter(ownValue(times, Node) ?? 0), Node, Prune: false },
    });
  }
  for (const Node of Object.keys(times)) {
    if (!left.has(Node)) intents.push({ kind: "join", body: { LTime: times[Node] ?? 0, Node } });
  }
  return intents;
}
