/** gRPC listener for plaintext, TLS or both. */
import { createServer, type Server, type Socket } from "node:net";
import { assert } from "../../lib/assert.ts";
import { peekServerName } from "../tls/sni.ts";
import {
  ListenerHandshakes,
  sniffProtocol,
  type ListenerHandshakeOptions,
} from "../tls/listener-handshakes.ts";
import type { ClientCounts } from "./client-counts.ts";
import type { GrpcSessions } from "./grpc-acceptor.ts";
import { bindServer, type ListenTarget } from "./listen-target.ts";

export interface GrpcListenOptions {
  /** Receives the accepted connections. */
  readonly sessions: GrpcSessions;
  /** Per-client connection limit, which listeners may share. Default: no limit. */
  readonly clients?: ClientCounts;
  /** Called for each connection above the limit. */
  readonly onRejected?: (socket: Socket) => void;
  /** Absent for plaintext. */
  readonly tls?: Pick<ListenerHandshakeOptions, "tls" | "refused">;
  /** Routes some clients elsewhere by SNI. Requires `tls`. */
  readonly others?: SniRoute;
  /** Takes over connections whose first byte is plaintext. Requires `tls`, and excludes `others`. */
  readonly onPlaintext?: ((socket: Socket) => void) | undefined;
}

/** Separate sessions and certificate for clients selected by SNI. */
export interface SniRoute extends Pick<ListenerHandshakeOptions, "tls"> {
  readonly sessions: GrpcSessions;
  /** Reports whether the SNI name selects this route. */
  matchesServerName(serverName: string): Promise<boolean>;
}

export interface GrpcListener {
  /** The port in use; 0 for a unix socket. */
  readonly port: number;
  /** Stops accepting and drops connections still in a handshake. The sessions' owner must close them. */
  close(): Promise<void>;
}

/** TCP keepalive delay, to detect clients that vanished. */
const keepAliveMs = 30_000;
const clientHelloTimeoutMs = 10_000;

/** Rejects with `ListenError` or `SocketOwnerError`. */
export async function listenGrpc(target: ListenTarget, options: GrpcListenOptions): Promise<GrpcListener> {
  const { sessions, clients, onRejected, tls, others, onPlaintext } = options;
  assert(others === undefined || onPlaintext === undefined, "a listener routes by SNI or by protocol");
  const handshakes = tls && handshakesFor(sessions, tls);
  const otherHandshakes = tls && others && handshakesFor(others.sessions, { ...tls, tls: others.tls });

  const undecided = new Set<Socket>();
  const accept = async (socket: Socket): Promise<void> => {
    if (onPlaintext !== undefined) {
      undecided.add(socket);
      const protocol = await sniffProtocol(socket, clientHelloTimeoutMs);
      undecided.delete(socket);
      if (protocol === "request") return onPlaintext(socket);
      if (protocol !== "handshake") return void socket.destroy();
    }

    if (others === undefined) return handshakes?.begin(socket);
    const name = await peekServerName(socket, clientHelloTimeoutMs);
    if (name === undefined) return void socket.destroy();
    const isOther = name !== "" && (await others.matchesServerName(name));
    (isOther ? otherHandshakes : handshakes)?.begin(socket);
  };

  const server: Server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => undefined);
    if (clients?.admit(socket) === false) {
      onRejected?.(socket);
      socket.destroy();
      return;
    }

    if (target.kind === "tcp") socket.setKeepAlive(true, keepAliveMs);
    if (handshakes === undefined) sessions.accept(socket);
    else accept(socket).catch(() => socket.destroy());
  });

  await bindServer(server, target);
  const address = server.address();
  return {
    port: typeof address === "object" && address !== null ? address.port : 0,
    close: async () => {
      server.close();
      for (const socket of undecided) socket.destroy();
      handshakes?.close();
      otherHandshakes?.close();
    },
  };
}

function handshakesFor(
  sessions: GrpcSessions,
  tls: NonNullable<GrpcListenOptions["tls"]>,
): ListenerHandshakes {
  return new ListenerHandshakes({ ...tls, protocols: ["h2"], secured: (socket) => sessions.accept(socket) });
}
