/**
 * One request and its response on an HTTP/2 stream.
 *
 * - A reset aborts the request's `signal`, and fails the read of an incomplete body.
 * - A read whose response exceeds the connection's budget runs again once there is room. A write never runs twice.
 */
import { constants, type ServerHttp2Stream } from "node:http2";
import type { HttpResponse } from "../../../http/types.ts";
import { must } from "../../../lib/assert.ts";
import type { BufferBudget } from "../../../lib/async/buffer-budget.ts";
import { renderRequestHead, toResponseFields } from "../../../wire/http/http2-fields.ts";
import type { RequestHeadParser } from "../../../wire/http/request-head.ts";
import { errorBody } from "../../../wire/http/response-head.ts";
import { HttpSyntaxError } from "../../../wire/http/syntax-error.ts";
import { excessHeaderBytes, type HeaderBudget } from "../../../wire/grpc/header-budget.ts";
import { frameOverheadBytes, windowBytes } from "../../net/http2-window.ts";
import { ConnectionRequest, type RequestConnection } from "../connection-request.ts";
import { gzipParts, inlineGzipBytesMax, isListStream, shouldCompressParts, withGzipHeader } from "../gzip.ts";
import { refusalOf } from "../refusals.ts";
import { SlowClientDetector, type SweepRules } from "../slow-clients.ts";
import type { ChannelPool, PooledChannel } from "./channel-pool.ts";
import { ResponseWriter, toBufferedResponse, type Http2Options } from "./response.ts";
import { downloadPieces } from "../download.ts";

/** Counted for the rows and the compressor behind a streamed list. */
const listStreamBytes = 1024 * 1024;
const responseHeadBytes = 512;

/** The part of a connection that its streams use. */
export interface ExchangeHost extends Pick<RequestConnection, "remoteAddress" | "remotePort"> {
  readonly options: Http2Options;
  readonly heads: RequestHeadParser;
  readonly budget: BufferBudget;
  /** Shared with the other connections of the listener. */
  readonly headerBudget: HeaderBudget;
  readonly channels: ChannelPool;
  /** Calls `start`, in this turn of the event loop or a later one. */
  schedule(exchange: Exchange): void;
  closed(exchange: Exchange, wasReset: boolean): void;
}

export class Exchange implements RequestConnection {
  readonly #host: ExchangeHost;
  readonly #stream: ServerHttp2Stream;
  readonly #writer: ResponseWriter;
  #request: ConnectionRequest | undefined;
  /** Present while the app works on the request. */
  #channel: PooledChannel | undefined;
  #signal: AbortSignal | undefined;
  #requestBytes = 0;
  #watch: SlowClientDetector | undefined;
  #isBodyDropped = false;
  #isClosed = false;

  constructor(host: ExchangeHost, stream: ServerHttp2Stream) {
    this.#host = host;
    this.#stream = stream;
    this.#writer = new ResponseWriter(stream);
    const close = (): void => this.close();
    stream.on("error", close).on("aborted", close).on("close", close);
  }

  get remoteAddress(): string {
    return this.#host.remoteAddress;
  }

  get remotePort(): number | undefined {
    return this.#host.remotePort;
  }

