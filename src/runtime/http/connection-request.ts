/** Implements `HttpRequest` on top of a connection. */
import { assert } from "../../lib/assert.ts";
import type { HttpRequest, RepeatRequest } from "../../http/types.ts";
import type { RepeatCache } from "../../lib/retention/repeat-cache.ts";
import { isBlockingRead } from "../../wire/http/blocking-read.ts";
import type { RequestHead } from "../../wire/http/request-head.ts";
import { RequestBody } from "./body.ts";

const repeatedBytesMax = 1024 * 1024;

/** The part of a connection that its requests use. */
export interface RequestConnection {
  readonly remoteAddress: string;
  readonly remotePort: number | undefined;
  readonly signal: AbortSignal;
  /** True if the connection calls `ConnectionRequest.sent`. */
  readonly reportsSent?: boolean;
  sendContinue(): void;
  /** Resumes the socket so that the handler can read the body. */
  resume(): void;
}

/** The part of a request that its head determines. */
export class HeadRequest {
  readonly head: RequestHead;
  readonly path: string;
  readonly search: string;

  constructor(head: RequestHead) {
    this.head = head;
    const { target } = head;
    const at = target.indexOf("?");
    this.path = at < 0 ? target : target.slice(0, at);
    this.search = at < 0 ? "" : target.slice(at + 1);
  }

  get method(): string {
    return this.head.method;
  }

  header(name: string): string | undefined {
    return this.head.fields.get(name);
  }
}

export class ConnectionRequest extends HeadRequest implements HttpRequest {
  readonly #connection: RequestConnection;
  /** The unparsed head. */
  readonly text: string;
  readonly content: RequestBody;
  /** `sentMs` is the start of the lease. */
  repeat: (RepeatRequest & { readonly sentMs: number }) | undefined;
  sent: (() => void) | undefined;
  hasEnded = false;
  onEnded: (() => void) | undefined;
  #awaitsContinue: boolean;

  constructor(connection: RequestConnection, head: RequestHead, text: string) {
    super(head);
    this.#connection = connection;
    this.text = text;
    this.content = new RequestBody(head.fields.framing, () => this.#wanted());
    this.#awaitsContinue = head.minor === 1 && head.fields.expectsContinue;
  }

  get remoteAddress(): string {
    return this.#connection.remoteAddress;
  }

  get remotePort(): number | undefined {
    return this.#connection.remotePort;
  }

  get signal(): AbortSignal {
    return this.#connection.signal;
  }

  get keepsAlive(): boolean {
    const { minor, fields } = this.head;
    return minor === 1 ? fields.connection !== "close" : fields.connection === "keep-alive";
  }

  /**
   * True while `100 Continue` is unsent. The client may or may not send the body, so the connection cannot be reused.
   */
  get awaitsContinue(): boolean {
    return this.#awaitsContinue;
  }

  /** True if the bytes of another request's equal response serve this one too. */
  get takesCommonResponse(): boolean {
    return this.head.minor === 1 && this.method !== "HEAD" && this.repeat === undefined;
  }

  get isPlainRead(): boolean {
    return this.method === "GET" && this.content.isComplete;
  }

  /** Sets `repeat` if the request recurs. Call it before the app gets the request. */
  askForPermit(repeats: Pick<RepeatCache<unknown>, "wantsPermit"> | undefined): void {
    const mayRepeat = this.isPlainRead && this.keepsAlive && !isBlockingRead(this);
    const isWanted = mayRepeat && repeats?.wantsPermit(this.text) === true;
    this.repeat = isWanted ? { isWanted, sentMs: performance.now() } : undefined;
  }

  /** Stores the response if the app has permitted that. */
  storeRepeat<T>(repeats: RepeatCache<T> | undefined, bytes: number, response: () => T): void {
    const { repeat } = this;
    if (repeat?.permit === undefined || bytes > repeatedBytesMax) return;
    assert(repeat.isWanted, "a listener repeats no request that middleware must see");
    repeats?.store(this.text, { sentMs: repeat.sentMs, permit: repeat.permit, value: response(), bytes });
  }

  body(bytesMax: number, onProgress?: (bytes: number) => void): Promise<Uint8Array> {
    return this.content.read(bytesMax, onProgress);
  }

  readPart(): Promise<Uint8Array> {
    return this.content.readPart();
  }

  onSent(sent: () => void): boolean {
    this.sent = sent;
    return this.#connection.reportsSent === true;
  }

  #wanted(): void {
    if (this.#awaitsContinue) {
      this.#awaitsContinue = false;
      this.#connection.sendContinue();
    }
    this.#connection.resume();
  }
}
