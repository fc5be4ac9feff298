/** gRPC message framing in an HTTP/2 body: compression flag, length, message. Source: gRPC over HTTP/2. */
import { DecodeError, ProconsulError } from "../../lib/errors.ts";

const prefixBytes = 5;

/** Status codes that Proconsul returns. */
export const grpcStatus = {
  ok: 0,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;

/** Returns the canonical name of a status, such as `PERMISSION_DENIED`. */
export function grpcStatusName(status: number): string {
  const name = Object.entries(grpcStatus).find(([, code]) => code === status)?.[0];
  return name === undefined
    ? String(status)
    : name.replace(/[A-Z]/gu, (letter) => `_${letter}`).toUpperCase();
}

/** A message exceeds the receiver's size limit. */
export class GrpcTooLongError extends ProconsulError {
  readonly code = "grpc-too-long";
  constructor(byteCount: number, bytesMax: number) {
    super(`grpc: received message larger than max (${byteCount} vs. ${bytesMax})`);
  }
}

/** A message is compressed, which is not supported. */
export class GrpcCompressedError extends ProconsulError {
  readonly code = "grpc-compressed";
  constructor() {
    super("grpc: compressed messages are not supported");
  }
}

/** Splits a chunked body into messages. */
export class GrpcFrames {
  readonly #bytesMax: number;
  #parts: Uint8Array[] = [];
  #byteCount = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** True if an incomplete message is buffered. */
  get isPartial(): boolean {
    return this.#byteCount > 0;
  }

  get partialBytes(): number {
    return this.#byteCount;
  }

  /** Returns the messages completed by `bytes`. Throws `GrpcTooLongError` or `GrpcCompressedError`. */
  push(bytes: Uint8Array): readonly Uint8Array[] {
    this.#parts.push(bytes);
    this.#byteCount += bytes.length;
    const messages: Uint8Array[] = [];
    for (let wanted = this.#wanted(); this.#byteCount >= wanted; wanted = this.#wanted()) {
      const joined = this.#joined();
      messages.push(joined.subarray(prefixBytes, wanted));
      this.#parts = joined.length === wanted ? [] : [joined.subarray(wanted)];
      this.#byteCount = joined.length - wanted;
    }

    // A view of the next message's start would retain the completed messages.
    if (messages.length > 0 && this.isPartial) this.#parts = [new Uint8Array(this.#joined())];
    return messages;
  }

  /** Returns the size of the next frame, or of the prefix while that is incomplete. */
  #wanted(): number {
    if (this.#byteCount < prefixBytes) return prefixBytes;
    const first = this.#parts[0];
    const head = first !== undefined && first.length >= prefixBytes ? first : this.#joined();
    if (head[0] !== 0) throw new GrpcCompressedError();
    const length = new DataView(head.buffer, head.byteOffset, prefixBytes).getUint32(1);
    if (length > this.#bytesMax) throw new GrpcTooLongError(length, this.#bytesMax);
    return prefixBytes + length;
  }

  /** Concatenates the buffered chunks. Copies once per message, not once per chunk. */
  #joined(): Uint8Array {
    const [only] = this.#parts;
    if (only !== undefined && this.#parts.length === 1) return only;
    const joined = new Uint8Array(this.#byteCount);
    let at = 0;
    for (const part of this.#parts) {
      joined.set(part, at);
      at += part.length;
    }
    this.#parts = [joined];
    return joined;
  }
}

/** Prepends the frame prefix. */
export function encodeGrpcMessage(message: Uint8Array): Uint8Array {
  const framed = new Uint8Array(prefixBytes + message.length);
  new DataView(framed.buffer).setUint32(1, message.length);
  framed.set(message, prefixBytes);
  return framed;
}

/** Decodes a body that holds exactly one message. Throws `DecodeError`. */
export function decodeGrpcMessage(body: Uint8Array): Uint8Array {
  if (body.length < prefixBytes) throw new DecodeError("grpc: the body ends inside a prefix");
  if (body[0] !== 0) throw new DecodeError("grpc: compressed messages are not supported");
  const length = new DataView(body.buffer, body.byteOffset, body.length).getUint32(1);
  if (length !== body.length - prefixBytes) throw new DecodeError("grpc: the body is not one message");
  return body.subarray(prefixBytes);
}
