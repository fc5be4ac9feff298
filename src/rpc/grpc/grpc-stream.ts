/** Long-lived bidirectional gRPC streams. `src/runtime/net/grpc-client.ts` implements the client side. */
import type { NetAddress } from "../../lib/net.ts";

/** Either end of a stream. */
export interface GrpcStream {
  /**
   * Yields incoming messages, with backpressure, until the stream ends cleanly. On the client side, rejects with
   * `GrpcError` or `RpcConnectionError`. Iterate only once.
   */
  messages(): AsyncIterable<Uint8Array>;
  /** Resolves when more can be sent or the stream has ended. */
  send(message: Uint8Array): Promise<void>;
  /** See `GrpcCall.ping`. Only the server end has it. */
  ping?(onAck: () => void): void;
}

/** Client end of a stream. */
export interface GrpcClientStream extends GrpcStream {
  /** Half-closes the stream. */
  finish(): void;
  /** Ends the call and its connection. */
  close(): void;
}

/** Address and TLS settings of a gRPC server. */
export interface GrpcTarget {
  readonly address: NetAddress;
  /** Absent means plaintext. `authorities` are PEM CA certificates. */
  readonly tls?: { readonly serverName: string; readonly authorities: readonly string[] };
}

export interface GrpcStreamDialer {
  /** Rejects with `RpcConnectionError`, `TlsRefusal` or `TlsSetupError` if there is no connection in time. */
  open(target: GrpcTarget, path: string, timeoutMs: number): Promise<GrpcClientStream>;
}
