/**
 * Rewrites the header blocks in one direction of an HTTP/2 connection (RFC 9113), for fields that Go accepts and
 * `node:http2` rejects. All frames but HEADERS and CONTINUATION pass through uncopied.
 */
import { DecodeError } from "../../lib/errors.ts";
import { encodedBytes, encodeHeaderBlock, HeaderBlockReader, type HeaderField } from "./hpack.ts";

const frameHeaderBytes = 9;
/** Default of SETTINGS_MAX_FRAME_SIZE. */
const frameBytesMax = 16_384;
/**
 * Limit of the bytes that resolved references add to one chunk, before back pressure can act. One byte can refer to a
 * field of 16 KiB, while an ordinary gRPC call adds about 200 bytes. `HeaderBudget` limits what open calls hold.
 */
const addedBytesMax = 4 * 1024 * 1024;

const frameType = { headers: 1, continuation: 9 } as const;
const flag = { endStream: 0x01, endHeaders: 0x04, padded: 0x08, priority: 0x20 } as const;

interface RewriteRules {
  /** Bytes before the first frame. */
  readonly prefaceBytes: number;
  /** Limit of one header block, as received (with its frame headers) and with its references resolved. */
  readonly blockBytesMax: number;
  /** `isFirst` is false for the later blocks of a stream, such as trailers. */
  rewrite(fields: readonly HeaderField[], isFirst: boolean): readonly HeaderField[];
}

interface FrameHeader {
  readonly length: number;
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
}

/** A header block whose last frame has not arrived. */
interface OpenBlock {
  readonly first: FrameHeader;
  byteCount: number;
}

/** Rewrites one connection, from its first byte on. */
export class HeaderRewriter {
  readonly #rules: RewriteRules;
  readonly #reader = new HeaderBlockReader();
  /** Bytes still to pass through before the next frame header. */
  #passCount: number;
  /** Start of the next frame header, or of the payload of `#frame`. */
  readonly #held = new PartialBytes();
  /** Payloads of `#block`. */
  readonly #fragments = new PartialBytes();
  #frame: FrameHeader | undefined;
  #block: OpenBlock | undefined;
  #lastStreamId = 0;
  #addedBytes = 0;

  constructor(rules: RewriteRules) {
    this.#rules = rules;
    this.#passCount = rules.prefaceBytes;
  }

  /** Returns the bytes to hand on; they may be views of `bytes`. Throws `DecodeError`, which ends the connection. */
  push(bytes: Uint8Array): readonly Uint8Array[] {
    const output: Uint8Array[] = [];
    this.#addedBytes = 0;

    for (let at = 0; at < bytes.length;) {
      const wanted = this.#passCount || (this.#frame?.length ?? frameHeaderBytes) - this.#held.length;
      const piece = bytes.subarray(at, at + wanted);
      at += piece.length;
      if (this.#passCount > 0) {
        this.#passCount -= piece.length;
        output.push(piece);
        continue;
      }
      if (piece.length < wanted) {
        this.#held.append(piece);
        break;
      }
      const joined = this.#held.complete(piece);
      output.push(
        ...(this.#frame === undefined ? this.#startFrame(joined) : this.#endFrame(this.#frame, joined)),
      );
    }
    return output;
  }

  #startFrame(bytes: Uint8Array): readonly Uint8Array[] {
    const frame = decodeFrameHeader(bytes);
    const isContinuation = frame.type === frameType.continuation;
    const isInOrder =
      this.#block === undefined
        ? !isContinuation
        : isContinuation && frame.streamId === this.#block.first.streamId;
    if (!isInOrder) throw new DecodeError("http2: header block out of order");
    if (frame.type !== frameType.headers && !isContinuation) {
      this.#passCount = frame.length;
      return [bytes];
    }
    if (frame.length > frameBytesMax) throw new DecodeError("http2: frame too large");
    if (frame.length === 0) return this.#endFrame(frame, new Uint8Array(0));
    this.#frame = frame;
    return [];
  }

