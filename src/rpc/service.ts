/** Interfaces between the RPC layer and the server behind it. */
import type { IndexRaise, RestoreOptions } from "../domain/index-raise.ts";
import type { Rpc, RpcMethod } from "../wire/rpc/method.ts";
import type { RestoreListener } from "../domain/joining/restore-report.ts";

/** A server whose methods can be looked up by name. `call` stops blocking when the signal fires. */
export interface RpcService extends Rpc {
  methodNamed(name: string): RpcMethod<unknown, unknown> | undefined;
  /** Looks up a method by gRPC path. */
  methodAt(path: string): RpcMethod<unknown, unknown> | undefined;
  /** `name` is the part of a method name before the dot. */
  hasService(name: string): boolean;
}

/** A server as identified by the pool. */
export interface RpcServer {
  readonly name: string;
  /** Address of its RPC listener. */
  readonly rpc: { readonly host: string; readonly port: number };
  /** Defaults to the local datacenter. */
  readonly datacenter?: string;
  /** As advertised in gossip. Defaults to 0, the level of Consul. */
  readonly featureLevel?: number;
  /** Set for a read replica. */
  readonly nonVoter?: boolean;
}

/** Options of a snapshot request. `allowStale` lets a follower serve it. */
export interface SnapshotTarget extends RestoreOptions {
  /** This server awaits the restore. Its tokens come from its files, and may have been revoked. Never forwarded. */
  readonly isAwaited?: boolean;
  /** Receives the RPC addresses in the snapshot's Raft configuration, and rejects to refuse it. Never forwarded. */
  readonly checkServers?: (addresses: readonly string[]) => Promise<void>;
  readonly datacenter: string;
  readonly allowStale: boolean;
  readonly token?: string;
  /** Ends the retries of a save. Never forwarded. */
  readonly signal?: AbortSignal | undefined;
}

export interface SavedSnapshot {
  readonly archive: Uint8Array;
  readonly index: number;
  readonly knownLeader: boolean;
  readonly lastContactMs: number;
}

/** Saves and restores the whole state as an archive. Rejects with a `ProconsulError`. */
export interface SnapshotService {
  save(target: SnapshotTarget): Promise<SavedSnapshot>;
  /** Rejects unless the token may restore. Call it before accepting an archive. */
  authorize(target: SnapshotTarget): Promise<void>;
  restore(
    archive: Uint8Array,
    target: SnapshotTarget,
    onReport?: RestoreListener,
  ): Promise<IndexRaise | undefined>;
}
