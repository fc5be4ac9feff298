/**
 * Decodes a run of equal replies once. One change answers all watchers of a service with the same bytes, and callers
 * that get the same object also share its rendering.
 */
import { sameBytes } from "../lib/bytes/same-bytes.ts";
import type { Clock } from "../lib/clock.ts";
import { Retention, type RetainedMap } from "../lib/retention/retention.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import type { Codec } from "../wire/schema/codec.ts";

/** Smaller replies are cheap to decode, and would interrupt a run. */
const sharedBytesMin = 2_048;
/** The last reply is released after at most this long. */
const heldMs = 1_000;

export class ReplyDecoder {
  readonly #clock: Clock;
  /** Holds one entry. */
  readonly #held: RetainedMap<
    "last",
    { readonly codec: unknown; readonly bytes: Uint8Array; readonly reply: unknown }
  >;

  constructor(clock: Clock, retention = new Retention()) {
    this.#held = retention.map();
    this.#clock = clock;
  }

  /** Decodes the reply that begins at `start`. `message` must not change afterwards. */
  decode<R>(codec: Pick<Codec<R>, "decode">, message: Uint8Array, start = 0): R {
    if (message.length - start < sharedBytesMin) return codec.decode(new MsgpackReader(message, start));
    const bytes = message.subarray(start);
    const last = this.#held.get("last");
    if (last?.codec === codec && sameBytes(last.bytes, bytes)) return last.reply as R;
    const reply = codec.decode(new MsgpackReader(bytes));
    if (last === undefined) this.#clock.after(heldMs, () => this.#held.clear());
    this.#held.set("last", { codec, bytes, reply }, 2 * bytes.length);
    return reply;
  }
}