  get signal(): AbortSignal {
    return must(this.#signal, "only a started request has a signal");
  }

  sendContinue(): void {
    if (this.#writer.isOpen && !this.#stream.headersSent) this.#stream.additionalHeaders({ ":status": 100 });
  }

  resume(): void {
    if (this.#isBodyDropped) this.#reset(constants.NGHTTP2_REFUSED_STREAM);
    else this.#stream.resume();
  }

  open(fields: readonly string[]): void {
    const excessBytes = excessHeaderBytes(fields);
    if (excessBytes > 0 && !this.#holdHeaders(excessBytes)) return;

    const { options, heads, budget } = this.#host;
    const hasContent = !this.#stream.endAfterHeaders;
    try {
      const text = renderRequestHead(fields);
      if (text.length > options.headBytesMax) {
        throw new HttpSyntaxError(431, "Request Header Fields Too Large");
      }
      const repeated = hasContent ? undefined : options.repeats?.find(text, performance.now());
      if (repeated !== undefined && budget.hold(this, repeated.body.length)) {
        return this.#writer.send(repeated);
      }
      this.#request = new ConnectionRequest(this, heads.parse(text), text);
    } catch (error) {
      return this.#refuse(error);
    }
    if (!this.#holdRequest(this.#request.text.length)) return;
    if (hasContent) this.#receiveBody(this.#request);
    else this.#request.content.end();
    this.#host.schedule(this);
  }

  start(): void {
    if (this.#isClosed) return;
    const request = must(this.#request, "only a parsed request is scheduled");
    this.#channel = this.#host.channels.acquire();
    this.#signal = this.#channel.abort.signal;
    request.askForPermit(this.#host.options.repeats);
    const reply = this.#channel.channel.app(request);
    if (reply instanceof Promise) void reply.then((one) => this.#respond(request, one));
    else this.#respond(request, reply);
  }

  sweep(rules: SweepRules): void {
    const body = this.#request?.content;
    if (body?.isAwaited !== true || this.#isBodyDropped || this.#stream.headersSent) return;
    this.#watch ??= new SlowClientDetector();
    if (this.#watch.sweep({ body, awaitsHead: false, requestCount: 1 }, rules) === undefined) return;
    this.#host.options.refused("slow_body");
    body.fail("timed out reading the request body");
  }

  /** Call once per write timeout. */
  resetIfUnread(): void {
    if (!this.#writer.checkStalled()) return;
    this.#host.options.refused("unread");
    this.#reset(constants.NGHTTP2_CANCEL);
  }

  /** Idempotent. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#request?.content.fail("unexpected EOF");
    this.#abortRequest();
    this.#writer.closed();
    this.#host.budget.release(this);
    this.#host.closed(this, this.#stream.aborted || this.#stream.rstCode !== constants.NGHTTP2_NO_ERROR);
    // The runtime keeps a closed stream until its input is read.
    if (!this.#stream.destroyed) this.#stream.resume();
  }

  #receiveBody({ content }: ConnectionRequest): void {
    const stream = this.#stream;
    content.awaitEnd();
    stream.on("data", (bytes: Buffer) => {
      if (this.#isClosed || this.#isBodyDropped || stream.headersSent) return;
      if (!this.#holdRequest(bytes.length + frameOverheadBytes)) return;
      content.push(bytes);
      // A paused stream buffers one more window, which the budget does not see. Bun widens the window on each
      // resume, so a stream that paused before its buffer was empty would grow without bound.
      if (content.isFull && content.receivedBytes >= windowBytes && stream.readableLength === 0) {
        stream.pause();
      }
    });
    // A reset or a lost connection also emits `end`, and must not complete a truncated body.
    stream.on("end", () => {
      if (!this.#writer.isOpen) content.fail("unexpected EOF");
      else if (!this.#isBodyDropped) content.end();
    });
  }

  #holdHeaders(bytes: number): boolean {
    const stream = this.#stream;
    const reset = (code: number): void => {
      this.#resetOverBudget(code);
      // The runtime keeps a closed stream, with its headers, while it has unsent data.
      setImmediate(() => stream.destroy());
    };

    // An evicted request may have been applied, so its code must not invite a retry.
    const evict = (): void => reset(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    const holder = { address: this.remoteAddress, connection: this.#host, stream, evict };
    if (this.#host.headerBudget.admit(holder, bytes)) return true;

    reset(constants.NGHTTP2_REFUSED_STREAM);
    return false;
  }

  #holdRequest(bytes: number): boolean {
    this.#requestBytes += bytes;
    if (this.#host.budget.hold(this, this.#requestBytes, "required")) return true;
    // REFUSED_STREAM promises that nothing was applied, so clients send the request again.
    const isUnapplied = this.#signal === undefined || this.#request?.content.isAwaited === true;
    if (isUnapplied) this.#resetOverBudget(constants.NGHTTP2_REFUSED_STREAM);
    else this.#dropBody();
    return false;
  }

  /** The handler may ask for it later, or need no body. The stream is refused once it asks for the body. */
  #dropBody(): void {
    this.#isBodyDropped = true;
    this.#request?.content.discard();
    this.#requestBytes = this.#request?.text.length ?? 0;
    this.#host.budget.hold(this, this.#requestBytes, "required");
    this.#host.options.refused("buffers");
  }

  #respond(request: ConnectionRequest, response: HttpResponse): void {
    if (this.#isClosed) return response.download?.release();
    const { body } = response;
    const { gzip } = this.#host.options;
    const fail = (): void => this.#reset(constants.NGHTTP2_INTERNAL_ERROR);
    if (typeof body !== "string" && !(body instanceof Uint8Array)) {
      this.#sendParts(request, response, body).finally(response.download?.release).catch(fail);
    } else if (!gzip.shouldCompressResponse(request, response, body)) this.#send(request, response, body);
    else if (body.length <= inlineGzipBytesMax) {
      this.#send(request, withGzipHeader(response), gzip.compress(body));
    } else if (this.#holdResponse(request, body.length)) {
      gzip.compressLarge(body).then((bytes) => this.#send(request, withGzipHeader(response), bytes), fail);
    }
  }

  #send(request: ConnectionRequest, response: HttpResponse, body: string | Uint8Array): void {
    if (!this.#holdResponse(request, body.length)) return;
    const buffered = toBufferedResponse(response, body);
    request.storeRepeat(this.#host.options.repeats, responseHeadBytes + buffered.body.length, () => buffered);
    this.#completeRequest(request);
    this.#writer.send(buffered);
  }

  async #sendParts(
    request: ConnectionRequest,
    response: HttpResponse,
    body: AsyncIterable<Uint8Array | string>,
  ): Promise<void> {
    const sourceBytes = isListStream(response) ? listStreamBytes : 0;
    if (!this.#holdResponse(request, sourceBytes)) return;
    const isGzip = shouldCompressParts(request, response);
    const { status, headers, download } = isGzip ? withGzipHeader(response) : response;
    const fields = toResponseFields(status, headers);
    if (download?.sizeBytes !== undefined) fields["content-length"] = String(download.sizeBytes);
    if (!this.#writer.writeHead(fields, true)) return;

    const parts = download === undefined ? body : downloadPieces(body, download, this.#stream);
    for await (const part of isGzip ? gzipParts(parts) : parts) {
      if (!this.#holdResponse(request, Math.max(sourceBytes, part.length))) return;
      await this.#writer.write(typeof part === "string" ? Buffer.from(part) : part);
      if (!this.#holdResponse(request, sourceBytes)) return;
    }
    this.#completeRequest(request);
    this.#writer.end();
  }

  /** Returns false if the response must be dropped. The exchange is then closed or postponed. */
  #holdResponse(request: ConnectionRequest, responseBytes: number): boolean {
    if (this.#isClosed) return false;
    const { budget } = this.#host;
    const bytes = this.#requestBytes + responseBytes;
    // A large request that waited would hold the budget that it waits for.
    const canPostpone =
      request.isPlainRead && !this.#stream.headersSent && budget.isExempt(this.#requestBytes);
    if (budget.hold(this, bytes, canPostpone ? "optional" : "required")) return true;
    if (canPostpone) {
      this.#abortRequest();
      const text = withoutWait(request);
      this.#request = new ConnectionRequest(this, this.#host.heads.parse(text), text);
      budget.wait(this, bytes, () => this.#host.schedule(this));
    } else this.#resetOverBudget(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    return false;
  }

  #completeRequest({ content }: ConnectionRequest): void {
    if (this.#channel === undefined) return;
    content.release();
    if (content.isComplete) {
      this.#host.channels.release(this.#channel);
      this.#channel = undefined;
      return;
    }
    // Asks the client to stop its upload (RFC 9113 section 8.1). Deferred, since a reset would overtake the response.
    this.#stream.resume().once("finish", () => setImmediate(() => this.#reset(constants.NGHTTP2_NO_ERROR)));
  }

  #abortRequest(): void {
    if (this.#channel !== undefined) this.#host.channels.close(this.#channel);
    this.#channel = undefined;
  }

  #refuse(error: unknown): void {
    if (!(error instanceof HttpSyntaxError)) throw error;
    this.#host.options.refused(refusalOf(error));
    const body = errorBody(error.status, error.message);
    const headers = { "Content-Type": "text/plain; charset=utf-8" };
    this.#writer.send(toBufferedResponse({ status: error.status, headers, body }, body));
  }

  #resetOverBudget(code: number): void {
    this.#host.options.refused("buffers");
    this.#reset(code);
  }

  #reset(code: number): void {
    const stream = this.#stream;
    const isCutShort = stream.headersSent && code !== constants.NGHTTP2_NO_ERROR;
    // `close` would end the body first, so that a truncated response could pass as complete.
    if (isCutShort) stream.destroy(new Error("the response was cut short"));
    else if (this.#writer.isOpen) stream.close(code);
    this.close();
  }
}

/** Returns the head for a second run. A query that has timed out would block again, and hold the budget meanwhile. */
function withoutWait({ text, search }: ConnectionRequest): string {
  if (!/(?:^|&)(?:index|hash|wait)=/u.test(search)) return text;
  const others = search.split("&").filter((pair) => !pair.startsWith("wait="));
  return text.replace(`?${search}`, () => `?${[...others, "wait=1ms"].join("&")}`);
}
