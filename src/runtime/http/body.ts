/**
 * Buffers one request body between the socket and the handler.
 *
 * Data that arrives before the handler reads is buffered up to a limit, then the connection pauses. An unread body is
 * discarded.
 */
import { systemClock } from "../clock.ts";
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";
import { BodyTooLargeError, DecodeError } from "../../lib/errors.ts";
import { ChunkedDecoder } from "../../wire/http/chunked.ts";
import type { BodyFraming } from "../../wire/http/header-fields.ts";
import { BodyBlocks } from "./body-blocks.ts";

/** Buffer limit before the handler starts reading. */
const bufferedBytesMax = 64 * 1024;
/** Maximum bytes discarded to keep the connection alive. Beyond that it is closed, as in Consul. */
const discardedBytesMax = 256 * 1024;
/** The rest of a larger body is collected in `BodyBlocks`, and all is copied into one buffer in time slices. */
const joinedAtOnceBytesMax = 2 * 1024 * 1024;

/** Least growth between two reports of progress. */
const progressStepBytes = 64 * 1024;

interface Reading {
  readonly bytesMax: number;
  readonly onProgress: ((bytes: number) => void) | undefined;
  reportedBytes: number;
  readonly resolve: (bytes: Uint8Array | Promise<Uint8Array>) => void;
  readonly reject: (error: Error) => void;
}

const nothing = new Uint8Array();

export class RequestBody {
  /** Remaining bytes: 0 for a chunked body, and `Infinity` for one that lasts until `end`. */
  #left: number;
  readonly #length: number | undefined;
  readonly #chunks: ChunkedDecoder | undefined;
  #parts: Uint8Array[] = [];
  /** The bytes that follow `#parts`. */
  #blocks: BodyBlocks | undefined;
  #size = 0;
  #discarded = 0;
  /** Bytes that `readPart` has returned. */
  #passed = 0;
  /** Present while `readPart` waits. */
  #wake: (() => void) | undefined;
  #isDiscarding = false;
  #awaitsEnd = false;
  #failure: Error | undefined;
  #reading: Reading | undefined;
  readonly #wanted: () => void;

  /** `wanted` is called when the handler reads a body that is still incomplete. */
  constructor(framing: BodyFraming, wanted: () => void) {
    this.#wanted = wanted;
    this.#length = framing.kind === "length" ? framing.bytes : framing.kind === "none" ? 0 : undefined;
    this.#left = this.#length ?? 0;
    this.#chunks = framing.kind === "chunked" ? new ChunkedDecoder() : undefined;
  }

  get isComplete(): boolean {
    return this.#chunks === undefined ? this.#left === 0 && !this.#awaitsEnd : this.#chunks.isDone;
  }

  /** True if the buffer limit is exceeded and the handler is not reading. */
  get isFull(): boolean {
    return this.#size > bufferedBytesMax && !this.#isWanted;
  }

  /** Payload bytes received, including discarded ones. */
  get receivedBytes(): number {
    return this.#size + this.#discarded + this.#passed;
  }

  /** True while an incomplete body is being read or drained. */
  get isAwaited(): boolean {
    return !this.isComplete && this.#isWanted;
  }

