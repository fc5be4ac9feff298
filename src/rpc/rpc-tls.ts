/** TLS interface of the RPC listener, implemented by `src/runtime/tls/rpc-tls.ts`. */
import type { Connection } from "../lib/net.ts";

/**
 * Ways to start TLS:
 * - `typed`: after the TLS type byte, with another type byte inside.
 * - `unchecked`: after its own type byte, for agents that have no certificate yet.
 * - `native`: immediately, with the type negotiated by ALPN.
 */
export type RpcTlsMode = "typed" | "unchecked" | "native";

export interface SecureRequest {
  readonly mode: RpcTlsMode;
  /** Bytes already read. */
  readonly rest: Uint8Array;
  readonly timeoutMs: number;
}

/** A connection after its TLS handshake. */
export interface SecureConnection {
  readonly connection: Connection;
  /** Negotiated ALPN protocol; "" if none. */
  readonly protocol: string;
  /** Returns why the peer is not a valid server of this datacenter, or `undefined` if it is one. */
  serverProblem(): string | undefined;
}

export interface RpcTls {
  /** True if plaintext connections are rejected. */
  readonly isRequired: boolean;
  /** True if both a certificate and a CA are configured, as `native` requires. */
  readonly isMutual: boolean;
  /** Takes ownership of the connection. On failure, closes it and rejects with `TlsRefusal`. */
  accept(connection: Connection, request: SecureRequest): Promise<SecureConnection>;
}
