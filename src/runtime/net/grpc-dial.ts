/** Opens an HTTP/2 session for gRPC, with or without TLS. */
import type { ClientHttp2Session } from "node:http2";
import { createSecureContext } from "node:tls";
import { assert } from "../../lib/assert.ts";
import { hostPort, type Connection, type Net, type NetAddress } from "../../lib/net.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { networkErrorMessage } from "../outbound/error-messages.ts";
import type { TlsMaterial } from "../tls/material.ts";
import { secureClient } from "../tls/handshakes.ts";
import { clientTlsOptions } from "../tls/options.ts";
import { toDuplex } from "./connection-duplex.ts";
import { widenWindow, windowBytes } from "./http2-window.ts";
import { openSession } from "./http2-client.ts";
import { SocketConnection } from "./socket-connection.ts";

export interface SessionTarget {
  readonly address: NetAddress;
  /** TLS requires `net` to provide real sockets. */
  readonly tls: (TlsMaterial & { readonly serverName: string }) | undefined;
}

export interface DialedSession {
  readonly session: ClientHttp2Session;
  /** Closes the connection, which destroying the session does not. */
  readonly hangUp: () => void;
}

/**
 * Connecting and the TLS handshake each get `timeoutMs`. Rejects with `RpcConnectionError`, `TlsSetupError` or
 * `TlsHandshakeError`.
 */
export async function dialSession(
  net: Pick<Net, "connect">,
  target: SessionTarget,
  timeoutMs: number,
): Promise<DialedSession> {
  const connection = await dial(net, target, timeoutMs);
  const duplex = toDuplex(connection, new Uint8Array());
  const session = openSession(`http://${hostPort(target.address)}`, duplex, {
    settings: { initialWindowSize: windowBytes },
  });
  widenWindow(session);
  // A session on a stream that it did not open does not notice the peer closing.
  duplex.on("end", () => session.destroy());
  duplex.on("close", () => session.destroy());
  return { session, hangUp: () => connection.destroy() };
}

async function dial(
  net: Pick<Net, "connect">,
  { address, tls }: SessionTarget,
  timeoutMs: number,
): Promise<Connection> {
  const connection = await net.connect(address, { timeoutMs }).catch((error: unknown) => {
    // A failed lookup has no address, and already has Go's message.
    const cause = error instanceof NetworkError && error.address !== undefined ? error.cause : error;
    throw new RpcConnectionError(networkErrorMessage(cause, hostPort(address)), {
      mayHaveArrived: false,
      cause,
    });
  });
  if (tls === undefined) return connection;

  assert(connection instanceof SocketConnection, "TLS requires a native socket");
  const rules = { minVersion: "TLS_AUTO", cipherSuites: [] } as const;
  try {
    const context = createSecureContext(clientTlsOptions(rules, tls));
    const secured = await secureClient(connection.release(new Uint8Array(0)), {
      context,
      serverName: tls.serverName,
      protocols: ["h2"],
      verifies: true,
      timeoutMs,
    });
    return secured.connection;
  } catch (error) {
    connection.destroy();
    throw error;
  }
}
