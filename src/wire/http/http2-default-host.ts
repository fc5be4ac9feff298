/**
 * Adds a `host` field to HTTP/2 requests that have neither it nor `:authority`, such as HAProxy's health checks. Go
 * serves them, and the runtimes reset them before any handler runs.
 *
 * Only the leading requests of a connection are completed. Once a request has named a host, HPACK's dynamic table may
 * hold it, and finding it would take a whole decoder. Sources: RFC 9113 sections 4.1, 6.2 and 8.3.1; RFC 7541.
 */
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { byteString, bytesOf, type ByteString } from "../../lib/bytes/byte-string.ts";

const prefaceBytes = 24;
const frameHeadBytes = 9;
/** The default of SETTINGS_MAX_FRAME_SIZE, which the server keeps. */
const payloadBytesMax = 16_384;
const frameType = { headers: 1, continuation: 9 };
const flag = { endHeaders: 0x04, padded: 0x08, priority: 0x20 };
/** `:authority` and `host`: their indexes in the static table, and their names, plain and Huffman-coded. */
const hostIndexes: readonly number[] = [1, 38];
const hostNames: readonly string[] = [
  ":authority",
  "host",
  "\xb8\x3b\x53\x39\xec\x32\x7d\x7f",
  "\x9c\xe8\x4f",
];
/** `host: invalid`, as a literal that leaves the dynamic table unchanged. The name is reserved by RFC 6761. */
const hostField = bytesOf("\x0f\x17\x07invalid" as ByteString);

/** Filters the input of one connection. Holds back at most one frame. */
export class DefaultHost {
  #held: Uint8Array = new Uint8Array(0);
  /** Bytes to pass before the next frame. Infinite once the filter is done. */
  #passBytes = prefaceBytes;
  #lastStreamId = 0;

  /** Returns the bytes for the session, which may be none. */
  push(received: Uint8Array): Uint8Array {
    if (this.#passBytes === Infinity) return received;
    let input = this.#held.length === 0 ? received : joinBytes([this.#held, received]);
    const output: Uint8Array[] = [];
    for (;;) {
      const passed = input.subarray(0, Math.min(this.#passBytes, input.length));
      output.push(passed);
      this.#passBytes -= passed.length;
      input = input.subarray(passed.length);
      if (input.length < frameHeadBytes) break;
      const payloadBytes = viewOf(input).getUint32(0) >>> 8;
      const frameBytes = frameHeadBytes + payloadBytes;
      if (input[3] !== frameType.headers) this.#passBytes = frameBytes;
      else if (payloadBytes > payloadBytesMax) this.#passBytes = Infinity;
      else if (input.length < frameBytes) break;
      else {
        output.push(...this.#complete(input.subarray(0, frameBytes)));
        input = input.subarray(frameBytes);
      }
    }
    this.#held = Uint8Array.from(input);
    return joinBytes(output);
  }

  /** The field goes into a CONTINUATION frame, so that the length and the padding of `frame` stay valid. */
  #complete(frame: Uint8Array): readonly Uint8Array[] {
    const flags = frame[4] ?? 0;
    const streamId = viewOf(frame).getUint32(5);
    const isPadded = (flags & flag.padded) !== 0;
    const start = frameHeadBytes + (isPadded ? 1 : 0) + ((flags & flag.priority) === 0 ? 0 : 5);
    const block = frame.subarray(
      start,
      Math.max(0, frame.length - (isPadded ? (frame[frameHeadBytes] ?? 0) : 0)),
    );
    if ((flags & flag.endHeaders) === 0 || !lacksHost(block)) {
      this.#passBytes = Infinity;
      return [frame];
    }
    const isTrailer = streamId <= this.#lastStreamId;
    if (isTrailer) return [frame];
    this.#lastStreamId = streamId;
    const continuation = Uint8Array.of(0, 0, hostField.length, frameType.continuation, flag.endHeaders);
    const opening = Uint8Array.from(frame).fill(flags & ~flag.endHeaders, 4, 5);
    return [opening, continuation, frame.subarray(5, frameHeadBytes), hostField];
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Returns false for a truncated block too, which the runtime then rejects. */
function lacksHost(block: Uint8Array): boolean {
  let at = 0;
  const readInteger = (prefixMax: number): number => {
    let value = (block[at++] ?? 0) & prefixMax;
    for (let weight = 1, hasMore = value === prefixMax; hasMore; weight *= 128) {
      const byte = block[at++] ?? 0;
      value += (byte & 0x7f) * weight;
      hasMore = byte >= 0x80;
    }
    return value;
  };

  const readString = (): Uint8Array => {
    const length = readInteger(0x7f);
    at += length;
    return block.subarray(at - length, at);
  };

  while (at < block.length) {
    const first = block[at] ?? 0;
    const isTableSize = first >> 5 === 1;
    const isIndexed = first >= 0x80;
    const index = readInteger(isIndexed ? 0x7f : first >= 0x40 ? 0x3f : isTableSize ? 0x1f : 0x0f);
    if (isTableSize) continue;
    if (index === 0 ? hostNames.includes(byteString(readString())) : hostIndexes.includes(index)) {
      return false;
    }
    if (!isIndexed) readString();
  }
  return at === block.length;
}
