/**
 * Serves one HTTP/1.x connection, handling its requests one at a time and in order.
 *
 * This hot path avoids `node:http`, whose request and response objects cost more than a small read does (measured with
 * 32 clients: 101 k/s bare, 150 k/s on the raw socket). A response is sent in one write. `wire/http` does the strict
 * parsing.
 *
 * - A pipelined request waits until the previous response is written.
 * - A disconnect aborts `signal`. So does a half-close after a short delay, because a dead client looks the same. The
 *   handler's response is still sent, and so are the responses to the requests that arrived before the half-close.
 * - After a syntax error, or a response to a request with an unread body, the connection closes. It half-closes and
 *   discards input briefly first, because a reset could overtake the response.
 */
import type { Socket } from "node:net";
import type { HttpBody, HttpResponse } from "../../http/types.ts";
import type { RepeatCache } from "../../lib/retention/repeat-cache.ts";
import { RequestHeadParser } from "../../wire/http/request-head.ts";
import { hasBody, errorBody, statusLine, type FieldRenderer } from "../../wire/http/response-head.ts";
import { HttpSyntaxError } from "../../wire/http/syntax-error.ts";
import type { RequestBody } from "./body.ts";
import type { Channel } from "./channel.ts";
import { ConnectionRequest } from "./connection-request.ts";
import { SlowClientDetector, type SweepRules } from "./slow-clients.ts";
import type { HttpDate } from "./date.ts";
import { gzipParts, inlineGzipBytesMax, shouldCompressParts, withGzipHeader, type Gzip } from "./gzip.ts";
import { HttpInput } from "./input.ts";
import { refusalOf, type HttpRefusal } from "./refusals.ts";
import { RepeatedResponse } from "./repeated-response.ts";
import type { LastResponse } from "./last-response.ts";
import { peerHost } from "../../lib/net.ts";
import { startBackgroundTimer } from "../timer.ts";
import { armDownload, disarmDownload, downloadPieces } from "./download.ts";
import { spoolDownload } from "./spool.ts";

/** Pipelined bytes buffered behind a request or an unread response before the socket pauses. */
const pipelinedBytesMax = 64 * 1024;
/** Delay between a client's half-close and aborting its request. */
const halfClosedMs = 250;
/** Time to discard input after the last response is sent. */
const lingerMs = 500;
/** Large bodies are written in pieces of this size. Each drained piece resets the write timeout. */
const pieceBytes = 1024 * 1024;
/** Bodies up to this size share one write with their head. Above it, copying costs more than a second write. */
const joinedBytesMax = 32 * 1024;

export interface ConnectionOptions {
  /** Called for each client that is rejected before reaching a handler, or dropped. */
  readonly refused: (reason: HttpRefusal) => void;
  readonly headBytesMax: number;
  /** Write timeout: a client that reads nothing for this long is dropped. */
  readonly unreadMs: number;
  readonly date: HttpDate;
  readonly fields: FieldRenderer;
  readonly last: LastResponse;
  readonly gzip: Gzip;
  readonly repeats: RepeatCache<RepeatedResponse> | undefined;
}

export class HttpConnection {
  readonly reportsSent = true;
  readonly #socket: Socket;
  readonly #options: ConnectionOptions;
  readonly #channel: Channel;
  readonly #heads = new RequestHeadParser();
  readonly #input = new HttpInput();
  readonly #watch = new SlowClientDetector();
  #remotePort: number | undefined;
  #remoteAddress: string | undefined;
  #requestCount = 0;
  /** The request in progress. */
  #current: ConnectionRequest | undefined;
  /** The response is written, but the request body is still being discarded. */
  #isDraining = false;
  #isAdvancing = false;
  /** No further requests are accepted. */
  #isClosing = false;
  /** The client has closed its sending side. */
  #hasEnded = false;
  /** The client is presumed disconnected. */
  #isGone = false;
  #goneTimer: ReturnType<typeof setTimeout> | undefined;
  /** Close after the current response. */
  #isLast = false;
  #abort: AbortController | undefined;
  #lingerTimer: ReturnType<typeof setTimeout> | undefined;
  /** Runs while the socket's write buffer is full. */
  #unreadTimer: Disposable | undefined;
  /** Reports the response whose end is still in the write buffer. */
  #onFlushed: (() => void) | undefined;

