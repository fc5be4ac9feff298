/** Implements `Connection` on a plaintext or TLS socket. */
import type { Socket } from "node:net";
import { messageOf } from "../../lib/errors.ts";
import { peerHost, type Connection, type ConnectionHandler, type NetAddress } from "../../lib/net.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";

/** The socket needs a `Buffer`. So small an array has no `ArrayBuffer` yet, and a view costs more than a copy. */
const copiedBytesMax = 1_000;

/** Takes ownership of the socket and forwards its events to the handler. */
export class SocketConnection implements Connection {
  readonly local: NetAddress;
  readonly remote: NetAddress;
  readonly #socket: Socket;
  readonly #tcp: Socket;
  #handler: ConnectionHandler | undefined;
  #error: Error | undefined;
  #isEnded = false;
  #isClosed = false;
  readonly #onData = (bytes: Buffer): void => this.#handler?.data(plain(bytes));
  readonly #onDrain = (): void => this.#handler?.drained?.();
  readonly #onEnd = (): void => {
    this.#isEnded = true;
    this.#handler?.ended();
  };
  readonly #onClose = (): void => {
    this.#isClosed = true;
    this.#handler?.closed(this.#error);
  };

  /** `tcp` is the socket below a TLS socket, which Node cannot reset. */
  constructor(socket: Socket, tcp: Socket = socket) {
    this.#socket = socket;
    this.#tcp = tcp;
    this.local = { host: peerHost(socket.localAddress), port: socket.localPort ?? 0 };
    this.remote = { host: peerHost(socket.remoteAddress), port: socket.remotePort ?? 0 };
    socket.pause();
    socket.on("data", this.#onData);
    socket.on("end", this.#onEnd);
    socket.on("drain", this.#onDrain);
    socket.on("error", (error) => {
      this.#error = toNetworkError(error);
    });
    socket.on("close", this.#onClose);
  }

  /**
   * Detaches the socket for a TLS upgrade and pushes `rest` back onto it. Destroying this connection still destroys the
   * socket.
   */
  release(rest: Uint8Array): Socket {
    const socket = this.#socket;
    socket.pause();
    socket.off("data", this.#onData);
    socket.off("end", this.#onEnd);
    socket.off("drain", this.#onDrain);
    socket.off("close", this.#onClose);
    if (rest.length > 0) socket.unshift(rest);
    return socket;
  }

  handle(handler: ConnectionHandler): void {
    const isFirst = this.#handler === undefined;
    this.#handler = handler;
    if (!isFirst) return;
    if (this.#isClosed) {
      queueMicrotask(() => handler.closed(this.#error));
      return;
    }
    if (this.#isEnded) queueMicrotask(() => handler.ended());
    this.#socket.resume();
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isClosed || this.#socket.destroyed) return true;
    return this.#socket.write(bytes.length <= copiedBytesMax ? Buffer.from(bytes) : bytes);
  }

  end(): void {
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  reset(): void {
    try {
      if (!this.#tcp.destroyed) this.#tcp.resetAndDestroy();
      this.destroy();
    } catch {
      // Node resets only plain TCP sockets.
      this.destroy();
    }
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }
}

/** Returns a plain view, because `Buffer.slice` shares memory where `Uint8Array.slice` copies. */
function plain(bytes: Buffer): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Wraps a system error in `NetworkError`. */
export function toNetworkError(error: unknown): NetworkError {
  if (error instanceof NetworkError) return error;
  const fields = error as { readonly code?: unknown; readonly address?: unknown };
  return new NetworkError(messageOf(error), {
    errno: typeof fields.code === "string" ? fields.code : "",
    address: typeof fields.address === "string" ? fields.address : undefined,
    cause: error,
  });
}
