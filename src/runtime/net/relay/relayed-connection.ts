/** The main thread's side of a connection whose socket is on an RPC thread. */
import type { Connection, ConnectionHandler, NetAddress } from "../../../lib/net.ts";
import { acknowledgedBytesMin, toPayload, windowBytes, type ToConnection } from "./messages.ts";

type Input = Uint8Array | "ended" | { readonly error: Error | undefined };

export class RelayedConnection implements Connection {
  readonly local: NetAddress;
  readonly remote: NetAddress;
  readonly #number: number;
  readonly #send: (message: ToConnection) => void;
  #handler: ConnectionHandler | undefined;
  /** Input that waits for a handler or for `resume`. The window bounds it. */
  #waiting: Input[] = [];
  #isPaused = false;
  /** Destroyed here, or closed on the thread. */
  #isOver = false;
  #isBlocked = false;
  #unwrittenBytes = 0;
  #unacknowledgedBytes = 0;

  constructor(
    number: number,
    ends: Pick<Connection, "local" | "remote">,
    send: (message: ToConnection) => void,
  ) {
    this.#number = number;
    this.local = ends.local;
    this.remote = ends.remote;
    this.#send = send;
  }

  handle(handler: ConnectionHandler): void {
    this.#handler = handler;
    this.#deliverLater();
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isOver) return true;
    this.#send(["write", this.#number, toPayload(bytes)]);
    this.#unwrittenBytes += bytes.length;
    this.#isBlocked = this.#unwrittenBytes >= windowBytes;
    return !this.#isBlocked;
  }

  end(): void {
    if (!this.#isOver) this.#send(["end", this.#number]);
  }

  destroy(): void {
    if (!this.#isOver) this.#send(["destroy", this.#number]);
    this.#isOver = true;
    this.#dropData();
    this.#deliverLater();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliverLater();
  }

  /** Receives bytes or the peer's half-close from the thread. */
  received(input: Uint8Array | "ended"): void {
    if (this.#isOver) return;
    this.#waiting.push(input);
    this.#deliver();
  }

  /** Receives the thread's acknowledgement of output. */
  written(byteCount: number): void {
    this.#unwrittenBytes -= byteCount;
    if (!this.#isBlocked || this.#isOver || this.#unwrittenBytes >= windowBytes) return;
    this.#isBlocked = false;
    this.#handler?.drained?.();
  }

  /** Receives the socket's end. As on a socket, a clean close follows the unread input, and an error discards it. */
  closed(error: Error | undefined): void {
    this.#isOver = true;
    if (error !== undefined) this.#dropData();
    this.#waiting.push({ error });
    this.#deliver();
  }

  #dropData(): void {
    this.#waiting = this.#waiting.filter((input) => input !== "ended" && !(input instanceof Uint8Array));
  }

  /** A handler is never called from within its own call. */
  #deliverLater(): void {
    if (this.#waiting.length > 0) queueMicrotask(() => this.#deliver());
  }

  #deliver(): void {
    for (let input = this.#waiting[0]; input !== undefined; input = this.#waiting[0]) {
      const handler = this.#handler;
      if (handler === undefined || (this.#isPaused && input instanceof Uint8Array)) return;
      this.#waiting.shift();
      if (input instanceof Uint8Array) {
        this.#acknowledge(input.length);
        handler.data(input);
      } else if (input === "ended") handler.ended();
      else handler.closed(input.error);
    }
  }

  #acknowledge(byteCount: number): void {
    this.#unacknowledgedBytes += byteCount;
    if (this.#unacknowledgedBytes < acknowledgedBytesMin) return;
    this.#send(["delivered", this.#number, this.#unacknowledgedBytes]);
    this.#unacknowledgedBytes = 0;
  }
}