  #endFrame(frame: FrameHeader, payload: Uint8Array): readonly Uint8Array[] {
    this.#frame = undefined;
    const block = this.#block ?? { first: frame, byteCount: 0 };
    const fragment = frame.type === frameType.headers ? fragmentOf(frame, payload) : payload;
    block.byteCount += frameHeaderBytes + payload.length;
    this.#requireWithinLimit(block.byteCount);
    this.#block = (frame.flags & flag.endHeaders) === 0 ? block : undefined;
    if (this.#block === undefined) return this.#rewrite(block, this.#fragments.complete(fragment));

    this.#fragments.append(fragment);
    return [];
  }

  #rewrite({ first, byteCount }: OpenBlock, encoded: Uint8Array): readonly Uint8Array[] {
    const fields = this.#reader.read(encoded);
    const resolvedBytes = fields.reduce((sum, field) => sum + encodedBytes(field), 0);
    this.#requireWithinLimit(resolvedBytes);

    this.#addedBytes += resolvedBytes - byteCount;
    if (this.#addedBytes > addedBytesMax) {
      throw new DecodeError(`http2: compressed headers expand by over ${addedBytesMax} bytes`);
    }

    const isFirst = first.streamId > this.#lastStreamId;
    this.#lastStreamId = Math.max(this.#lastStreamId, first.streamId);
    return encodeFrames(first, encodeHeaderBlock(this.#rules.rewrite(fields, isFirst)));
  }

  #requireWithinLimit(byteCount: number): void {
    const { blockBytesMax } = this.#rules;
    if (byteCount > blockBytesMax) throw new DecodeError(`http2: headers above ${blockBytesMax} bytes`);
  }
}

/** Copies pieces into one buffer. A view costs far more than a tiny piece, and retains the chunk that it arrived in. */
class PartialBytes {
  #buffer = new Uint8Array(0);
  length = 0;

  append(piece: Uint8Array): void {
    const length = this.length + piece.length;
    if (length > this.#buffer.length) {
      const grown = new Uint8Array(Math.max(length, 2 * this.length));
      grown.set(this.#buffer);
      this.#buffer = grown;
    }

    this.#buffer.set(piece, this.length);
    this.length = length;
  }

  /** Returns all pieces, and starts over. */
  complete(last: Uint8Array): Uint8Array {
    if (this.length === 0) return last;

    this.append(last);
    const whole = this.#buffer.subarray(0, this.length);
    this.#buffer = new Uint8Array(0);
    this.length = 0;
    return whole;
  }
}

/** Strips padding and the priority fields, which RFC 9113 deprecates, from the payload of a HEADERS frame. */
function fragmentOf({ flags }: FrameHeader, payload: Uint8Array): Uint8Array {
  const isPadded = (flags & flag.padded) !== 0;
  const start = (isPadded ? 1 : 0) + ((flags & flag.priority) === 0 ? 0 : 5);
  const end = payload.length - (isPadded ? (payload[0] ?? 0) : 0);
  if (start > end) throw new DecodeError("http2: padding longer than the frame");
  return payload.subarray(start, end);
}

function encodeFrames({ flags, streamId }: FrameHeader, block: Uint8Array): readonly Uint8Array[] {
  const output: Uint8Array[] = [];
  for (let at = 0; at === 0 || at < block.length; at += frameBytesMax) {
    const fragment = block.subarray(at, at + frameBytesMax);
    const isLast = at + frameBytesMax >= block.length;
    const header = new Uint8Array(frameHeaderBytes);
    const view = new DataView(header.buffer);
    view.setUint32(0, fragment.length * 256 + (at === 0 ? frameType.headers : frameType.continuation));
    view.setUint8(4, (at === 0 ? flags & flag.endStream : 0) | (isLast ? flag.endHeaders : 0));
    view.setUint32(5, streamId);
    output.push(header, fragment);
  }
  return output;
}

function decodeFrameHeader(bytes: Uint8Array): FrameHeader {
  const view = new DataView(bytes.buffer, bytes.byteOffset, frameHeaderBytes);
  return {
    length: view.getUint32(0) >>> 8,
    type: view.getUint8(3),
    flags: view.getUint8(4),
    streamId: view.getUint32(5) & 0x7f_ff_ff_ff,
  };
}
