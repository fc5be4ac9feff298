/**
 * Encodes a short list or a small patch once for its watchers. Only the headers of their responses differ.
 *
 * Replies are compared after ACLs and filters, by the identity of their immutable rows. A caller therefore gets exactly
 * the bytes that its own reply would encode to.
 */
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import type { MsgpackWriter } from "../../wire/msgpack/writer.ts";

const bodyBytesMax = 64 * 1024;
/** The watchers of one change are served close together, so the latest bodies suffice. */
const bodiesMax = 32;
/** Estimated memory for each encoded byte. A body also keeps its rows alive, which the store may have replaced. */
const chargeFactor = 6;

type Fields = Readonly<Record<string, unknown>>;

interface Encoder {
  encode(writer: MsgpackWriter, reply: unknown): void;
}

interface Body {
  readonly codec: Encoder;
  readonly isSparse: boolean;
  readonly reply: Fields;
  readonly bytes: Uint8Array;
}

export class SharedBodies {
  /** Oldest first. */
  readonly #bodies: Body[] = [];
  readonly #retained: RetainedMap<Body, Body>;

  constructor(retention: Retention) {
    this.#retained = retention.map((body) => this.#bodies.splice(this.#bodies.indexOf(body), 1));
  }

  /** Returns an encoder that repeats the bytes of a recent reply with the same fields and rows. */
  encoderFor(codec: Encoder): Encoder {
    return { encode: (writer, reply: Fields) => this.#encode(writer, codec, reply) };
  }

  /** Releases all bodies. Each costs at most one further encoding. */
  clear(): void {
    this.#retained.clear();
  }

  #encode(writer: MsgpackWriter, codec: Encoder, reply: Fields): void {
    const { isSparse, length: start } = writer;
    const found = this.#bodies.findLast(
      (body) => body.codec === codec && body.isSparse === isSparse && isSameReply(body.reply, reply),
    );
    if (found !== undefined) return writer.raw(found.bytes);

    codec.encode(writer, reply);
    if (writer.length - start > bodyBytesMax || (writer.omittedLists?.length ?? 0) > 0) return;

    const body = { codec, isSparse, reply, bytes: writer.view(start).slice() };
    if (this.#bodies.length === bodiesMax) this.#retained.delete(this.#bodies[0] as Body);
    this.#bodies.push(body);
    this.#retained.set(body, body, body.bytes.length * chargeFactor);
  }
}

function isSameReply(one: Fields, other: Fields): boolean {
  // Most replies differ here.
  if (one["Index"] !== other["Index"]) return false;

  for (const name in one) if (one[name] !== other[name] && !hasSameRows(one[name], other[name])) return false;
  for (const name in other) if (!(name in one)) return false;
  return true;
}

/** ACLs and filters give each caller its own copy of a short list. */
function hasSameRows(one: unknown, other: unknown): boolean {
  if (!Array.isArray(one) || !Array.isArray(other)) return false;
  return one.length === other.length && one.every((row, at) => row === other[at]);
}
