/** Limits the number of open connections per client IP address. */
import type { Connection, ConnectionHandler, NetAddress } from "../lib/net.ts";

export class ConnectionLimiter {
  #max: number;
  readonly #counts = new Map<string, number>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Changes the limit without closing existing connections. */
  limit(max: number): void {
    this.#max = max;
  }

  /**
   * Counts a connection until it closes, or returns `undefined` if its address is at the limit. `closed` runs on close
   * regardless of the current handler.
   */
  admit(connection: Connection, closed: () => void): CountedConnection | undefined {
    const { host } = connection.remote;
    const count = this.#counts.get(host) ?? 0;
    if (count >= this.#max) return undefined;
    this.#counts.set(host, count + 1);
    return new CountedConnection(connection, () => {
      this.#release(host);
      closed();
    });
  }

  #release(host: string): void {
    const left = (this.#counts.get(host) ?? 0) - 1;
    if (left <= 0) this.#counts.delete(host);
    else this.#counts.set(host, left);
  }
}

/** A connection that stays counted until it closes, even across a TLS upgrade. */
export class CountedConnection implements Connection, ConnectionHandler {
  readonly local: NetAddress;
  readonly remote: NetAddress;
  #inner: Connection;
  /** True until a handler is attached to the inner connection. */
  #isNew = true;
  readonly #closed: () => void;
  #handler: ConnectionHandler | undefined;

  constructor(inner: Connection, closed: () => void) {
    this.#inner = inner;
    this.#closed = closed;
    this.local = inner.local;
    this.remote = inner.remote;
  }

  get underlying(): Connection {
    return this.#inner;
  }

  /** Swaps the underlying connection, for example after a TLS handshake. Delivery starts with the next `handle`. */
  replace(inner: Connection): void {
    this.#inner = inner;
    this.#isNew = true;
  }

  handle(handler: ConnectionHandler): void {
    this.#handler = handler;
    if (!this.#isNew) return;
    this.#isNew = false;
    this.#inner.handle(this);
  }

  data(bytes: Uint8Array): void {
    this.#handler?.data(bytes);
  }

  ended(): void {
    this.#handler?.ended();
  }

  closed(error: Error | undefined): void {
    this.#closed();
    this.#handler?.closed(error);
  }

  drained(): void {
    this.#handler?.drained?.();
  }

  write(bytes: Uint8Array): boolean {
    return this.#inner.write(bytes);
  }

  end(): void {
    this.#inner.end();
  }

  destroy(): void {
    // A connection without a handler does not report its close, and would stay counted.
    if (this.#isNew) this.handle({ data: () => undefined, ended: () => undefined, closed: () => undefined });
    this.#inner.destroy();
  }

  reset(): void {
    this.#inner.reset?.();
    this.destroy();
  }

  pause(): void {
    this.#inner.pause();
  }

  resume(): void {
    this.#inner.resume();
  }
}
