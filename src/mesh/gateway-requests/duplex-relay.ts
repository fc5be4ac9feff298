/**
 * Bidirectional relay: the caller pulls client data chunk by chunk, while server data is piped straight to the client.
 */
import type { Connection } from "../../lib/net.ts";

export class DuplexRelay {
  readonly #client: Connection;
  readonly #server: Connection;
  /** Settles when both are closed. */
  readonly closed: Promise<void>;
  readonly #pieces: Uint8Array[] = [];
  #hasClientEnded = false;
  #isServerSlow = false;
  #isServerGone = false;
  /** Discard further client data. */
  #isDiscarding = false;
  /** First server chunk since the last send. */
  #response: Uint8Array | undefined;
  /** Wakes the waiter after a state change. */
  #wake = (): void => undefined;

  constructor(client: Connection, server: Connection) {
    this.#client = client;
    this.#server = server;
    this.closed = Promise.all([this.#attachClient(), this.#attachServer()]).then(() => undefined);
  }

  /** Returns the next client chunk, or `undefined` at the end. */
  async take(): Promise<Uint8Array | undefined> {
    while (this.#pieces.length === 0 && !this.#hasClientEnded && !this.#isServerGone) {
      this.#client.resume();
      await this.#change();
    }
    return this.#pieces.shift();
  }

  /** Pushes bytes back for the next `take`. */
  giveBack(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#pieces.unshift(bytes);
  }

  /** Resolves when the server can accept more. */
  async send(bytes: Uint8Array): Promise<void> {
    this.#response = undefined;
    this.#isServerSlow = !this.#server.write(bytes);
    while (this.#isServerSlow && !this.#isServerGone) await this.#change();
  }

  /** Returns the first server chunk after the last send; empty if the server closes. */
  async nextResponse(): Promise<Uint8Array> {
    while (this.#response === undefined && !this.#isServerGone) await this.#change();
    return this.#response ?? new Uint8Array();
  }

  /** Pipes all remaining client data to the server. */
  async sendAll(): Promise<void> {
    for (let bytes = await this.take(); bytes !== undefined; bytes = await this.take()) {
      await this.send(bytes);
    }
    this.end();
  }

  /** Half-closes the server connection; responses are still relayed. */
  end(): void {
    this.#server.end();
  }

  /** Sends a final response to the client and drops the server connection. */
  refuse(bytes: Uint8Array): void {
    this.#client.write(bytes);
    this.#client.end();
    this.#server.destroy();
    this.#ignoreClient();
  }

  destroy(): void {
    this.#client.destroy();
    this.#server.destroy();
  }

  /** Keeps reading, so that the client's close is noticed. */
  #ignoreClient(): void {
    this.#isDiscarding = true;
    this.#client.resume();
  }

  #change(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  #attachClient(): Promise<void> {
    return new Promise((resolve) =>
      this.#client.handle({
        data: (bytes) => {
          if (this.#isDiscarding) return;
          this.#pieces.push(bytes);
          // Buffer at most one chunk.
          this.#client.pause();
          this.#wake();
        },
        ended: () => {
          this.#hasClientEnded = true;
          this.#wake();
        },
        drained: () => this.#server.resume(),
        closed: () => {
          if (!this.#hasClientEnded) this.#server.destroy();
          this.#hasClientEnded = true;
          this.#wake();
          resolve();
        },
      }),
    );
  }

  #attachServer(): Promise<void> {
    let hasEnded = false;
    return new Promise((resolve) =>
      this.#server.handle({
        data: (bytes) => {
          this.#response ??= bytes;
          if (!this.#client.write(bytes)) this.#server.pause();
          this.#wake();
        },
        ended: () => {
          hasEnded = true;
          this.#client.end();
        },
        drained: () => {
          this.#isServerSlow = false;
          this.#wake();
        },
        closed: () => {
          this.#isServerGone = true;
          if (!hasEnded) this.#client.end();
          this.#ignoreClient();
          this.#wake();
          resolve();
        },
      }),
    );
  }
}
