import type { NetAddress } from "../../lib/net.ts";
import type { FindMetadata, Metadata } from "../../wire/grpc/query-metadata.ts";
import type { RpcServer } from "../service.ts";

/** Unary gRPC client for servers. `src/runtime/net/grpc-caller.ts` implements it over HTTP/2. */
export interface GrpcRequest {
  /** `/package.Service/Method`. */
  readonly path: string;
  readonly metadata: Metadata;
  readonly message: Uint8Array;
  readonly timeoutMs: number;
  /** Cancels the call on both sides. */
  readonly signal?: AbortSignal | undefined;
}

export interface GrpcReply {
  readonly message: Uint8Array;
  readonly header: FindMetadata;
}

export interface GrpcCaller {
  /**
   * Rejects with `GrpcError` or `PermissionDeniedError` for server errors, `RpcTimeoutError` on timeout, and
   * `RpcConnectionError` if the connection fails.
   */
  call(server: Pick<RpcServer, "rpc" | "datacenter">, request: GrpcRequest): Promise<GrpcReply>;
  /** Resets the connections to a server that is silent or was declared dead, which fails their calls. */
  lost(at: NetAddress): void;
  /** Closes all connections and fails in-flight calls. */
  close(): void;
}
