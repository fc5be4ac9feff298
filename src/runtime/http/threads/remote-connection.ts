/** The main thread's side of a connection on an HTTP thread: passes its requests to the app. */
import type { App } from "../../../http/app.ts";
import type { Download, HttpRequest, HttpResponse, RepeatRequest } from "../../../http/types.ts";
import { unreachable } from "../../../lib/assert.ts";
import { BodyTooLargeError, DecodeError } from "../../../lib/errors.ts";
import { RequestHeadParser, type RequestHead } from "../../../wire/http/request-head.ts";
import { HeadRequest } from "../connection-request.ts";
import type { Chunk, FromConnection, ToConnection } from "./messages.ts";

export interface RemoteDeps {
  readonly app: App;
  readonly headers: HeaderRenderer;
  readonly send: (message: ToConnection) => void;
}

/** A streamed body runs this far ahead of the socket. On a busy host, a round trip for each part would dominate. */
const aheadLengthMax = 1024 * 1024;
/** One part at a time: a socket has thousands of streams, and its budget counts only parts that are being written. */
const http2AheadLengthMax = 1;
/** Counted for each part, so that tiny parts fill the window too. */
const partOverhead = 4096;

interface Peer {
  readonly id: number;
  readonly address: string;
  readonly port: number | undefined;
  readonly isHttp2?: boolean;
}

export class RemoteConnection {
  readonly peer: Peer;
  hasEnded = false;
  onEnded: (() => void) | undefined;
  readonly #deps: RemoteDeps;
  readonly #heads = new RequestHeadParser();
  #abort: AbortController | undefined;
  #isGone = false;
  #isClosed = false;
  #reading:
    | (ReturnType<typeof Promise.withResolvers<Uint8Array>> & {
        readonly bytesMax: number;
        readonly onProgress: ((bytes: number) => void) | undefined;
      })
    | undefined;
  /** The streamed body of the current response, and its iterator once the thread has pulled. */
  #stream: AsyncIterable<Chunk> | undefined;
  #streaming: AsyncIterator<Chunk> | undefined;
  #download: Download | undefined;
  /** Length of the parts that are sent and not yet written. */
  #aheadLength = 0;
  #isPumping = false;
  #sent: (() => void) | undefined;

