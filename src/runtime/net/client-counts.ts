import type { Socket } from "node:net";
import { peerHost } from "../../lib/net.ts";

/** Counts and limits connections per client address. */
export class ClientCounts {
  readonly #counts = new Map<string, number>();
  #max = Number.POSITIVE_INFINITY;

  constructor(max: number | undefined) {
    this.limit(max);
  }

  /** Sets the limit, or removes it with `undefined`. Open connections are unaffected. */
  limit(max: number | undefined): void {
    this.#max = max ?? Number.POSITIVE_INFINITY;
  }

  has(client: string): boolean {
    return this.#counts.has(client);
  }

  /** Counts a connection until it closes. Returns false if its client is at the limit. Unix sockets are exempt. */
  admit(socket: Socket): boolean {
    const release = this.acquire(peerHost(socket.remoteAddress));
    if (release !== undefined) socket.on("close", release);
    return release !== undefined;
  }

  /** Counts a connection until the returned function is called. Returns `undefined` at the limit. "" is exempt. */
  acquire(client: string): (() => void) | undefined {
    if (client === "") return () => undefined;
    const count = (this.#counts.get(client) ?? 0) + 1;
    if (count > this.#max) return undefined;
    this.#counts.set(client, count);
    return () => {
      const left = (this.#counts.get(client) ?? 1) - 1;
      if (left === 0) this.#counts.delete(client);
      else this.#counts.set(client, left);
    };
  }
}