  get #isWanted(): boolean {
    return this.#reading !== undefined || this.#wake !== undefined || this.#isDiscarding;
  }

  /** True if draining the body would exceed `discardedBytesMax`. */
  get isTooLongToDiscard(): boolean {
    return this.#discarded + this.#left > discardedBytesMax;
  }

  /** Consumes input and returns the number of bytes that belong to this body. Throws `HttpSyntaxError`. */
  push(bytes: Uint8Array): number {
    let used: number;
    if (this.#chunks === undefined) {
      used = Math.min(this.#left, bytes.length);
      this.#left -= used;
      this.#take(used === bytes.length ? bytes : bytes.subarray(0, used));
    } else {
      const parts: Uint8Array[] = [];
      used = this.#chunks.push(bytes, parts);
      for (const part of parts) this.#take(part);
    }
    if (this.isComplete) this.#deliver();
    return used;
  }

  /** Keeps the body incomplete until `end`: in HTTP/2, a reset may follow the declared bytes. Call it before `push`. */
  awaitEnd(): void {
    this.#awaitsEnd = true;
    if (this.#length === 0) this.#left = Infinity;
  }

  /** Marks the end of the input. Fails a body that is shorter than declared. */
  end(): void {
    const isShort = this.#left > 0 && this.#left !== Infinity;
    if (isShort || this.#failure !== undefined) return this.fail("unexpected EOF");
    this.#awaitsEnd = false;
    this.#left = 0;
    this.#deliver();
  }

  /** Reads the whole body. Rejects with `BodyTooLargeError`, or `DecodeError` if it is truncated or malformed. */
  read(bytesMax: number, onProgress?: (bytes: number) => void): Promise<Uint8Array> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (Math.max(this.#length ?? 0, this.#size) > bytesMax) {
      this.discard();
      return Promise.reject(new BodyTooLargeError(bytesMax));
    }
    if (this.isComplete) return Promise.resolve(this.#joined());
    return new Promise((resolve, reject) => {
      this.#reading = { bytesMax, onProgress, reportedBytes: 0, resolve, reject };
      this.#wanted();
    });
  }

  /** Takes the buffered bytes, or waits for some. Returns none at the end. Rejects with `DecodeError`. */
  async readPart(): Promise<Uint8Array> {
    if (!this.isComplete && this.#failure === undefined && (this.#size === 0 || this.#isDiscarding)) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.#wanted();
      });
      this.#wake = undefined;
    }
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#isDiscarding) throw new DecodeError("the request body was discarded");

    const part = this.#joined();
    this.#parts = [];
    this.#passed += this.#size;
    this.#size = 0;
    if (!this.isComplete) this.#wanted();
    return part;
  }

  /** Returns the body if it is complete and at most `bytesMax` long. */
  peek(bytesMax: number): Uint8Array | undefined {
    return this.isComplete && this.#size <= bytesMax ? this.#joined() : undefined;
  }

  /** Drops buffered and future data. */
  discard(): void {
    this.#isDiscarding = true;
    this.#drop();
  }

  /** Frees an incomplete or large body after its response, since the connection may keep its request. */
  release(): void {
    if (!this.isComplete || this.#size > bufferedBytesMax) this.discard();
  }

  /** Fails an incomplete body as truncated or malformed. */
  fail(text: string): void {
    if (this.isComplete) return;
    this.#failure = new DecodeError(text);
    this.#reading?.reject(this.#failure);
    this.#reading = undefined;
    this.#drop();
  }

  #drop(): void {
    this.#wake?.();
    this.#parts = [];
    this.#blocks?.[Symbol.dispose]();
    this.#blocks = undefined;
  }

  #take(part: Uint8Array): void {
    if (part.length === 0) return;
    if (this.#isDiscarding) {
      this.#discarded += part.length;
      return;
    }
    this.#size += part.length;
    const reading = this.#reading;
    if (reading !== undefined && this.#size > joinedAtOnceBytesMax) {
      (this.#blocks ??= new BodyBlocks()).append(part);
    } else this.#parts.push(part);
    if (reading === undefined) return this.#wake?.();
    if (this.#size <= reading.bytesMax) {
      if (this.#size - reading.reportedBytes < progressStepBytes) return;
      reading.reportedBytes = this.#size;
      return reading.onProgress?.(this.#size);
    }
    this.#reading = undefined;
    this.discard();
    reading.reject(new BodyTooLargeError(reading.bytesMax));
  }

  #deliver(): void {
    this.#wake?.();
    this.#reading?.resolve(this.#size > joinedAtOnceBytesMax ? this.#joinSliced() : this.#joined());
    this.#reading = undefined;
  }

  async #joinSliced(): Promise<Uint8Array> {
    using blocks = this.#blocks;
    this.#blocks = undefined;
    this.#parts = this.#parts.concat(blocks?.parts() ?? []);
    const joined = await systemClock.slicer.run(joinBytesSliced(this.#parts));
    if (!this.#isDiscarding) this.#parts = [joined];
    return joined;
  }

  #joined(): Uint8Array {
    const [first] = this.#parts;
    const joined =
      first === undefined ? nothing : this.#parts.length === 1 ? first : Buffer.concat(this.#parts);
    this.#parts = [joined];
    return joined;
  }
}
