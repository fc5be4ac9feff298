/**
 * Tracks outbound RPCs. Each yields exactly one `response` or `failed` input, even if the transport never settles it.
 */
import type { Clock } from "../../../lib/clock.ts";
import type { Log } from "../../../lib/log.ts";
import type { Input, OutgoingRequest, SendSnapshot } from "../../core/effects.ts";
import type { SnapshotStore } from "../snapshot-store.ts";
import type { Transport, TransportResult } from "./transport.ts";
import type { RpcMeter, StopTimer } from "../metrics/rpc-meter.ts";

/** Interval of the timeout sweep. A timer per request would cost more than the request itself. */
const sweepMs = 250;
const noResponse: TransportResult = { kind: "failed" };

export interface OutboundDeps {
  readonly transport: Transport;
  readonly snapshots: SnapshotStore;
  readonly clock: Clock;
  readonly log: Log;
  readonly meter: RpcMeter;
  readonly snapshotTimeoutMs: number;
  readonly input: (input: Input) => void;
  /** Called when the snapshot to send is not in the store. */
  readonly snapshotMissing: () => Promise<void>;
}

/** A request and its recipient. */
interface PendingRequest {
  readonly requestId: number;
  readonly to?: string;
  readonly stopTimer?: StopTimer;
}

export class Outbound {
  readonly #deps: OutboundDeps;
  /** Deadline by request. */
  readonly #inFlight = new Map<number, number>();
  #sweep: Disposable | undefined;
  #isStopped = false;

  constructor(deps: OutboundDeps) {
    this.#deps = deps;
  }

  send(request: OutgoingRequest): void {
    const { requestId, to, address, lane, timeoutMs, message } = request;
    this.#track(requestId, timeoutMs);
    const stopTimer = this.#deps.meter.startOutbound(to, message);
    const result = this.#deps.transport.send({ id: to, address, lane, timeoutMs }, message);
    this.#follow({ requestId, to, stopTimer }, result);
  }

  sendSnapshot(send: SendSnapshot): void {
    this.#track(send.requestId, this.#deps.snapshotTimeoutMs);
    const stopTimer = this.#deps.meter.startOutbound(send.to, send.message);
    this.#follow({ ...send, stopTimer }, this.#streamSnapshot(send));
  }

  stop(): void {
    this.#isStopped = true;
    this.#sweep?.[Symbol.dispose]();
    this.#inFlight.clear();
  }

  async #streamSnapshot(send: SendSnapshot): Promise<TransportResult> {
    const { snapshots, transport, log, snapshotTimeoutMs } = this.#deps;
    const { lastLogIndex, lastLogTerm } = send.message;
    await using snapshot = await snapshots.open({ index: lastLogIndex, term: lastLogTerm });
    // Usually a newer snapshot has replaced this one. The core retries with that.
    if (snapshot === undefined) return this.#deps.snapshotMissing().then(() => noResponse);
    log.info("sending snapshot", { peer: send.to, id: snapshot.meta.id, bytes: snapshot.meta.sizeBytes });
    const to = { id: send.to, address: send.address, lane: "control", timeoutMs: snapshotTimeoutMs } as const;
    const { sizeBytes, crc, checksums } = snapshot.meta;
    const message = { ...send.message, sizeBytes, checksums, ...(crc === undefined ? {} : { crc }) };
    return await transport.sendSnapshot(to, { message, chunks: snapshot.chunks });
  }

  #follow(request: PendingRequest, result: Promise<TransportResult>): void {
    result.then(
      (settled) => this.#settle(request, settled),
      (error: unknown) => {
        this.#deps.log.warn("request to a peer failed", { error: String(error) });
        this.#settle(request, noResponse);
      },
    );
  }

  #settle({ requestId, to, stopTimer }: PendingRequest, result: TransportResult): void {
    if (!this.#inFlight.delete(requestId)) return;
    if (result.kind === "response") stopTimer?.();
    this.#deps.input(
      result.kind === "response"
        ? { kind: "response", requestId, message: result.message, from: to }
        : { ...result, requestId },
    );
  }

  #track(requestId: number, timeoutMs: number): void {
    this.#inFlight.set(requestId, this.#deps.clock.monotonicMs() + timeoutMs);
    this.#sweep ??= this.#deps.clock.after(sweepMs, () => this.#sweepNow());
  }

  #sweepNow(): void {
    this.#sweep = undefined;
    if (this.#isStopped) return;
    const nowMs = this.#deps.clock.monotonicMs();
    for (const [requestId, deadlineMs] of this.#inFlight) {
      if (deadlineMs <= nowMs) this.#settle({ requestId }, noResponse);
    }
    if (this.#inFlight.size > 0) this.#sweep = this.#deps.clock.after(sweepMs, () => this.#sweepNow());
  }
}
