/** Tracks the status of peering streams since this server started. */
import { unreachable } from "../../lib/assert.ts";
import type { PeerStreams, PeerStreamState } from "./deps.ts";

export type StreamEvent =
  | { readonly kind: "connected" }
  /** `reason` is "" for a graceful close. */
  | { readonly kind: "disconnected"; readonly reason: string }
  /** Dialing the peer failed. */
  | { readonly kind: "unreachable"; readonly reason: string }
  | { readonly kind: "heartbeat" }
  /** The peer sent an ACK or a NACK. */
  | { readonly kind: "acknowledged" }
  | { readonly kind: "refused"; readonly reason: string }
  | { readonly kind: "sent" }
  /** A received resource was stored, or failed to be. */
  | { readonly kind: "stored" }
  | { readonly kind: "unstored"; readonly reason: string }
  /** The full list of exported or imported services. */
  | { readonly kind: "exports"; readonly services: readonly string[] }
  | { readonly kind: "imports"; readonly services: readonly string[] };

interface Tracked extends Omit<PeerStreamState, "lastError"> {
  /** The last connection error, NACK and import error; each is cleared by the next success. */
  readonly streamError: string;
  readonly refusal: string;
  readonly storeError: string;
  readonly disconnectedMs: number | null;
  readonly acknowledgedMs: number | null;
  readonly refusedMs: number | null;
  readonly storedMs: number | null;
  readonly unstoredMs: number | null;
}

const fresh: Tracked = {
  isConnected: false,
  disconnectError: "",
  streamError: "",
  refusal: "",
  storeError: "",
  importedServices: [],
  exportedServices: [],
  lastHeartbeatMs: null,
  lastReceiveMs: null,
  lastSendMs: null,
  disconnectedMs: null,
  acknowledgedMs: null,
  refusedMs: null,
  storedMs: null,
  unstoredMs: null,
};

/** Duration for which a stream may fail before the peering is unhealthy. */
export const toleranceMs = 120_000;

export class StreamTracker implements PeerStreams {
  readonly #wallMs: () => number;
  readonly #streams = new Map<string, Tracked>();

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  stateOf(id: string): PeerStreamState | undefined {
    const stream = this.#streams.get(id);
    if (stream === undefined) return undefined;
    return { ...stream, lastError: stream.streamError || stream.refusal || stream.storeError };
  }

  record(id: string, event: StreamEvent): void {
    this.#streams.set(id, next(this.#streams.get(id) ?? fresh, event, this.#wallMs()));
  }

  /** Drops the state of all other peerings, which were deleted. */
  keepOnly(ids: ReadonlySet<string>): void {
    for (const id of this.#streams.keys()) if (!ids.has(id)) this.#streams.delete(id);
  }

  /** Returns false if the stream never connected, or has been disconnected or failing beyond the tolerance. */
  isHealthy(id: string): boolean {
    const stream = this.#streams.get(id);
    if (stream === undefined) return false;
    const nowMs = this.#wallMs();
    const isLong = (sinceMs: number | null): boolean => sinceMs !== null && nowMs - sinceMs > toleranceMs;
    if (!stream.isConnected && (stream.disconnectedMs === null || isLong(stream.disconnectedMs))) {
      return false;
    }
    const { refusedMs, acknowledgedMs, unstoredMs, storedMs } = stream;
    if (refusedMs !== null && refusedMs > (acknowledgedMs ?? 0) && isLong(acknowledgedMs ?? 0)) return false;
    return !(unstoredMs !== null && unstoredMs > (storedMs ?? 0) && isLong(unstoredMs));
  }
}

function next(stream: Tracked, event: StreamEvent, nowMs: number): Tracked {
  switch (event.kind) {
    case "connected":
      return { ...stream, isConnected: true, disconnectError: "", streamError: "", disconnectedMs: null };
    case "disconnected": {
      const { reason } = event;
      return {
        ...stream,
        isConnected: false,
        disconnectError: reason,
        streamError: reason,
        disconnectedMs: nowMs,
      };
    }
    case "unreachable":
      return { ...stream, streamError: event.reason, lastSendMs: nowMs };
    case "heartbeat":
      return { ...stream, lastHeartbeatMs: nowMs, lastReceiveMs: nowMs };
    case "acknowledged":
      return { ...stream, acknowledgedMs: nowMs, refusal: "" };
    case "refused":
      return { ...stream, refusedMs: nowMs, refusal: event.reason };
    case "sent":
      return { ...stream, lastSendMs: nowMs };
    case "stored":
      return { ...stream, storedMs: nowMs, lastReceiveMs: nowMs, storeError: "" };
    case "unstored":
      return { ...stream, unstoredMs: nowMs, lastReceiveMs: nowMs, storeError: event.reason };
    case "exports":
      return { ...stream, exportedServices: event.services };
    case "imports":
      return { ...stream, importedServices: event.services };
    default:
      return unreachable(event);
  }
}
