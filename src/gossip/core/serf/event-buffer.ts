// SPDX-License-Identifier: MPL-2.0
// Derived from Serf, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/**
 * Buffer of recent user events, keyed by Lamport time.
 *
 * Gossip delivers each event many times. The buffer deduplicates them (S6) and replays them to peers in push/pull.
 *
 * Source: protocol reference, gossip-serf section 5.
 */
import type { SerfPushPull, SerfUserEvent } from "../../../wire/gossip/serf-messages.ts";
import { LamportClock, lamportTime, type LamportTime } from "./lamport.ts";
import type { SerfContext } from "./context.ts";
import { userEventBytesLimit } from "./options.ts";
import { TimeSlots } from "./time-slots.ts";

interface Event {
  readonly name: string;
  readonly payload: Uint8Array;
}

const nothing = new Uint8Array();

export class EventBuffer {
  readonly clock = new LamportClock();
  readonly #context: SerfContext;
  readonly #recent: TimeSlots<Event>;

  constructor(context: SerfContext) {
    this.#context = context;
    const { bufferSlots, perSlotMax } = context.options;
    this.#recent = new TimeSlots({ slots: bufferSlots, perSlotMax, isSame });
  }

  /** Restores the clock after a restart. Events up to `last` are not delivered again. */
  resumeAfter(last: number): void {
    this.clock.witness(lamportTime(last));
    this.ignoreBefore(lamportTime(last + 1));
  }

  /** Suppresses delivery of events older than `time`. */
  ignoreBefore(time: LamportTime): void {
    this.#recent.ignoreBefore(time);
  }

  /** Creates a user event and delivers it locally. Returns the bytes to broadcast, or an error message. */
  fire(name: string, payload: Uint8Array): Uint8Array | string {
    const { userEventBytesMax } = this.#context.options;
    const rawBytes = new TextEncoder().encode(name).length + payload.length;
    if (rawBytes > userEventBytesMax) {
      return `user event exceeds configured limit of ${userEventBytesMax} bytes before encoding`;
    }
    if (rawBytes > userEventBytesLimit) {
      return `user event exceeds sane limit of ${userEventBytesLimit} bytes before encoding`;
    }
    const event: SerfUserEvent = { LTime: this.clock.time, Name: name, Payload: payload, CC: false };
    const bytes = this.#context.encode({ kind: "userEvent", body: event });
    if (bytes.length > userEventBytesMax) {
      return `encoded user event exceeds configured limit of ${userEventBytesMax} bytes after encoding`;
    }
    this.receive(event);
    return bytes;
  }

  /** Delivers an event unless it is a duplicate or too old. Returns true if it should be rebroadcast. */
  receive({ LTime, Name: name, Payload }: SerfUserEvent): boolean {
    const time = lamportTime(LTime);
    this.clock.witness(time);
    // Copy, so that a small payload does not pin the buffer of a large push/pull message.
    const payload = (Payload ?? nothing).slice();
    const verdict = this.#recent.take(time, { name, payload }, this.clock.time);
    if (verdict === "old" || verdict === "full") {
      this.#context.log(
        "warn",
        `received ${verdict} event ${name} from time ${time} (current: ${this.clock.time})`,
      );
    }
    if (verdict !== "new") return false;
    this.#context.count("events");
    this.#context.push({ kind: "userEvent", event: { lamportTime: time, name, payload } });
    return true;
  }

  /** Returns the buffer for push/pull: one element per slot, `null` for empty slots. */
  slots(): SerfPushPull["Events"] {
    return this.#recent.slots().map((slot) =>
      slot === undefined
        ? null
        : {
            LTime: slot.time,
            Events: slot.items.map(({ name, payload }) => ({ Name: name, Payload: payload })),
          },
    );
  }
}

function isSame(a: Event, b: Event): boolean {
  return (
    a.name === b.name &&
    a.payload.length === b.payload.length &&
    a.payload.every((byte, at) => byte === b.payload[at])
  );
}
