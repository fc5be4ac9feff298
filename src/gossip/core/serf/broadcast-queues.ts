/**
 * Serf's three broadcast queues, in strict priority order: intents, queries, user events.
 *
 * Intents are rare and membership depends on them, so a flood of user events must never delay them.
 */
import { BroadcastQueue } from "../broadcast/queue.ts";
import { retransmitLimit } from "../scaling.ts";
import type { SerfContext } from "./context.ts";

export type BroadcastQueueKind = "intent" | "query" | "event";

/** Priority order for filling packets. */
const lanes: readonly BroadcastQueueKind[] = ["intent", "query", "event"];
const metricNames: Readonly<Record<BroadcastQueueKind, string>> = {
  intent: "Intent",
  query: "Query",
  event: "Event",
};

export class BroadcastQueues {
  readonly #context: SerfContext;
  readonly #queues: Readonly<Record<BroadcastQueueKind, BroadcastQueue>> = {
    intent: new BroadcastQueue(),
    query: new BroadcastQueue(),
    event: new BroadcastQueue(),
  };

  constructor(context: SerfContext) {
    this.#context = context;
  }

  /** Returns the queue depth. */
  get isEmpty(): boolean {
    return Object.values(this.#queues).every(({ size }) => size === 0);
  }

  size(lane: BroadcastQueueKind): number {
    return this.#queues[lane].size;
  }

  /**
   * Queues a message; `bytes` must not change afterwards. `takeFinished` reports `token` when the broadcast finishes.
   */
  add(lane: BroadcastQueueKind, bytes: Uint8Array, token?: number): void {
    this.#queues[lane].add(bytes, token === undefined ? {} : { token });
  }

  /** Returns the messages for one packet. */
  take(
    limits: { readonly overheadBytes: number; readonly bytesMax: number },
    memberCount: number,
  ): readonly Uint8Array[] {
    const { overheadBytes, bytesMax } = limits;
    const transmitsMax = retransmitLimit(this.#context.options.retransmitMult, memberCount);
    const taken: Uint8Array[] = [];
    let left = bytesMax;
    for (const lane of lanes) {
      const queue = this.#queues[lane];
      if (queue.size === 0) continue;
      for (const bytes of queue.take({ overheadBytes, bytesMax: left, transmitsMax })) {
        taken.push(bytes);
        left -= bytes.length + overheadBytes;
        this.#context.sample("msgs.sent", bytes.length);
      }
    }
    return taken;
  }

  /** Returns the tokens of finished broadcasts. Only intents carry tokens. */
  takeFinished(): readonly number[] {
    return this.#queues.intent.takeFinished();
  }

  /** Samples the queue depths and prunes oversized queues, dropping the most transmitted messages first. */
  check(memberCount: number): void {
    const { queueDepthMin, queueDepthWarning } = this.#context.options;
    const sizeMax = Math.max(2 * memberCount, queueDepthMin);
    for (const lane of lanes) {
      const { size } = this.#queues[lane];
      const name = metricNames[lane];
      this.#context.sample(`queue.${name}`, size);
      if (size >= queueDepthWarning) this.#context.log("warn", `${name} queue depth: ${size}`);
      if (size <= sizeMax) continue;
      this.#context.log(
        "warn",
        `${name} queue depth (${size}) exceeds limit (${sizeMax}), dropping messages!`,
      );
      this.#queues[lane].prune(sizeMax);
    }
  }
}
