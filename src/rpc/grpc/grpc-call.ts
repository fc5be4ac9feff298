import type { Metadata } from "../../wire/grpc/query-metadata.ts";
import type { AuditedObject } from "../../ports/audit.ts";

/** An incoming gRPC call. `src/runtime/net/grpc-acceptor.ts` implements it over HTTP/2. */
export interface GrpcCall {
  /** `/package.Service/Method`. */
  readonly path: string;
  /** Address of the caller; empty where it has none. */
  readonly from: string;
  /** Fires when the caller disconnects or cancels. */
  readonly signal: AbortSignal;
  /** Returns a metadata value by lowercase name, or "" if absent. */
  metadata(name: string): string;
  /** Reads the whole request body. Rejects with `BodyTooLargeError`, or if the caller disconnects. */
  body(bytesMax: number): Promise<Uint8Array>;
  /**
   * Yields request messages, with backpressure, until the caller half-closes or disconnects. Rejects with
   * `GrpcTooLongError`, `GrpcCompressedError` or `DecodeError`. Iterate only once.
   */
  messages(bytesMax: number): AsyncIterable<Uint8Array>;
  /**
   * Sends response bytes. Resolves when more can be sent or the caller is gone. `headers` apply only to the first send.
   */
  send(bytes: Uint8Array, headers?: Metadata): Promise<void>;
  /** Reports an object for the last line of the audit log. Present if the call is audited. */
  audit?(object: AuditedObject): void;
  /** Sends an HTTP/2 PING. Never calls `onAck` if the connection fails. */
  ping?(onAck: () => void): void;
  /**
   * Ends the call with a status from `wire/grpc/framing.ts`. `details` is an encoded `google.rpc.Status`. Later calls
   * are ignored.
   */
  end(status: number, message: string, details?: Uint8Array): void;
}
