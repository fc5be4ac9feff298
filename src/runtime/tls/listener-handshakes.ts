/** TLS handshakes for a client-facing listener, always with the current certificate. */
import type { Socket } from "node:net";
import type { Server, TLSSocket } from "node:tls";
import { messageOf } from "../../lib/errors.ts";
import { renderHostPort } from "../../lib/ip.ts";
import { TurnLimiter } from "../net/turn-limiter.ts";
import { peerClosedMessage, handshakeTimeoutMessage, notHandshakeMessage } from "./error-messages.ts";
import { createHandshakeServer } from "./handshake-server.ts";
import type { ListenerTls } from "./listener-tls.ts";
import { startTimer } from "../timer.ts";

export interface ListenerHandshakeOptions {
  /**
   * Called for each connection. Return the same object while the settings are unchanged. A rejection refuses the
   * client.
   */
  readonly tls: () => Promise<ListenerTls>;
  /** Supported ALPN protocols. */
  readonly protocols: readonly string[];
  readonly allowHalfOpen?: boolean;
  readonly secured: (socket: TLSSocket) => void;
  /** Handles a client that sends plaintext HTTP instead of a handshake. Default: no detection. */
  readonly onPlaintext?: (socket: Socket) => void;
  /** Called with the reason for each failed handshake. */
  readonly refused: (from: string, reason: string) => void;
}

/** Bun advances only a few handshakes in a turn, the newest first. With more, a burst lets the oldest time out. */
const handshakesPerTurnMax = 4;

export class ListenerHandshakes {
  readonly #options: ListenerHandshakeOptions;
  #current: { readonly tls: ListenerTls; readonly server: Server } | undefined;
  /** Underlying TCP sockets, tracked until they close. */
  readonly #sockets = new Set<Socket>();
  readonly #starts = new TurnLimiter<readonly [Socket, Server]>(handshakesPerTurnMax, ([socket, server]) => {
    if (!socket.destroyed) server.emit("connection", socket);
  });

  constructor(options: ListenerHandshakeOptions) {
    this.#options = options;
  }

  begin(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => undefined);
    socket.on("close", () => this.#sockets.delete(socket));
    this.#handshake(socket).catch((error: unknown) => this.#refuse(socket, messageOf(error)));
  }

  async #handshake(socket: Socket): Promise<void> {
    const { tls: current, onPlaintext } = this.#options;
    const tls = await current();
    const protocol =
      onPlaintext === undefined ? "handshake" : await sniffProtocol(socket, tls.handshakeTimeout);
    if (protocol === "late") this.#refuse(socket, handshakeTimeoutMessage);
    else if (protocol === "gone") this.#refuse(socket, peerClosedMessage);
    else if (protocol === "handshake") this.#starts.add([socket, this.#serverFor(tls)]);
    else {
      this.#options.refused(remoteOf(socket), notHandshakeMessage);
      onPlaintext?.(socket);
    }
  }

  #refuse(socket: Socket, reason: string): void {
    this.#options.refused(remoteOf(socket), reason);
    socket.destroy();
  }

  /** Drops all connections, including established ones. */
  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #serverFor(tls: ListenerTls): Server {
    if (this.#current?.tls === tls) return this.#current.server;
    const { protocols, allowHalfOpen = false, secured, refused } = this.#options;
    const server = createHandshakeServer(
      { ...tls, allowHalfOpen, ALPNProtocols: [...protocols] },
      { secured, refused: (socket, reason) => refused(remoteOf(socket), reason) },
    );
    this.#current = { tls, server };
    return server;
  }
}

export function remoteOf({ remoteAddress, remotePort }: Socket): string {
  return remoteAddress === undefined ? "" : renderHostPort(remoteAddress, remotePort ?? 0);
}

/** The kind of a client's first bytes. `late` is a timeout and `gone` a disconnect. */
type SniffedProtocol = "handshake" | "request" | "late" | "gone";

/** Peeks at the client's first byte without consuming it. */
export function sniffProtocol(socket: Socket, timeoutMs: number): Promise<SniffedProtocol> {
  return new Promise((resolve) => {
    const settle = (protocol: SniffedProtocol): void => {
      late[Symbol.dispose]();
      socket.off("data", read);
      socket.off("close", gone);
      socket.off("end", gone);
      resolve(protocol);
    };
    const gone = (): void => settle("gone");
    const late = startTimer(timeoutMs, () => settle("late"));
    const read = (chunk: Uint8Array): void => {
      socket.pause();
      const [first = 0] = chunk;
      // An HTTP method starts with a letter, and a TLS record never does.
      settle(first >= 0x41 && first <= 0x5a ? "request" : "handshake");
      socket.unshift(chunk);
    };
    socket.on("data", read);
    socket.on("close", gone);
    socket.on("end", gone);
    socket.resume();
  });
}
