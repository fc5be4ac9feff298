/**
 * Decodes large replies in time slices, and a run of equal replies once. One change answers all watchers of a service
 * with the same bytes, and callers that get the same object also share its rendering.
 */
import { sameBytes, sameBytesSliced } from "../../lib/bytes/same-bytes.ts";
import type { Clock } from "../../lib/clock.ts";
import { Retention, type RetainedMap } from "../../lib/retention/retention.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import { decodeSliced, slicedDecodeBytesMin } from "../../wire/schema/decode-sliced.ts";
import { SharedWork, joinWork, type MaybeShared } from "../../lib/async/shared-work.ts";
import { asSliced, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { estimateBytes } from "../../lib/retention/reply-size.ts";
import type { Job, SharedBytes } from "../../lib/scheduling/slicer.ts";

/** Smaller replies are cheap to decode, and would interrupt a run. */
const sharedBytesMin = 2_048;
/** The last reply is released after at most this long. */
const heldMs = 1_000;
/** Most memory of a reply with its decoded rows, for each byte on the wire. */
const decodedFactor = 4;

type Decoder<R> = Pick<Codec<R>, "decode">;

interface Decoded {
  readonly codec: unknown;
  readonly bytes: Uint8Array;
  /** Shared work if the reply is large. */
  readonly reply: unknown;
}

export class ReplyDecoder {
  readonly #clock: Clock;
  readonly #retention: Retention;
  /** Holds one entry. */
  readonly #held: RetainedMap<"last", Decoded>;

  constructor(clock: Clock, retention = new Retention()) {
    this.#held = retention.map();
    this.#clock = clock;
    this.#retention = retention;
  }

  /** Decodes a large reply once the job has memory for its rows, and makes them the job's source. */
  async decodeFor<R>(job: Job, codec: Decoder<R>, bytes: Uint8Array): Promise<R> {
    const bytesMax = decodedFactor * bytes.length;
    await job.reserve(bytesMax);
    const reply = await job.run(this.decode(codec, bytes));
    const measure = (): SharedBytes => ({
      bytes: Math.min(bytesMax, Math.max(bytes.length, estimateBytes(reply))),
    });
    job.source = reply instanceof Object ? this.#retention.derive(reply, "size", measure) : measure();
    return reply;
  }

  /**
   * Decodes the reply that begins at `start`, or returns that as work. `message` must not change afterwards.
   * Throws `DecodeError`.
   */
  decode<R>(codec: Decoder<R>, message: Uint8Array, start = 0): MaybeSliced<R> {
    if (message.length - start < sharedBytesMin) return codec.decode(new MsgpackReader(message, start));
    const bytes = message.subarray(start);
    const last = this.#held.get("last");
    const candidate = last?.codec === codec ? last : undefined;
    const isLarge = bytes.length >= slicedDecodeBytesMin;
    if (!isLarge && candidate !== undefined && sameBytes(candidate.bytes, bytes)) return candidate.reply as R;
    const reply = isLarge
      ? new SharedWork(decodeLarge(codec, bytes, [candidate]))
      : codec.decode(new MsgpackReader(bytes));
    if (last === undefined) this.#clock.after(heldMs, () => this.#held.clear());
    this.#held.set("last", { codec, bytes, reply }, 2 * bytes.length);
    return joinWork(reply);
  }
}

/** Empties `candidates`, so that another reply is not held during the decoding. */
function* decodeLarge<R>(
  codec: Decoder<R>,
  bytes: Uint8Array,
  candidates: (Decoded | undefined)[],
): SlicedWork<R> {
  const same = yield* ifSame(candidates.pop(), bytes);
  if (same !== undefined) return yield* asSliced(joinWork(same.reply as MaybeShared<R>));
  return yield* decodeSliced(codec, new MsgpackReader(bytes));
}

function* ifSame(candidate: Decoded | undefined, bytes: Uint8Array): SlicedWork<Decoded | undefined> {
  return candidate !== undefined && (yield* sameBytesSliced(candidate.bytes, bytes)) ? candidate : undefined;
}
