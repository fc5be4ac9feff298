/**
 * The path of every broadcast, whether it is an intent, a user event or a query:
 *
 *     advance the Lamport clock ──▶ drop if not new ──▶ deliver ──▶ queue for further gossip
 *
 * Source: Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System" (1978). Serf 0.10.1's wire
 * protocol has one clock for each of the three kinds.
 */
import type { BroadcastQueueKind, BroadcastQueues } from "./broadcast-queues.ts";
import { timeAfter, type LamportTime } from "./lamport-time.ts";

interface Broadcast {
  readonly body: { readonly LTime: number };
}

/** The rules that differ between the kinds of broadcast. */
export interface ChannelRules<Message> {
  readonly queue: BroadcastQueueKind;
  /** Tests for novelty. Most messages are duplicates, so it must reject them without allocating. */
  readonly admit: (message: Message, clock: LamportTime) => boolean;
  /** Acts on a new message. Returns true if it should spread further. */
  readonly deliver: (message: Message) => boolean;
}

export class Channel<Message extends Broadcast> {
  readonly #queues: BroadcastQueues;
  readonly #rules: ChannelRules<Message>;
  #time = timeAfter(0);

  constructor(queues: BroadcastQueues, rules: ChannelRules<Message>) {
    this.#queues = queues;
    this.#rules = rules;
  }

  /** Lamport time of this node's next message. */
  get time(): LamportTime {
    return this.#time;
  }

  advancePast(time: number): void {
    if (time >= this.#time) this.#time = timeAfter(time);
  }

  /** Handles a message without queueing it. Returns true if it should spread further. */
  apply(message: Message): boolean {
    this.advancePast(message.body.LTime);
    return this.#rules.admit(message, this.#time) && this.#rules.deliver(message);
  }

  /** Handles a peer's message. Forwards the original bytes, so fields that we do not know survive. */
  receive(message: Message, bytes: Uint8Array): void {
    if (this.apply(message)) this.#queues.add(this.#rules.queue, new Uint8Array(bytes));
  }

  /** Handles this node's own message, and queues it even if it changed nothing here. */
  publish(message: Message, bytes: Uint8Array, token?: number): void {
    this.apply(message);
    this.#queues.add(this.#rules.queue, bytes, token);
  }
}
