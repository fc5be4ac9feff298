/** Helpers for server-streaming watch methods. */
import type { GrpcCall } from "../rpc/grpc/grpc-call.ts";
import { reply } from "./service.ts";

/** Sends messages, skipping one that equals the previous message. */
export class DedupingSender {
  readonly #call: GrpcCall;
  #lastSent: Uint8Array | undefined;

  constructor(call: GrpcCall) {
    this.#call = call;
  }

  async send(message: Uint8Array): Promise<void> {
    const previous = this.#lastSent;
    if (previous?.length === message.length && previous.every((byte, at) => byte === message[at])) return;
    this.#lastSent = message;
    await reply(this.#call, message);
  }
}

/** Resolves when the caller disconnects. */
export function waitForDisconnect({ signal }: GrpcCall): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener("abort", () => resolve(), { once: true });
  });
}