  constructor(socket: Socket, options: ConnectionOptions, channel: Channel) {
    this.#socket = socket;
    this.#options = options;
    this.#channel = channel;
    socket.on("data", (bytes: Buffer) => {
      const isIdle = this.#current === undefined && this.#input.length === 0 && !this.#isClosing;
      if (!isIdle || this.#isLast || channel.divert?.(bytes) !== true) this.receive(bytes);
    });
    socket.on("end", () => this.#ended());
    socket.on("drain", () => {
      this.#flushed();
      this.#advance();
    });
    socket.on("finish", () => this.#linger());
    // `close` follows.
    socket.on("error", () => undefined);
    socket.on("close", () => this.#closed());
  }

  /** Closes the connection, after the current response if there is one. */
  end(): void {
    this.#isLast = true;
    if (this.#current !== undefined && !this.#isDraining) return;
    if (this.#socket.writableLength > 0) this.#finish();
    else this.#socket.destroy();
  }

  /** Drops a slow or idle client. Call once per sweep. */
  sweep(rules: SweepRules): void {
    if (this.#isClosing) return;
    const body = this.#current?.content;
    const awaitsHead =
      this.#current === undefined && this.#input.length > 0 && !this.#socket.writableNeedDrain;
    const problem = this.#watch.sweep({ body, awaitsHead, requestCount: this.#requestCount }, rules);
    if (problem === "idle") this.end();
    else if (problem === "slow head") this.#refuse(new HttpSyntaxError(408, "Request Timeout"));
    else if (problem === "slow body" && body !== undefined) {
      this.#options.refused("slow_body");
      this.#refuseBody(body, new HttpSyntaxError(408, "timed out reading the request body"));
    }
  }

  get remoteAddress(): string {
    return (this.#remoteAddress ??= peerHost(this.#socket.remoteAddress));
  }

  get remotePort(): number | undefined {
    return (this.#remotePort ??= this.#socket.remotePort);
  }

  /** Aborts when the client disconnects. Shared by all requests of the connection. */
  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.#isGone || this.#socket.destroyed) this.#abort.abort();
    return this.#abort.signal;
  }

  sendContinue(): void {
    this.#write("HTTP/1.1 100 Continue\r\n\r\n");
  }

  resume(): void {
    if (this.#socket.isPaused()) this.#socket.resume();
  }

  receive(bytes: Buffer): void {
    if (this.#isClosing) return;
    let rest = bytes;
    const body = this.#current?.content;
    if (body !== undefined && !body.isComplete) {
      try {
        rest = bytes.subarray(body.push(bytes));
      } catch (error) {
        return this.#refuseBody(body, error);
      }
      if (body.isFull) this.#socket.pause();
      if (this.#isDraining) this.#drained(body);
    }
    if (rest.length > 0) this.#input.append(rest);
    this.#advance();
  }

  /** Starts every complete request that may start. Iterative, because clients may pipeline thousands. */
  #advance(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    try {
      while (this.#mayStart()) {
        const text = this.#input.takeHead();
        if ((text ?? this.#input).length > this.#options.headBytesMax) {
          throw new HttpSyntaxError(431, "Request Header Fields Too Large");
        }
        if (text === undefined) break;
        if (!this.#repeat(text)) this.#begin(text);
      }
    } catch (error) {
      this.#refuse(error);
    } finally {
      this.#isAdvancing = false;
    }
    const awaitsDrain = this.#input.length > 0 && this.#socket.writableNeedDrain;
    const isBlocked = (this.#current !== undefined || awaitsDrain) && !this.#isClosing;
    if (isBlocked && this.#input.length > pipelinedBytesMax) this.#socket.pause();
    else if (this.#current === undefined) this.resume();
    if (this.#hasEnded && this.#current === undefined && !awaitsDrain) this.#finish();
  }

  #mayStart(): boolean {
    return (
      this.#current === undefined &&
      !this.#isClosing &&
      this.#input.length > 0 &&
      // Backpressure: no more responses until the client reads.
      !this.#socket.writableNeedDrain
    );
  }

  /** Sends a permitted response to the same request again. Returns false if there is none. */
  #repeat(text: string): boolean {
    const { repeats, date } = this.#options;
    if (repeats === undefined || this.#isLast || this.#hasEnded || !text.startsWith("GET ")) return false;
    const response = repeats.find(text, performance.now());
    if (response === undefined) return false;
    this.#requestCount += 1;
    this.#write(response.bytes(date.text()));
    return true;
  }

  #begin(text: string): void {
    const request = new ConnectionRequest(this, this.#heads.parse(text), text);
    request.askForPermit(this.#options.repeats);
    this.#current = request;
    this.#requestCount += 1;
    if (!request.content.isComplete && this.#input.length > 0) {
      this.#input.consume(request.content.push(this.#input.pending()));
    }
    if (this.#hasEnded) this.#cutOff(request);
    const reply = this.#channel.app(request);
    if (reply instanceof Promise) void reply.then((one) => this.#respond(request, one));
    else this.#respond(request, reply);
  }

  #respond(request: ConnectionRequest, response: HttpResponse): void {
    if (this.#socket.destroyed) return response.download?.release();
    const { body } = response;
    const { content } = request;
    const keeps =
      request.keepsAlive &&
      (!this.#hasEnded || this.#input.length > 0) &&
      !this.#isLast &&
      !this.#isClosing &&
      (content.isComplete || (!content.isTooLongToDiscard && !request.awaitsContinue));
    if (typeof body === "string" || body instanceof Uint8Array) {
      const rest = this.#send(request, { status: response.status, headers: response.headers, body }, keeps);
      if (rest === undefined) this.#completeRequest(request, keeps);
      else this.#awaitResponse(request, rest, keeps);
      return;
    }

    const { download } = response;
    const framing = download && armDownload(this.#socket, download, request);
    if (download !== undefined && framing === "spooled") {
      // The temporary file lasts as long as the connection.
      this.#isLast = true;
      void spoolDownload({ ...response, body, download }, this.#socket).then((one) =>
        this.#respond(request, one),
      );
      return;
    }

    const sizeBytes = framing === "sized" ? download?.sizeBytes : undefined;
    const sent = this.#stream(request, { response, body, keeps, sizeBytes }).finally(download?.release);
    this.#awaitResponse(request, sent, keeps && request.head.minor === 1);
  }

  /** `sent` resolves to true if the whole response was written. */
  #awaitResponse(request: ConnectionRequest, sent: Promise<boolean>, keeps: boolean): void {
    sent.then(
      (isComplete) => (isComplete ? this.#completeRequest(request, keeps) : this.#socket.destroy()),
      // The body source failed midway. Closing the connection is the only way to signal that.
      () => this.#socket.destroy(),
    );
  }

  #completeRequest({ content, sent }: ConnectionRequest, keeps: boolean): void {
    if (sent !== undefined && this.#socket.writableNeedDrain) this.#onFlushed = sent;
    else sent?.();
    content.release();
    if (!keeps) return this.#finish();
    if (content.isComplete) this.#current = undefined;
    else this.#isDraining = true;
    if (this.#input.length <= pipelinedBytesMax) this.resume();
    this.#advance();
  }

  #drained(body: RequestBody): void {
    if (body.isComplete) {
      this.#isDraining = false;
      this.#current = undefined;
    } else if (body.isTooLongToDiscard) this.#finish();
  }

  #headLines(request: ConnectionRequest, { status, headers }: HttpResponse, keeps: boolean): string {
    const { minor } = request.head;
    const connection = keeps ? (minor === 0 ? "Connection: keep-alive\r\n" : "") : "Connection: close\r\n";
    const { fields, date } = this.#options;
    return `${statusLine(minor, status)}${fields.render(headers)}Vary: Accept-Encoding\r\nDate: ${date.text()}\r\n${connection}`;
  }

  /** Returns `undefined` if fully written, else a promise that is true once the rest is written. */
  #send(
    request: ConnectionRequest,
    response: HttpResponse & { readonly body: string | Uint8Array },
    keeps: boolean,
  ): Promise<boolean> | undefined {
    let { body } = response;
    const { gzip, last, date } = this.#options;
    const encodings = request.header("accept-encoding");
    const isCommon = keeps && request.takesCommonResponse && body.length <= joinedBytesMax;
    const same = isCommon ? last.find(response, encodings) : undefined;
    if (same !== undefined) return void this.#write(same.bytes(date.text()));

    let lines = this.#headLines(request, response, keeps);
    if (!hasBody(response.status)) {
      this.#write(`${lines}\r\n`);
      return undefined;
    }

    if (gzip.shouldCompressResponse(request, response, body)) {
      if (body.length > inlineGzipBytesMax) {
        const packed = withGzipHeader(response);
        return gzip
          .compressLarge(body)
          .then(
            (bytes) =>
              !this.#socket.destroyed && (this.#send(request, { ...packed, body: bytes }, keeps) ?? true),
          );
      }
      body = gzip.compress(body);
      lines += "Content-Encoding: gzip\r\n";
    }

    const size = typeof body === "string" ? Buffer.byteLength(body) : body.length;
    const head = `${lines}Content-Length: ${size}\r\n\r\n`;
    if (isCommon) last.record(head, body);
    if (request.repeat !== undefined && keeps) {
      request.storeRepeat(this.#options.repeats, head.length + size, () => new RepeatedResponse(head, body));
    }

    if (request.method === "HEAD" || size === 0) this.#write(head);
    else if (size > pieceBytes) {
      this.#write(head);
      return this.#writePieces(typeof body === "string" ? Buffer.from(body) : body);
    } else if (typeof body === "string") this.#write(head + body);
    else if (size > joinedBytesMax) {
      this.#write(head);
      this.#write(body);
    } else this.#write(Buffer.concat([Buffer.from(head), body]));
    return undefined;
  }

  async #writePieces(body: Uint8Array): Promise<boolean> {
    for (let at = 0; at < body.length; at += pieceBytes) {
      if (this.#socket.destroyed) return false;
      const isLast = at + pieceBytes >= body.length;
      if (!this.#write(body.subarray(at, at + pieceBytes)) && !isLast) await this.#writable();
    }
    return true;
  }

  /** Returns false if the write buffer is full. */
  #write(bytes: string | Uint8Array): boolean {
    const hasRoom = this.#socket.write(bytes);
    if (!hasRoom) this.#startWriteTimeout();
    return hasRoom;
  }

  #startWriteTimeout(): void {
    if (this.#unreadTimer !== undefined) return;
    this.#unreadTimer = startBackgroundTimer(this.#options.unreadMs, () => {
      this.#options.refused("unread");
      this.#socket.destroy();
    });
  }

  #flushed(): void {
    this.#clearWriteTimeout();
    this.#onFlushed?.();
    this.#onFlushed = undefined;
  }

  #clearWriteTimeout(): void {
    this.#unreadTimer?.[Symbol.dispose]();
    this.#unreadTimer = undefined;
  }

  /** Returns true if the whole body was written. */
  async #stream(
    request: ConnectionRequest,
    {
      response,
      body,
      keeps,
      sizeBytes,
    }: {
      readonly response: HttpResponse;
      readonly body: Exclude<HttpBody, string | Uint8Array>;
      readonly keeps: boolean;
      readonly sizeBytes: number | undefined;
    },
  ): Promise<boolean> {
    const { download } = response;
    const length = sizeBytes === undefined ? "" : `Content-Length: ${sizeBytes}\r\n`;
    const isChunked = request.head.minor === 1 && length === "";
    const isGzip = shouldCompressParts(request, response);
    const lines =
      this.#headLines(request, response, keeps && request.head.minor === 1) +
      (isGzip ? "Content-Encoding: gzip\r\n" : "");
    this.#write(`${lines}${isChunked ? "Transfer-Encoding: chunked\r\n" : length}\r\n`);

    const parts = download === undefined ? body : downloadPieces(body, download, this.#socket);
    const isComplete =
      request.method === "HEAD" || (await this.#writeParts(isGzip ? gzipParts(parts) : parts, isChunked));
    if (isComplete && download !== undefined) disarmDownload(this.#socket);
    return isComplete;
  }

  async #writeParts(parts: AsyncIterable<Uint8Array | string>, isChunked: boolean): Promise<boolean> {
    let turnMs = performance.now();
    for await (const part of parts) {
      if (this.#socket.destroyed) return false;
      const bytes = typeof part === "string" ? Buffer.from(part) : part;
      if (bytes.length === 0) continue;
      if (!(isChunked ? this.#writeChunk(bytes) : this.#write(bytes))) await this.#writable();
      else if (performance.now() - turnMs < yieldAfterMs) continue;
      // Yields to the event loop, or a fast reader would starve other clients.
      else await new Promise<void>((resolve) => void (this.#channel.defer ?? setImmediate)(resolve));
      turnMs = performance.now();
    }

    if (isChunked) this.#write("0\r\n\r\n");
    return !this.#socket.destroyed;
  }

  #writeChunk(bytes: Uint8Array): boolean {
    const size = Buffer.from(`${bytes.length.toString(16)}\r\n`);
    if (bytes.length <= copiedChunkBytesMax) return this.#write(Buffer.concat([size, bytes, crlf]));
    this.#write(size);
    this.#write(bytes);
    return this.#write(crlf);
  }

  #writable(): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        this.#socket.off("drain", done);
        this.#socket.off("close", done);
        resolve();
      };
      this.#socket.on("drain", done);
      this.#socket.on("close", done);
    });
  }

  /** Fails the handler's read of a malformed body, and closes after its response. */
  #refuseBody(body: RequestBody, error: unknown): void {
    if (!(error instanceof HttpSyntaxError)) throw error;
    if (this.#isDraining || this.#current === undefined) return this.#finish();
    this.#isClosing = true;
    body.fail(error.message);
    body.discard();
  }

  #refuse(error: unknown): void {
    if (!(error instanceof HttpSyntaxError)) throw error;
    if (this.#isClosing || this.#socket.destroyed) return;
    this.#options.refused(refusalOf(error));
    const text = errorBody(error.status, error.message);
    this.#write(
      `${statusLine(1, error.status)}Content-Type: text/plain; charset=utf-8\r\nDate: ${this.#options.date.text()}\r\nConnection: close\r\nContent-Length: ${Buffer.byteLength(text)}\r\n\r\n${text}`,
    );
    this.#finish();
  }

  /** Half-closes after flushing, then closes fully when the client does or after `lingerMs`. */
  #finish(): void {
    this.#isClosing = true;
    this.#current = undefined;
    if (this.#hasEnded && this.#socket.writableLength === 0) return void this.#socket.destroy();
    if (this.#socket.writableLength > 0) this.#startWriteTimeout();
    this.#socket.end();
    this.resume();
  }

  /** Runs once the output is flushed and half-closed. */
  #linger(): void {
    this.#flushed();
    if (this.#hasEnded) return void this.#socket.destroy();
    this.#lingerTimer ??= setTimeout(() => this.#socket.destroy(), lingerMs);
    this.#lingerTimer.unref();
  }

  #ended(): void {
    this.#hasEnded = true;
    if (this.#isDraining) this.#finish();
    else if (this.#current === undefined) this.#advance();
    else this.#cutOff(this.#current);
  }

  /** Tells a request that no more input follows. */
  #cutOff(request: ConnectionRequest): void {
    request.content.fail("unexpected EOF");
    request.hasEnded = true;
    request.onEnded?.();
    this.#goneTimer ??= setTimeout(() => this.#gone(), halfClosedMs);
    this.#goneTimer.unref();
  }

  #gone(): void {
    this.#isGone = true;
    this.#abort?.abort();
  }

  #closed(): void {
    this.#hasEnded = true;
    this.#isClosing = true;
    clearTimeout(this.#lingerTimer);
    this.#clearWriteTimeout();
    clearTimeout(this.#goneTimer);
    this.#gone();
    this.#current?.content.fail("unexpected EOF");
    this.#channel.close?.();
  }
}

/** Approximate time that a streamed body may hold the event loop. */
const yieldAfterMs = 1;
/** Copying a larger chunk into its frame costs more than two further writes. */
const copiedChunkBytesMax = 65_536;
const crlf = Buffer.from("\r\n");
