/** Implements `HttpRequest` on top of a connection. */
import type { HttpRequest, RepeatRequest } from "../../http/types.ts";
import type { RequestHead } from "../../wire/http/request-head.ts";
import { RequestBody } from "./body.ts";

/** The part of a connection that its requests use. */
export interface RequestConnection {
  readonly remoteAddress: string;
  readonly remotePort: number | undefined;
  readonly signal: AbortSignal;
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

  body(bytesMax: number): Promise<Uint8Array> {
    return this.content.read(bytesMax);
  }

  #wanted(): void {
    if (this.#awaitsContinue) {
      this.#awaitsContinue = false;
      this.#connection.sendContinue();
    }
    this.#connection.resume();
  }
}
