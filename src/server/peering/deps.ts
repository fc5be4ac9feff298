/**
 * Interfaces between the components of cluster peering.
 *
 *     peer cluster ◀── stream ──▶ session ──▶ PeerImports ──▶ log      (its exports become our imports)
 *                                    ▲
 *                                    └─────── PeerExports ◀── state    (our exports)
 */
import type { Peering } from "../../wire/peering/structs.ts";

/** A resource replicated between two clusters. */
export interface PeerResource {
  /** The type of `message`: a `resourceUrl` from `wire/peering/stream.ts`. */
  readonly url: string;
  /** Unique within its type, such as a service name. */
  readonly id: string;
  readonly message: Uint8Array;
}

/** The source of resources sent to a peer. */
export interface PeerExports {
  /**
   * Yields all resources of a type, then each change, until `signal` aborts. Never repeats an unchanged resource and
   * never rejects.
   */
  follow(peering: Peering, url: string, signal: AbortSignal): AsyncIterable<PeerResource>;
}

/** The sink for resources received from a peer. */
export interface PeerImports {
  /** Resets per-stream state when a new stream begins. */
  begin(peering: Peering): void;
  /** Upserts a resource by ID through the Raft log. Rejects with a `ProconsulError`. */
  put(peering: Peering, resource: PeerResource): Promise<void>;
}

/** The status of a peering stream. Times are Unix milliseconds, or `null` if the event never happened. */
export interface PeerStreamState {
  readonly isConnected: boolean;
  /** The disconnect error; "" while connected or after a graceful close. */
  readonly disconnectError: string;
  /** The last unresolved error, including dial errors; "" if there is none. */
  readonly lastError: string;
  readonly importedServices: readonly string[];
  readonly exportedServices: readonly string[];
  readonly lastHeartbeatMs: number | null;
  readonly lastReceiveMs: number | null;
  readonly lastSendMs: number | null;
}

/** Stream status on the leader. */
export interface PeerStreams {
  /** Returns the status by peering ID; `undefined` if there has been no stream. */
  stateOf(id: string): PeerStreamState | undefined;
}

/** Calls a peer before a stream exists. */
export interface PeerDialer {
  /**
   * Exchanges an establishment secret for a stream secret, retrying all addresses for a while. Rejects with a
   * user-facing `RpcError`.
   */
  exchangeSecret(peering: Peering, establishmentSecret: string): Promise<string>;
}

/** Dependencies of the peering endpoints. */
export interface PeeringDeps {
  readonly streams: PeerStreams;
  readonly dialer: PeerDialer;
  /** The gRPC TLS port that peers dial; 0 if there is none. */
  readonly grpcTlsPort: number;
}
