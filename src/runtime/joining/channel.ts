/** The TLS channel of a machine that has no certificate and no configuration yet. */
import { createSecureContext } from "node:tls";
import { assert } from "../../lib/assert.ts";
import type { Connection, NetAddress } from "../../lib/net.ts";
import { rpcType } from "../../wire/rpc/rpc-type.ts";
import { SocketConnection } from "../net/socket-connection.ts";
import { systemNet } from "../net/system-net.ts";
import { secureClient } from "../tls/handshakes.ts";

const timeoutMs = 10_000;

export interface ServerTrust {
  /** The only trusted CA, in PEM. */
  readonly authority: string;
  readonly serverName: string;
}

/** Rejects with `NetworkError` or `TlsHandshakeError`. */
export async function openJoinChannel(
  to: NetAddress,
  trust: ServerTrust | "unverified",
): Promise<Connection> {
  const verifies = trust !== "unverified";
  const context = createSecureContext(
    verifies ? { ca: [trust.authority], allowPartialTrustChain: true } : {},
  );
  const connection = await systemNet.connect(to, { timeoutMs });
  assert(connection instanceof SocketConnection, "TLS requires a native socket");
  connection.write(Uint8Array.of(rpcType.uncheckedTls));
  const request = { context, serverName: verifies ? trust.serverName : undefined, verifies, timeoutMs };
  return (await secureClient(connection.release(new Uint8Array(0)), request)).connection;
}
