/** Client and server TLS handshakes on already open sockets. */
import { isIP, type Socket } from "node:net";
import {
  connect,
  type PeerCertificate,
  type SecureContext,
  type Server,
  type TLSSocket,
  type TlsOptions as ServerOptions,
} from "node:tls";
import type { Connection } from "../../lib/net.ts";
import { TlsHandshakeError } from "../../lib/errors/tls-refusal.ts";
import { SocketConnection } from "../net/socket-connection.ts";
import { createHandshakeServer } from "./handshake-server.ts";
import { matchesHost } from "./host-names.ts";
import { peerClosedMessage, handshakeErrorMessage, handshakeTimeoutMessage } from "./error-messages.ts";
import { startTimer } from "../timer.ts";

/** An established TLS connection. */
export interface Secured {
  readonly connection: Connection;
  readonly socket: TLSSocket;
}

interface Waiting {
  readonly done: (socket: TLSSocket) => void;
  readonly failed: (reason: string, facts?: ConstructorParameters<typeof TlsHandshakeError>[1]) => void;
}

/** Accepts TLS handshakes with one set of options. */
export class HandshakeServer {
  readonly #server: Server;
  /** Keyed by local and remote address, the only link between a finished handshake and its socket. */
  readonly #waiting = new Map<string, Waiting>();

  /** `handshakeTimeout` limits each handshake. */
  constructor(options: ServerOptions & { readonly verifies: boolean }) {
    this.#server = createHandshakeServer(
      { ...options, allowHalfOpen: true },
      {
        secured: (socket) => {
          const waiting = this.#waiting.get(endsOf(socket));
          if (waiting === undefined) socket.destroy();
          else waiting.done(socket);
        },
        refused: (socket, reason, facts) => this.#waiting.get(endsOf(socket))?.failed(reason, facts),
      },
    );
  }

  /** Rejects with `TlsHandshakeError` and closes the socket. */
  accept(socket: Socket): Promise<Secured> {
    const ends = endsOf(socket);
    return new Promise((resolve, reject) => {
      const settle = (): void => {
        this.#waiting.delete(ends);
        socket.off("close", closed);
      };

      const waiting: Waiting = {
        done: (secure) => {
          settle();
          resolve(secured(secure));
        },
        // The caller destroys the TLS socket. On Node, destroying the underlying socket first crashes the process.
        failed: (reason, facts = {}) => {
          settle();
          reject(new TlsHandshakeError(reason, facts));
        },
      };

      const closed = (): void => waiting.failed(peerClosedMessage);
      socket.on("close", closed);
      this.#waiting.set(ends, waiting);
      if (socket.destroyed) closed();
      else this.#server.emit("connection", socket);
    });
  }
}

export interface HandshakeRequest {
  readonly context: SecureContext;
  /** Sent as SNI and verified against the certificate. `undefined` accepts any name. */
  readonly serverName: string | undefined;
  /** SNI name to send without verifying it, if `serverName` is unset. */
  readonly announces?: string;
  /** ALPN protocols. Default: no ALPN. */
  readonly protocols?: readonly string[];
  /** Requires a certificate from one of the context's CAs. */
  readonly verifies: boolean;
  readonly timeoutMs: number;
}

/** Runs the client handshake. Rejects with `TlsHandshakeError` and closes the socket. */
export function secureClient(
  socket: Socket,
  { context, serverName, announces, protocols, verifies, timeoutMs }: HandshakeRequest,
): Promise<Secured> {
  return new Promise((resolve, reject) => {
    const options = {
      socket,
      secureContext: context,
      // Supported by both runtimes but missing from the types.
      allowHalfOpen: true,
      // An empty name disables SNI, which must not be an IP address (RFC 6066).
      servername: serverName === undefined ? (announces ?? "") : isIP(serverName) === 0 ? serverName : "",
      rejectUnauthorized: verifies,
      ...(protocols === undefined ? {} : { ALPNProtocols: [...protocols] }),
      checkServerIdentity: (_host: string, { raw, subjectaltname }: PeerCertificate) =>
        serverName === undefined || matchesHost(serverName, raw)
          ? undefined
          : new TlsHandshakeError(wrongName(serverName, subjectaltname), { certificate: subjectaltname }),
    };
    const secure = connect(options);

    const fail = (reason: string, cause?: unknown): void => {
      timer[Symbol.dispose]();
      secure.destroy();
      reject(cause instanceof TlsHandshakeError ? cause : new TlsHandshakeError(reason, { cause }));
    };
    const timer = startTimer(timeoutMs, () => fail(handshakeTimeoutMessage));
    const failed = (error: Error): void => fail(handshakeErrorMessage(error), error);
    const closed = (): void => fail(peerClosedMessage);

    secure.on("error", failed);
    secure.on("close", closed);
    secure.once("secureConnect", () => {
      timer[Symbol.dispose]();
      secure.off("error", failed);
      secure.off("close", closed);
      resolve(secured(secure, socket));
    });
  });
}

/** Call this synchronously from the socket's event, so that the socket always has an error listener. */
function secured(socket: TLSSocket, tcp?: Socket): Secured {
  return { socket, connection: new SocketConnection(socket, tcp) };
}

function wrongName(wanted: string, names: string | undefined): string {
  const known = (names ?? "").replace(/(?:DNS|IP Address|URI):/gu, "");
  const valid =
    known === "" ? "is not valid for any names, but wanted to match" : `is valid for ${known}, not`;
  return `tls: failed to verify certificate: x509: certificate ${valid} ${wanted}`;
}

function endsOf({ localAddress, localPort, remoteAddress, remotePort }: Socket): string {
  return [localAddress, localPort, remoteAddress, remotePort].join(" ");
}
