/** Tracks inbound RPCs by ID until the core replies. */
import type { Input, OutgoingReply } from "../../core/effects.ts";
import type { RaftRequest } from "../../core/messages.ts";
import type { SnapshotTransfer, TransportHandler, TransportReply } from "./transport.ts";
import type { RpcMeter } from "../metrics/rpc-meter.ts";

/** Further pending requests are rejected. Correct peers stay far below this limit. */
const waitingMax = 4_096;

const shutDown: TransportReply = { kind: "error", error: "raft is already shutdown" };
const tooMany: TransportReply = { kind: "error", error: "too many unanswered requests" };

export class Inbound implements TransportHandler {
  readonly #input: (input: Input) => void;
  readonly #meter: RpcMeter;
  readonly #waiting = new Map<number, (reply: TransportReply) => void>();
  readonly #transfers = new Map<number, SnapshotTransfer>();
  #lastId = 0;
  #isStopped = false;

  constructor(input: (input: Input) => void, meter: RpcMeter) {
    this.#meter = meter;
    this.#input = input;
  }

  request(message: RaftRequest, from?: string): Promise<TransportReply> {
    if (this.#isStopped) return Promise.resolve(shutDown);
    if (this.#waiting.size >= waitingMax) return Promise.resolve(tooMany);
    this.#lastId += 1;
    const inboundId = this.#lastId;
    const stopTimer = this.#meter.startInbound(message);
    return new Promise((resolve) => {
      this.#waiting.set(inboundId, (reply) => {
        stopTimer?.();
        resolve(reply);
      });
      this.#input({ kind: "request", inboundId, message, from });
    });
  }

  snapshot(transfer: SnapshotTransfer, from?: string): Promise<TransportReply> {
    const before = this.#lastId;
    const reply = this.request(transfer.message, from);
    // Unchanged if the request was refused.
    if (this.#lastId !== before) this.#transfers.set(this.#lastId, transfer);
    return reply;
  }

  /** Removes and returns the stream of an announced snapshot, or undefined if the peer is gone. */
  takeTransfer(inboundId: number): SnapshotTransfer | undefined {
    const transfer = this.#transfers.get(inboundId);
    this.#transfers.delete(inboundId);
    return transfer;
  }

  /** Completes a request with the core's reply. */
  reply(reply: OutgoingReply): void {
    const resolve = this.#waiting.get(reply.inboundId);
    this.#waiting.delete(reply.inboundId);
    this.#transfers.delete(reply.inboundId);
    resolve?.(
      "error" in reply ? { kind: "error", error: reply.error } : { kind: "response", message: reply.message },
    );
  }

  /** Fails all pending and future requests with a shutdown error. */
  stop(): void {
    this.#isStopped = true;
    for (const resolve of this.#waiting.values()) resolve(shutDown);
    this.#waiting.clear();
    this.#transfers.clear();
  }
}
