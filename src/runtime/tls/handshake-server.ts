/**
 * Server side of TLS handshakes: a `tls.Server` that does not listen.
 *
 * It receives connections through `emit("connection", socket)`, so a server with new certificates can replace it at any
 * time. Wrapping sockets in `TLSSocket` instead would accept any client certificate on Node.
 */
import type { Socket } from "node:net";
import { createServer, type Server, type TLSSocket, type TlsOptions as ServerOptions } from "node:tls";
import type { TlsHandshakeError } from "../../lib/errors/tls-refusal.ts";
import { certificateName, verificationProblem } from "./peer-certificate.ts";
import { handshakeErrorMessage } from "./error-messages.ts";
import { timerMsMax } from "../../lib/async/timer.ts";

/** Callbacks for the outcome of a handshake. */
export interface HandshakeEvents {
  secured(socket: TLSSocket): void;
  /** The handshake failed. The socket is closed afterwards. */
  refused(socket: Socket, reason: string, facts: ConstructorParameters<typeof TlsHandshakeError>[1]): void;
}

/**
 * Lets the runtime reject clients, so that one without a certificate gets a TLS alert. Not on Node, which would report
 * neither the client nor the reason.
 */
const runtimeRefuses = "Bun" in globalThis;

/** `verifies` requires a client certificate from one of the CAs in the options. */
export function createHandshakeServer(
  { verifies, ...options }: ServerOptions & { readonly verifies: boolean },
  on: HandshakeEvents,
): Server {
  const server = createServer({
    ...options,
    // The runtime owns this timer, and cannot wait longer.
    handshakeTimeout: options.handshakeTimeout && Math.min(options.handshakeTimeout, timerMsMax),
    requestCert: verifies,
    rejectUnauthorized: verifies && runtimeRefuses,
  });
  server.on("secureConnection", (socket) => {
    const problem = verifies ? verificationProblem(socket) : undefined;
    if (problem === undefined) return on.secured(socket);
    on.refused(socket, problem, { certificate: certificateName(socket) });
    socket.destroy();
  });
  server.on("tlsClientError", (error, socket) => {
    on.refused(socket, handshakeErrorMessage(error), { cause: error, certificate: certificateName(socket) });
    // Bun reports a handshake timeout but leaves the connection open.
    socket.destroy();
  });
  return server;
}
