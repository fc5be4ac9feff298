/**
 * RPC framing: each message is a pair of MessagePack values, header and body, with no length prefix.
 *
 *     request   {Seq, ServiceMethod} argument          response   {Error, Seq, ServiceMethod} reply
 *
 * `PairReader` finds the end of a pair in a single pass over its values, with any chunking. It never allocates for a
 * claimed length; it buffers only received bytes, up to a limit. Source: protocol reference, RPC section 3.
 */
import { DecodeError } from "../../lib/errors.ts";
import type { MsgpackReader } from "../msgpack/reader.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import type { Infer } from "../schema/codec.ts";
import { ptr } from "../schema/collections.ts";
import { bool, counter, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import type { RpcMethod } from "./method.ts";
import { wireNameOf, selectorOf } from "./namespaces.ts";
import { ownFeatureLevel } from "../gossip/features.ts";
import { ListHeader, ListId } from "./patches/headers.ts";

const Sequence = struct("UpdateSequence", { Number: counter, Run: counter, Sender: str });

export const RequestHeader = struct("RequestHeader", {
  Seq: counter,
  ServiceMethod: str,
  /** Proconsul's addition, which Consul ignores. 0 from Consul. */
  FeatureLevel: field(counter, { omitEmptyWire: true }),
  /** Proconsul's addition: asks for a ticket for the reply. */
  Retain: field(bool, { omitEmptyWire: true }),
  /** Proconsul's addition: the token's namespace or all namespaces; see `selectorOf`. */
  Tenants: field(str, { omitEmptyWire: true }),
  /** Proconsul's addition; see `RpcMethod.isFollowUp`. */
  FollowUp: field(bool, { omitEmptyWire: true }),
  /** Proconsul's addition; see `UpdateSequence`. */
  Update: field(ptr(Sequence), { omitEmptyWire: true }),
  /** Proconsul's addition: the caller, as `ADDRESS` or, from feature level 14, `ADDRESS@NODE`. */
  Origin: field(str, { omitEmptyWire: true }),
  /** Proconsul's addition: the trace ID of the HTTP request's `traceparent`. */
  Trace: field(str, { omitEmptyWire: true }),
  /** Proconsul's addition: the list that the caller holds from an earlier reply. */
  Base: field(ptr(ListId), { omitEmptyWire: true }),
});
export type RequestHeader = Infer<typeof RequestHeader>;

/** If `Error` is set, the body is an empty placeholder. */
export const ResponseHeader = struct("ResponseHeader", {
  Error: str,
  Seq: counter,
  ServiceMethod: str,
  /** Proconsul's addition, sent only on request: names the reply's dependency on this connection. */
  Ticket: field(counter, { omitEmptyWire: true }),
  /** Proconsul's addition, sent with a long list from feature level 14. */
  List: field(ptr(ListHeader), { omitEmptyWire: true }),
});
export type ResponseHeader = Infer<typeof ResponseHeader>;

/** Body of an error response: an empty map. */
const noReply = Uint8Array.of(0x80);
const wireText = (text: string): Uint8Array => {
  const writer = new MsgpackWriter();
  writer.text(text);
  return writer.take();
};
const baseKey = wireText("Base");
const listKey = wireText("List");
const errorKey = wireText("Error");
const seqKey = wireText("Seq");
const serviceMethodKey = wireText("ServiceMethod");
const featureLevelKey = wireText("FeatureLevel");
const followUpKey = wireText("FollowUp");
const originKey = wireText("Origin");
const retainKey = wireText("Retain");
const tenantsKey = wireText("Tenants");
const ticketKey = wireText("Ticket");
const traceKey = wireText("Trace");
const updateKey = wireText("Update");

interface Exchange<Q, R> {
  readonly seq: number;
  readonly method: RpcMethod<Q, R>;
}

interface OutgoingRequest<Q, R> extends Exchange<Q, R> {
  readonly request: Q;
  readonly retains?: boolean;
  readonly origin?: string | undefined;
  readonly traceId?: string | undefined;
  readonly base?: ListId | undefined;
}

export function writeRequest<Q, R>(
  writer: MsgpackWriter,
  { seq, method, request, retains = false, origin = "", traceId = "", base }: OutgoingRequest<Q, R>,
): void {
  const selector = selectorOf(method);
  const namesLevel =
    method.carriesRestrictions === true || method.isRetainable === true || method.list !== undefined;
  const isFollowUp = method.isFollowUp === true;
  const { sequence } = method;

  const optionCount =
    Number(base !== undefined) +
    Number(isFollowUp) +
    Number(retains) +
    Number(namesLevel) +
    Number(origin !== "") +
    Number(traceId !== "");
  writer.mapHeader(2 + optionCount + Number(selector !== undefined) + Number(sequence !== undefined));

  if (base !== undefined) {
    writer.raw(baseKey);
    ListId.encode(writer, base);
  }
  if (namesLevel) {
    writer.raw(featureLevelKey);
    writer.int(ownFeatureLevel);
  }
  if (isFollowUp) {
    writer.raw(followUpKey);
    bool.encode(writer, true);
  }
  if (origin !== "") {
    writer.raw(originKey);
    writer.text(origin);
  }
  if (retains) {
    writer.raw(retainKey);
    bool.encode(writer, true);
  }

  writer.raw(seqKey);
  writer.int(seq);
  writer.raw(serviceMethodKey);
  writer.text(wireNameOf(method));

  if (selector !== undefined) {
    writer.raw(tenantsKey);
    writer.text(selector);
  }
  if (traceId !== "") {
    writer.raw(traceKey);
    writer.text(traceId);
  }
  if (sequence !== undefined) {
    writer.raw(updateKey);
    Sequence.encode(writer, sequence);
  }

  // A server decodes each argument into a new struct, and most fields of a query are zero.
  writer.isSparse = method.isRetainable === true;
  try {
    method.request.encode(writer, request);
  } finally {
    writer.isSparse = false;
  }
}

/**
 * Reports whether the reply may omit its zero fields, which are half of a catalog row. Consul may decode a reply into a
 * used struct, so only Proconsul gets that form.
 */
export function acceptsSparseReply(header: RequestHeader, method: { readonly isRetainable?: true }): boolean {
  return header.FeatureLevel > 0 && method.isRetainable === true;
}

/** Writes a success response. */
export function writeReply<Q, R>(
  writer: MsgpackWriter,
  {
    seq,
    method,
    reply,
    ticket = 0,
    list,
    encoder = method.reply,
  }: Exchange<Q, R> & {
    readonly encoder?: Pick<RpcMethod<Q, R>["reply"], "encode"> | undefined;
    readonly reply: R;
    readonly ticket?: number;
    readonly list?: ListHeader | undefined;
  },
): void {
  writeResponseHeader(writer, {
    Error: "",
    Seq: seq,
    ServiceMethod: method.name,
    Ticket: ticket,
    List: list ?? null,
  });
  encoder.encode(writer, reply);
}

/** Writes an error response. `header.Error` must not be empty. */
export function writeErrorReply(
  writer: MsgpackWriter,
  header: Omit<ResponseHeader, "Ticket" | "List">,
): void {
  writeResponseHeader(writer, { ...header, Ticket: 0, List: null });
  writer.raw(noReply);
}

function writeResponseHeader(writer: MsgpackWriter, header: ResponseHeader): void {
  writer.mapHeader(3 + Number(header.Ticket !== 0) + Number(header.List !== null));
  writer.raw(errorKey);
  writer.text(header.Error);
  if (header.List !== null) {
    writer.raw(listKey);
    ListHeader.encode(writer, header.List);
  }
  writer.raw(seqKey);
  writer.int(header.Seq);
  writer.raw(serviceMethodKey);
  writer.text(header.ServiceMethod);
  if (header.Ticket === 0) return;
  writer.raw(ticketKey);
  writer.int(header.Ticket);
}

/** Reads a request's header; the argument is next. Throws `DecodeError`. */
export function readRequestHeader(reader: MsgpackReader): RequestHeader {
  return RequestHeader.decode(reader);
}

/** Reads a response's header; the reply is next. Throws `DecodeError`. */
export function readResponseHeader(reader: MsgpackReader): ResponseHeader {
  return ResponseHeader.decode(reader);
}

/** Layout of the tags c0…df: header size, and whether the length field counts bytes, items or pairs. */
type Tail = "none" | "bytes" | "items" | "pairs";
const longForms: readonly (readonly [headerBytes: number, tail: Tail])[] = [
  ...fixed(1, 4), // nil, unused, false, true
  [2, "bytes"], // bin8
  [3, "bytes"],
  [5, "bytes"],
  [2, "bytes"], // ext8…32, plus one type byte
  [3, "bytes"],
  [5, "bytes"],
  ...fixed(5, 1), // float32, float64
  ...fixed(9, 1),
  ...fixed(2, 1), // uint8…64
  ...fixed(3, 1),
  ...fixed(5, 1),
  ...fixed(9, 1),
  ...fixed(2, 1), // int8…64
  ...fixed(3, 1),
  ...fixed(5, 1),
  ...fixed(9, 1),
  ...fixed(3, 1), // fixext1…16
  ...fixed(4, 1),
  ...fixed(6, 1),
  ...fixed(10, 1),
  ...fixed(18, 1),
  [2, "bytes"], // str8…32
  [3, "bytes"],
  [5, "bytes"],
  [3, "items"],
  [5, "items"],
  [3, "pairs"],
  [5, "pairs"],
];

function fixed(byteCount: number, times: number): (readonly [number, Tail])[] {
  return Array.from({ length: times }, () => [byteCount, "none"] as const);
}

const extFirst = 0xc7;
const extLast = 0xc9;
const unusedTag = 0xc1;
/** A pair is copied if its buffer is this many times larger: decoded values may be long-lived. */
const sharedBufferFactor = 2;
/** Room for the fields after a large value. A shorter piece of input is not worth deferring. */
const slackBytes = 1024;

/** Limits on the contents of one group. A value of one byte can grow several hundred times when it is decoded. */
export interface ContentLimits {
  readonly valuesMax: number;
  /** Each map may become a struct with all its fields. */
  readonly mapsMax: number;
}

const noBytes = new Uint8Array(0);
const noContentLimits: ContentLimits = { valuesMax: Infinity, mapsMax: Infinity };

/** Splits a byte stream into pairs, or other fixed-size groups, of MessagePack values. */
export class PairReader {
  readonly #pairBytesMax: number;
  readonly #valueCount: number;
  readonly #contentLimits: ContentLimits;
  /** Values and maps of the current pair that were scanned. */
  #values = 0;
  #maps = 0;
  #bytes: Uint8Array = noBytes;
  /** Buffered range: from the current pair's first byte to the end of the received bytes. */
  #start = 0;
  #end = 0;
  /** Scan offset. Exceeds `#end` while a value's payload is still missing. */
  #at = 0;
  /** Values of the current pair not scanned yet. */
  #valuesLeft: number;
  /** Our own buffer, which may be appended to. Pushed buffers must not be written past their end. */
  #grown: Uint8Array | undefined;
  /** Input that follows `#end`. The scan skips a payload, so its pieces are copied once, when the last arrives. */
  #deferred: Uint8Array[] = [];
  #deferredBytes = 0;

  /** A group is `valueCount` values in a row and at most `pairBytesMax` bytes. */
  constructor(pairBytesMax: number, valueCount = 2, contentLimits = noContentLimits) {
    this.#contentLimits = contentLimits;
    this.#pairBytesMax = pairBytesMax;
    this.#valueCount = valueCount;
    this.#valuesLeft = valueCount;
  }

  /** Bytes buffered and not yet returned in a pair. */
  get heldBytes(): number {
    return this.#end - this.#start + this.#deferredBytes;
  }

  /** Appends input. The caller must not modify it afterwards. */
  push(bytes: Uint8Array): void {
    if (this.#start === this.#end) {
      this.#at -= this.#start;
      this.#bytes = bytes;
      this.#start = 0;
      this.#end = bytes.length;
      return;
    }
    this.#deferred.push(bytes);
    this.#deferredBytes += bytes.length;
    const isInPayload = this.#end + this.#deferredBytes < this.#at;
    if (!isInPayload || bytes.length < slackBytes || isSmallPart(bytes.length, bytes)) this.#appendDeferred();
  }

  /**
   * Returns the next pair, or `undefined` if it is incomplete. Throws `DecodeError` for malformed input or an oversized
   * pair; the stream is then unusable.
   */
  take(): Uint8Array | undefined {
    this.#walk();
    if (this.#at - this.#start > this.#pairBytesMax) {
      throw new DecodeError(`rpc: a message is larger than ${this.#pairBytesMax} bytes`);
    }
    const { valuesMax, mapsMax } = this.#contentLimits;
    if (this.#values > valuesMax || this.#maps > mapsMax) {
      throw new DecodeError(`rpc: a message has more than ${valuesMax} values or ${mapsMax} maps`);
    }
    if (this.#valuesLeft > 0 || this.#at > this.#end) return undefined;

    const bytes = this.#bytes;
    const start = this.#start;
    const length = this.#at - start;
    this.#start = this.#at;
    this.#beginPair();
    // A pooled stream would otherwise keep the buffer of its largest message while it is idle.
    if (this.#start === this.#end) {
      this.push(noBytes);
      this.#grown = undefined;
    }

    if (isSmallPart(length, bytes)) return bytes.slice(start, start + length);
    return length === bytes.length ? bytes : bytes.subarray(start, start + length);
  }

  /** Returns the raw bytes after the pair that was just taken, and resets the reader. */
  takeRest(): Uint8Array {
    const rest = this.#bytes.subarray(this.#start, this.#end);
    this.#start = this.#end;
    this.#at = this.#end;
    this.#beginPair();
    return rest;
  }

  #beginPair(): void {
    this.#valuesLeft = this.#valueCount;
    this.#values = 0;
    this.#maps = 0;
  }

  #appendDeferred(): void {
    this.#reserve(this.#deferredBytes);
    for (const bytes of this.#deferred) {
      this.#bytes.set(bytes, this.#end);
      this.#end += bytes.length;
    }
    this.#deferred = [];
    this.#deferredBytes = 0;
  }

  #reserve(byteCount: number): void {
    const held = this.#end - this.#start;
    // Returned pairs may alias this buffer, so its front is never overwritten.
    if (this.#bytes === this.#grown && this.#end + byteCount <= this.#bytes.length) return;
    // At least doubles, so that a message of many values is copied in linear time.
    const grown = new Uint8Array(Math.max(2 * held, held + byteCount + slackBytes));
    grown.set(this.#bytes.subarray(this.#start, this.#end));
    this.#at -= this.#start;
    this.#bytes = grown;
    this.#start = 0;
    this.#end = held;
    this.#grown = grown;
  }

  #walk(): void {
    const bytes = this.#bytes;
    const end = this.#end;
    let at = this.#at;
    let left = this.#valuesLeft;
    let values = 0;
    let maps = 0;

    while (left > 0 && at < end) {
      const tag = bytes[at] as number;
      if (tag <= 0x7f || tag >= 0xe0) at += 1;
      else if (tag <= 0x8f) {
        left += (tag & 0x0f) * 2;
        maps += 1;
        at += 1;
      } else if (tag <= 0x9f) {
        left += tag & 0x0f;
        at += 1;
      } else if (tag <= 0xbf) at += 1 + (tag & 0x1f);
      else {
        const [headerBytes, tail] = longForms[tag - 0xc0] as readonly [number, Tail];
        if (tag === unusedTag) throw new DecodeError("msgpack: byte c1 starts no value");
        if (tail !== "none") {
          if (at + headerBytes > end) break;
          const count = bigEndian(bytes, at + 1, headerBytes - 1);
          if (tail === "items") left += count;
          else if (tail === "pairs") {
            left += count * 2;
            maps += 1;
          } else at += tag >= extFirst && tag <= extLast ? count + 1 : count;
        }
        at += headerBytes;
      }

      left -= 1;
      values += 1;
    }

    this.#values += values;
    this.#maps += maps;
    this.#at = at;
    this.#valuesLeft = left;
  }
}

/** Tests whether a view of `length` bytes would retain a much larger buffer. */
function isSmallPart(length: number, { buffer }: Uint8Array): boolean {
  return buffer.byteLength > sharedBufferFactor * length + slackBytes;
}

function bigEndian(bytes: Uint8Array, at: number, byteCount: number): number {
  let value = 0;
  for (let i = 0; i < byteCount; i += 1) value = value * 256 + (bytes[at + i] as number);
  return value;
}
