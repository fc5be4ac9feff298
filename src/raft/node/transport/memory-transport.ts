/** In-process test network with partitions. Messages arrive in order, a few microtasks later. */
import { assert } from "../../../lib/assert.ts";
import type {
  Destination,
  Transport,
  TransportResult,
  TransportHandler,
  TransportReply,
} from "./transport.ts";

const noResponse: TransportResult = { kind: "failed" };

/** Routes messages between its transports by address. */
export class MemoryNetwork {
  readonly #handlers = new Map<string, TransportHandler>();
  readonly #cut = new Set<string>();

  /** Returns the transport of the server at `address`. */
  connect(address: string): Transport {
    return {
      send: (to, message) => this.#deliver({ from: address, to }, (handler) => handler.request(message)),
      flush: () => undefined,
      sendSnapshot: (to, transfer) =>
        this.#deliver({ from: address, to }, (handler) => handler.snapshot(transfer)),
      serve: (handler) => this.#serve(address, handler),
    };
  }

  /** Partitions the server until `heal`. Responses in flight are lost too. */
  cut(address: string): void {
    this.#cut.add(address);
  }

  heal(address: string): void {
    this.#cut.delete(address);
  }

  #serve(address: string, handler: TransportHandler): Disposable {
    assert(!this.#handlers.has(address), "one handler serves an address");
    this.#handlers.set(address, handler);
    return { [Symbol.dispose]: () => this.#handlers.delete(address) };
  }

  async #deliver(
    route: { readonly from: string; readonly to: Destination },
    call: (handler: TransportHandler) => Promise<TransportReply>,
  ): Promise<TransportResult> {
    await Promise.resolve();
    const handler = this.#handlers.get(route.to.address);
    if (handler === undefined || this.#isCut(route)) return noResponse;
    const reply = await call(handler);
    if (this.#isCut(route) || this.#handlers.get(route.to.address) !== handler) return noResponse;
    return reply.kind === "response" ? reply : { kind: "failed", remoteError: reply.error };
  }

  #isCut(route: { readonly from: string; readonly to: Destination }): boolean {
    return this.#cut.has(route.from) || this.#cut.has(route.to.address);
  }
}