  constructor(peer: Peer, deps: RemoteDeps) {
    this.peer = peer;
    this.#deps = deps;
  }

  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.#isGone) this.#abort.abort();
    return this.#abort.signal;
  }

  receive(message: FromConnection): void {
    switch (message[0]) {
      case "request": {
        const [, , text, isWanted, body] = message;
        const repeat = isWanted ? { isWanted } : undefined;
        this.onEnded = undefined;
        return this.#handle(new RemoteRequest(this, this.#heads.parse(text), { repeat, body }));
      }

      case "progress":
        return this.#reading?.onProgress?.(message[2]);
      case "body":
        this.#reading?.resolve(message[2]);
        this.#reading = undefined;
        return;
      case "unreadable":
        return this.#failRead(message[2]);

      case "pull":
        return this.#pull(message[2]);
      case "sent":
        this.#sent?.();
        this.#sent = undefined;
        return;

      case "ended":
        this.hasEnded = true;
        return this.onEnded?.();
      case "aborted":
        return this.#gone();
      case "closed":
        return this.close();
      default:
        unreachable(message);
    }
  }

  /** Asks the thread for the current request's body. */
  read(bytesMax: number, onProgress?: (bytes: number) => void): Promise<Uint8Array> {
    if (this.#isClosed) return Promise.reject(new DecodeError("unexpected EOF"));
    this.#reading = { ...Promise.withResolvers(), bytesMax, onProgress };
    this.#deps.send(["read", this.peer.id, bytesMax, onProgress !== undefined]);
    return this.#reading.promise;
  }

  readPart(): Promise<Uint8Array> {
    if (this.#isClosed) return Promise.reject(new DecodeError("unexpected EOF"));
    this.#reading = { ...Promise.withResolvers(), bytesMax: Infinity, onProgress: undefined };
    this.#deps.send(["readPart", this.peer.id]);
    return this.#reading.promise;
  }

  /** See `HttpRequest.onSent`. */
  onSent(sent: () => void): boolean {
    if (this.peer.isHttp2 === true) return false;
    this.#sent = sent;
    this.#deps.send(["track", this.peer.id]);
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#gone();
    this.#failRead("unexpected EOF");
    this.#download?.release();
    // The client is gone, so a failure of the source has no recipient.
    this.#streaming?.return?.().catch(() => undefined);
  }

  #gone(): void {
    this.#isGone = true;
    this.#abort?.abort();
  }

  #failRead(problem: string | undefined): void {
    const reading = this.#reading;
    this.#reading = undefined;
    reading?.reject(
      problem === undefined ? new BodyTooLargeError(reading.bytesMax) : new DecodeError(problem),
    );
  }

  #handle(request: HttpRequest): void {
    const response = this.#deps.app(request);
    if (response instanceof Promise) void response.then((one) => this.#respond(request, one));
    else this.#respond(request, response);
  }

  #respond({ repeat }: HttpRequest, { status, headers, body, download }: HttpResponse): void {
    if (this.#isClosed) return download?.release();
    const { send } = this.#deps;
    const isBuffered = typeof body === "string" || body instanceof Uint8Array;
    this.#stream = isBuffered ? undefined : body;
    this.#streaming = undefined;
    this.#download = download;

    if (download !== undefined) send(["download", this.peer.id, download.sizeBytes]);
    if (repeat?.permit !== undefined) send(["permit", this.peer.id, repeat.permit]);
    send(["response", this.peer.id, status, this.#deps.headers.json(headers), isBuffered ? body : undefined]);
  }

  #pull(writtenLength: number): void {
    if (this.#stream === undefined) return;
    if (this.#streaming === undefined) this.#aheadLength = 0;
    else this.#aheadLength -= writtenLength + partOverhead;
    if (!this.#isPumping) void this.#pump(this.#stream);
  }

  /** Sends parts until the window is full or the body has ended. */
  async #pump(stream: AsyncIterable<Chunk>): Promise<void> {
    const { send } = this.#deps;
    const lengthMax = this.peer.isHttp2 === true ? http2AheadLengthMax : aheadLengthMax;
    this.#isPumping = true;
    try {
      this.#streaming ??= stream[Symbol.asyncIterator]();
      while (this.#stream === stream && this.#aheadLength < lengthMax && !this.#isClosed) {
        const next = await this.#streaming.next();
        if (next.done === true) this.#stream = undefined;
        else this.#aheadLength += next.value.length + partOverhead;
        send(["part", this.peer.id, next.done === true ? undefined : next.value]);
      }
    } catch {
      this.#stream = undefined;
      // The thread closes the connection, which is the only way to signal the failure.
      send(["broken", this.peer.id]);
    }
    this.#isPumping = false;

    if (this.#stream !== undefined) return;
    this.#download?.release();
    this.#download = undefined;
  }
}

/** Renders response headers, and remembers the last ones: consecutive responses to writes have the same object. */
export class HeaderRenderer {
  #last: HttpResponse["headers"] | undefined;
  #json = "";

  json(headers: HttpResponse["headers"]): string {
    if (headers !== this.#last) this.#json = JSON.stringify(headers);
    this.#last = headers;
    return this.#json;
  }
}

class RemoteRequest extends HeadRequest implements HttpRequest {
  readonly #connection: RemoteConnection;
  /** Latin-1. */
  #body: string | undefined;
  readonly repeat: RepeatRequest | undefined;

  constructor(
    connection: RemoteConnection,
    head: RequestHead,
    { repeat, body }: { readonly repeat: RepeatRequest | undefined; readonly body: string | undefined },
  ) {
    super(head);
    this.#connection = connection;
    this.#body = body;
    this.repeat = repeat;
  }

  get remoteAddress(): string {
    return this.#connection.peer.address;
  }

  get remotePort(): number | undefined {
    return this.#connection.peer.port;
  }

  get signal(): AbortSignal {
    return this.#connection.signal;
  }

  get hasEnded(): boolean {
    return this.#connection.hasEnded;
  }

  get onEnded(): (() => void) | undefined {
    return this.#connection.onEnded;
  }

  set onEnded(listener: (() => void) | undefined) {
    this.#connection.onEnded = listener;
  }

  onSent(sent: () => void): boolean {
    return this.#connection.onSent(sent);
  }

  readPart(): Promise<Uint8Array> {
    if (this.#body === undefined) return this.#connection.readPart();

    const part = Buffer.from(this.#body, "latin1");
    this.#body = "";
    return Promise.resolve(part);
  }

  body(bytesMax: number, onProgress?: (bytes: number) => void): Promise<Uint8Array> {
    if (this.#body === undefined) return this.#connection.read(bytesMax, onProgress);
    if (this.#body.length > bytesMax) return Promise.reject(new BodyTooLargeError(bytesMax));
    return Promise.resolve(Buffer.from(this.#body, "latin1"));
  }
}
