/**
 * User events. Each is delivered at most once. A push/pull carries the recent ones, which repairs lost gossip.
 *
 * Source: Serf 0.10.1, for the size limits and their error messages.
 */
import { utf8ByteString } from "../../../lib/bytes/byte-string.ts";
import { sameBytes } from "../../../lib/bytes/same-bytes.ts";
import type { EventDelay } from "../../../ports/user-events.ts";
import type {
  SerfMessage,
  SerfUserEvent,
  UserEventBody,
  UserEvents,
} from "../../../wire/gossip/serf-messages.ts";
import type { BroadcastQueues } from "./broadcast-queues.ts";
import { Channel } from "./channel.ts";
import { copyBytes, type SerfContext } from "./context.ts";
import { DedupWindow } from "./dedup-window.ts";
import type { LamportTime } from "./lamport-time.ts";
import { userEventBytesLimit } from "./options.ts";

type UserEvent = Extract<SerfMessage, { kind: "userEvent" }> & { readonly delay?: EventDelay };

/** Serf name of `deregisterEvent`, which must reach an agent that was down. */
const stickyName = "consul:event:_proconsul_deregister";

export class EventChannel {
  readonly channel: Channel<UserEvent>;
  readonly window: DedupWindow<SerfUserEvent, UserEventBody>;
  readonly #context: SerfContext;

  constructor(context: SerfContext, queues: BroadcastQueues) {
    this.#context = context;
    this.window = new DedupWindow<SerfUserEvent, UserEventBody>(context, {
      noun: "event",
      counter: "events",
      identify: ({ Name, Payload }) => ({ Name, Payload: copyBytes(Payload) }),
      isSame: (seen, { Name, Payload }) => seen.Name === Name && sameBytes(seen.Payload, Payload),
    });
    this.channel = new Channel<UserEvent>(queues, {
      queue: "event",
      admit: ({ body }, clock) => this.window.admit(body, clock),
      deliver: ({ body: { LTime, Name, Payload }, delay }) => {
        const event = { lamportTime: LTime as LamportTime, name: Name, payload: copyBytes(Payload) };
        context.push({ kind: "userEvent", event: delay === undefined ? event : { ...event, delay } });
        return true;
      },
    });
  }

  /** Broadcasts an event, or returns an error message. */
  send(name: string, payload: Uint8Array): string | undefined {
    const limit = this.#context.options.userEventBytesMax;
    const size = utf8ByteString(name).length + payload.length;
    if (size > limit) return `user event exceeds configured limit of ${limit} bytes before encoding`;
    if (size > userEventBytesLimit) {
      return `user event exceeds sane limit of ${userEventBytesLimit} bytes before encoding`;
    }

    const event = userEvent(this.channel.time, { Name: name, Payload: payload });
    const bytes = this.#context.encode(event);
    if (bytes.length > limit) {
      return `encoded user event exceeds configured limit of ${limit} bytes after encoding`;
    }

    this.channel.publish(event, bytes);
    return undefined;
  }

  /** Returns the recent events for a push/pull. */
  recent(): readonly (UserEvents | null)[] {
    return this.window.slots.map((slot) => slot && { LTime: slot.time, Events: slot.items });
  }

  /** Delivers the new ones among a peer's recent events, without gossiping them. Before a join, only sticky ones. */
  merge(recent: readonly (UserEvents | null)[], delay: EventDelay): void {
    for (const { LTime, Events } of recent.filter((slot) => slot !== null)) {
      for (const body of Events ?? []) {
        if (body.Name === stickyName) this.channel.apply({ ...userEvent(LTime, body), delay });
        else if (delay === "late") this.channel.apply(userEvent(LTime, body));
      }
    }
  }
}

function userEvent(LTime: number, { Name, Payload }: UserEventBody): UserEvent {
  return { kind: "userEvent", body: { LTime, Name, Payload, CC: false } };
}
