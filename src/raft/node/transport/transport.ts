/** Request/response interface between Raft servers. Implementations handle encoding and connections. */
import type { Lane } from "../../core/effects.ts";
import type { ServerId } from "../../core/entry.ts";
import type { InstallSnapshotRequest, RaftRequest, RaftResponse } from "../../core/messages.ts";
import type { RaftStatus } from "../../core/status.ts";

/** Recipient, lane and timeout of a request. */
export interface Destination {
  readonly id: ServerId;
  /** Address from the configuration. The transport may use a newer one. */
  readonly address: string;
  readonly lane: Lane;
  readonly timeoutMs: number;
}

/** Result of a request. `failed` has `remoteError` if the peer returned an error, and none if it did not respond. */
export type TransportResult =
  | { readonly kind: "response"; readonly message: RaftResponse }
  | { readonly kind: "failed"; readonly remoteError?: string };

/** A snapshot stream of exactly `message.sizeBytes` bytes. */
export interface SnapshotTransfer {
  readonly message: InstallSnapshotRequest;
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** Lets a transport report a leader whose process seems dead. */
export interface LeaderWatch {
  status(): Pick<RaftStatus, "leader" | "configuration">;
  refused(by: ServerId): void;
}

/** Handles inbound RPCs. `from` is the peer's host, for logging. */
export interface TransportHandler {
  /** Handles any request except InstallSnapshot. Never rejects. */
  request(message: RaftRequest, from?: string): Promise<TransportReply>;
  /** Handles InstallSnapshot. The transport discards any data left unread. Never rejects. */
  snapshot(transfer: SnapshotTransfer, from?: string): Promise<TransportReply>;
}

/** A response or an error string. */
export type TransportReply =
  | { readonly kind: "response"; readonly message: RaftResponse }
  | { readonly kind: "error"; readonly error: string };

/** One server's Raft transport. */
export interface Transport {
  /**
   * Sends a request, possibly buffering it until `flush`. Requests on one lane to one server arrive in order. Settles
   * within `timeoutMs` and never rejects.
   */
  send(to: Destination, message: RaftRequest): Promise<TransportResult>;
  /** Writes the buffered requests as one batch. */
  flush(): void;
  /** Sends a snapshot. Never rejects; fails if `chunks` does. */
  sendSnapshot(to: Destination, transfer: SnapshotTransfer): Promise<TransportResult>;
  /** Dispatches inbound requests to `handler` until disposed. Allows one handler at a time. */
  serve(handler: TransportHandler, watch?: LeaderWatch): Disposable;
}
