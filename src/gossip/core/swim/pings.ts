/**
 * Pings on request, by TCP and through given relays. They change no state, so they can test a node declared dead.
 *
 * Each request gets one `pinged` outcome: at the first ack, or else after its timeout.
 */
import type { Dissemination } from "./dissemination.ts";
import type { PingRequest } from "./effects.ts";
import type { SwimState } from "./state.ts";

export class Pings {
  readonly #state: SwimState;
  readonly #dissemination: Dissemination;
  /** Keyed by sequence number. */
  readonly #open = new Map<number, { readonly pingId: number; readonly untilMs: number }>();
  #nextMs = Infinity;

  constructor(state: SwimState, dissemination: Dissemination) {
    this.#state = state;
    this.#dissemination = dissemination;
  }

  /** No ping expires before this time. */
  get nextMs(): number {
    return this.#nextMs;
  }

  start({ pingId, to, node, relays, timeoutMs }: PingRequest): void {
    const { outbox, nowMs, name, address } = this.#state;
    const seqNo = this.#state.nextSequence();
    const untilMs = nowMs + timeoutMs;
    this.#open.set(seqNo, { pingId, untilMs });
    this.#nextMs = Math.min(this.#nextMs, untilMs);
    const message = { kind: "ping", seqNo, node, source: address, sourceNode: name } as const;
    outbox.streamPing({ seqNo, to, node, message, timeoutMs });
    const indirect = { ...message, kind: "indirectPing", target: to, nack: false } as const;
    for (const relay of relays) this.#dissemination.sendWithPiggyback(relay, indirect);
  }

  ack(seqNo: number): void {
    this.#end(seqNo, true);
  }

  fire(): void {
    const { nowMs } = this.#state;
    if (nowMs < this.#nextMs) return;
    this.#nextMs = Infinity;
    for (const [seqNo, { untilMs }] of this.#open) {
      if (untilMs <= nowMs) this.#end(seqNo, false);
      else this.#nextMs = Math.min(this.#nextMs, untilMs);
    }
  }

  #end(seqNo: number, isAcked: boolean): void {
    const ping = this.#open.get(seqNo);
    if (ping === undefined) return;
    this.#open.delete(seqNo);
    this.#state.outbox.outcome({ kind: "pinged", pingId: ping.pingId, isAcked });
  }
}
