/** One HTTP/1.1 connection, with one request at a time. It writes each request once. */
import { assert } from "../../../lib/assert.ts";
import { DecodeError, messageOf } from "../../../lib/errors.ts";
import { ResponseParser } from "../../../wire/http/response-parser.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import type { HttpReply, HttpRequest } from "../transport.ts";
import { ResponseBody } from "./response-body.ts";

/** The subset of Node's `net.Socket` used here. */
export interface Socket {
  readonly writableLength: number;
  on(event: "data", listener: (bytes: Uint8Array) => void): void;
  on(event: "error", listener: (error: Error) => void): void;
  on(event: "end" | "close", listener: () => void): void;
  write(bytes: Uint8Array): void;
  pause(): void;
  resume(): void;
  ref(): void;
  unref(): void;
  destroy(error?: Error): void;
}

/** Opens a socket. Calls `onReady` later, once it is connected and the server's certificate is verified. */
export type Dial = (onReady: () => void) => Socket;

export type DirectReply = HttpReply & { readonly body: ResponseBody };

/** Receives the `Keep-Alive` header of a response after which the connection can be used again. */
type OnIdle = (keepAlive: string) => void;

interface Pending {
  readonly parser: ResponseParser;
  readonly body: ResponseBody;
  readonly signal: AbortSignal | undefined;
  readonly onIdle: OnIdle;
  readonly resolve: (reply: DirectReply) => void;
  readonly reject: (error: Error) => void;
}

export class ConnectionError extends NetworkError {
  /** False if no byte of the request was written. */
  readonly isSent: boolean;

  constructor(cause: unknown, { isSent }: { readonly isSent: boolean }) {
    super(messageOf(cause), { errno: "", address: undefined, cause });
    this.isSent = isSent;
  }
}

export class Connection {
  readonly #socket: Socket;
  readonly #onClose: () => void;
  #state: "connecting" | "open" | "closed" = "connecting";
  #unsent: Uint8Array | undefined;
  #pending: Pending | undefined;

  constructor(dial: Dial, onClose: () => void) {
    this.#onClose = onClose;
    this.#socket = dial(() => {
      if (this.#state === "connecting") this.#state = "open";
      this.#flush();
    });
    this.#socket.on("data", (bytes) => this.#receive(bytes));
    this.#socket.on("error", (error) => this.close(error));
    this.#socket.on("end", () => this.#receiveEnd());
    this.#socket.on("close", () => this.close());
  }

  /** Rejects with `NetworkError`. */
  send({ method, signal }: HttpRequest, bytes: Uint8Array, onIdle: OnIdle): Promise<DirectReply> {
    assert(this.#pending === undefined && this.#state !== "closed", "a request needs a free connection");
    const socket = this.#socket;
    const body = new ResponseBody({
      pause: () => socket.pause(),
      resume: () => socket.resume(),
      cancel: this.#abort,
    });
    const parser = new ResponseParser(method, (part) => body.push(part));
    return new Promise((resolve, reject) => {
      this.#pending = { parser, body, signal, onIdle, resolve, reject };
      signal?.addEventListener("abort", this.#abort);
      this.#unsent = bytes;
      this.#flush();
    });
  }

  /** Fails the pending request, if any. */
  close(cause?: unknown): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    const pending = this.#detach();
    this.#socket.destroy();
    this.#onClose();
    if (pending === undefined) return;
    const error = new ConnectionError(
      cause ?? Object.assign(new Error("socket hang up"), { code: "ECONNRESET" }),
      { isSent: this.#unsent === undefined },
    );
    pending.reject(error);
    pending.body.end(error);
  }

  readonly #abort = (): void => {
    this.#pending?.body.discard();
    this.close(this.#pending?.signal?.reason);
  };

  #flush(): void {
    if (this.#state !== "open" || this.#unsent === undefined) return;
    this.#socket.ref();
    this.#socket.write(this.#unsent);
    this.#unsent = undefined;
  }

  #receive(bytes: Uint8Array): void {
    // Unsolicited bytes, such as a proxy's 408, must not pass for the next response.
    if (this.#pending === undefined) return this.close();
    const { parser, body, resolve, onIdle } = this.#pending;
    const hadHead = parser.head !== undefined;
    try {
      parser.push(bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return this.close(error);
    }
    const { head } = parser;
    if (head === undefined) return;
    const header = (name: string): string | undefined => head.headers.get(name.toLowerCase())?.join(", ");
    if (!hadHead) resolve({ status: head.status, header, body });
    if (!parser.isDone) return;
    this.#detach();
    body.end();
    // A server may respond before it has read the whole request.
    if (!parser.isReusable || this.#socket.writableLength > 0) return this.close();
    this.#socket.unref();
    onIdle(header("keep-alive") ?? "");
  }

  #receiveEnd(): void {
    if (this.#pending?.parser.endsWithConnection === true) this.#detach()?.body.end();
    this.close();
  }

  #detach(): Pending | undefined {
    const pending = this.#pending;
    this.#pending = undefined;
    pending?.signal?.removeEventListener("abort", this.#abort);
    return pending;
  }
}
