/**
 * HTTP listener for both runtimes, on raw sockets.
 *
 * It avoids the runtimes' servers: `node:http` is too slow (see `connection.ts`), and Bun's server resolves dot
 * segments, which may be part of a KV key.
 */
import { closeSync } from "node:fs";
import { createServer, type Server as NetServer, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { App } from "../../http/app.ts";
import { messageOf } from "../../lib/errors.ts";
import { Retention } from "../../lib/retention/retention.ts";
import type { RepeatPermits } from "../../lib/retention/repeat-permits.ts";
import { ClientCounts } from "../net/client-counts.ts";
import { bindServer, type ListenTarget } from "../net/listen-target.ts";
import { attachSocket, detachSocket } from "../net/socket-handoff.ts";
import { remoteOf } from "../tls/listener-handshakes.ts";
import { AcceptQueue } from "./accept-queue.ts";
import { HttpConnections, type ConnectionLimits, type HttpsOptions } from "./connections.ts";
import { refuse, tooManyConnectionsResponse, type HttpRefusal } from "./refusals.ts";
import type { HandedSocket } from "./threads/http-thread.ts";
import type { HttpThreads } from "./threads/pool.ts";
import { peerHost } from "../../lib/net.ts";

/** TCP keepalive delay, to detect clients that vanished. */
const keepAliveMs = 30_000;
/** Connections over a limit that may wait for a second check. */
const retriesMax = 256;
/** Turns of the event loop that read the end of a socket's input, end its output, and report it as closed. */
const closeTurns = 3;

/** Settings that can be reloaded. */
export interface ListenSettings {
  /** Maximum concurrent connections per client address. Further ones are rejected. */
  readonly connectionsPerClientMax?: number;
}

export interface ListenOptions extends ListenSettings, ConnectionLimits {
  /** Called for each client that is rejected before reaching a handler, or dropped. */
  readonly refused?: (reason: HttpRefusal) => void;
  /** Called with the remote address of each connection beyond `connectionsPerClientMax`, in addition to `refused`. */
  readonly onOverLimit?: (from: string) => void;
  /** Absent for plaintext. */
  readonly tls?: HttpsOptions;
  /** The app's permit table. Without it, no response is repeated. */
  readonly permits?: Pick<RepeatPermits, "words"> | undefined;
  /** The budget of repeated and compressed responses. Default: one of its own. */
  readonly retention?: Retention;
  /** Threads with the same app and limits. The caller closes them. */
  readonly threads?: HttpThreads | undefined;
}

export interface Listener {
  /** The port in use; 0 for a unix socket. */
  readonly port: number;
  /** Applies new settings. Open connections are unaffected. */
  configure(settings: ListenSettings): void;
  close(): Promise<void>;
}

/** Serves `app` at `target`. Rejects when the address cannot be bound. */
export async function listenHttp(
  app: App,
  target: ListenTarget,
  options: ListenOptions = {},
): Promise<Listener> {
  const listener = new HttpListener(app, target, options);
  await listener.open();
  return listener;
}

/** Resolves once the sockets that clients have closed by now have emitted `close`, however busy the thread is. */
async function noticeClosedSockets(): Promise<void> {
  for (let turn = 0; turn < closeTurns; turn += 1) await nextTurn();
}

class HttpListener implements Listener {
  readonly #app: App;
  readonly #target: ListenTarget;
  readonly #options: ListenOptions;
  readonly #connections: HttpConnections;
  readonly #clients: ClientCounts;
  readonly #server: NetServer;
  readonly #handshake: ((socket: Socket) => void) | undefined;
  /** Present if the listener offers HTTP/2. */
  readonly #queue: AcceptQueue | undefined;
  /** Connections that wait for a second check. */
  readonly #retrying = new ClientCounts(undefined);
  #retryCount = 0;
  #port = 0;

  constructor(app: App, target: ListenTarget, options: ListenOptions) {
    const { refused = () => undefined, permits, tls, retention = new Retention() } = options;
    this.#app = app;
    this.#target = target;
    this.#options = options;
    this.#connections = new HttpConnections(options, {
      refused,
      retention,
      permitWords: permits && (() => permits.words),
    });
    this.#clients = new ClientCounts(options.connectionsPerClientMax);
    this.#handshake = tls && this.#connections.handshakes(tls, () => ({ app }));
    if (tls !== undefined && options.offersHttp2 !== false) {
      this.#queue = new AcceptQueue((socket) => this.#rejectOverLimit(socket));
    }
    this.#server = createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket));
  }

  get port(): number {
    return this.#port;
  }

  async open(): Promise<void> {
    await bindServer(this.#server, this.#target);
    const address = this.#server.address();
    this.#port = typeof address === "object" && address !== null ? address.port : 0;
  }

  configure({ connectionsPerClientMax }: ListenSettings): void {
    this.#clients.limit(connectionsPerClientMax);
  }

  async close(): Promise<void> {
    this.#queue?.close();
    const unbound = new Promise((resolve) => void this.#server.close(resolve));
    await Promise.all([unbound, this.#connections.close()]);
  }

  #accept(socket: Socket, isRetry = false): void {
    // Checked before the handshake, which also costs CPU and memory.
    const client = peerHost(socket.remoteAddress);
    const mayWait = !isRetry && this.#retryCount < retriesMax;
    // Otherwise it would take the slot that an earlier connection waits for.
    if (mayWait && this.#retrying.has(client)) return this.#retryAccept(client, socket);

    const releaseSlot = this.#clients.acquire(client);
    if (releaseSlot === undefined) {
      if (this.#queue !== undefined) return this.#queue.add(client, socket);
      return mayWait ? this.#retryAccept(client, socket) : this.#rejectOverLimit(socket);
    }

    const release = (): void => {
      releaseSlot();
      const next = this.#queue?.take(client);
      if (next !== undefined) this.#accept(next);
    };

    if (this.#target.kind === "tcp") socket.setKeepAlive(true, keepAliveMs);
    const { tls, threads } = this.#options;
    if (tls === undefined) return this.#servePlain(socket, release);

    const from = remoteOf(socket);
    const fd = threads?.wantsHandshake(this.#connections.count) === true ? detachSocket(socket) : undefined;
    if (fd === undefined) {
      socket.on("close", release);
      return this.#handshake?.(socket);
    }

    tls.tls().then(
      (settings) => threads?.adopt({ ...this.#handed(fd, release), tls: settings }),
      (error: unknown) => {
        tls.refused(from, messageOf(error));
        closeSync(fd);
        release();
      },
    );
  }

  /** The client may have just closed other connections, which this thread or another has yet to notice. */
  #retryAccept(client: string, socket: Socket): void {
    socket.on("error", () => undefined);
    this.#retryCount += 1;
    const stopWaiting = this.#retrying.acquire(client);
    void Promise.all([noticeClosedSockets(), this.#options.threads?.sync()]).then(() => {
      this.#retryCount -= 1;
      stopWaiting?.();
      if (!socket.destroyed) this.#accept(socket, true);
    });
  }

  /** A TLS client cannot be sent a reason before the handshake. */
  #rejectOverLimit(socket: Socket): void {
    this.#options.refused?.("connections");
    this.#options.onOverLimit?.(remoteOf(socket));
    if (this.#handshake === undefined) refuse(socket, tooManyConnectionsResponse);
    else socket.destroy();
  }

  /** `release` is called when the connection closes, on whichever thread. */
  #servePlain(socket: Socket, release: () => void, received?: Uint8Array): void {
    const { threads } = this.#options;
    const shouldMove = threads?.watchConnection();
    const divert = (bytes: Uint8Array): boolean => {
      if (shouldMove?.() !== true) return false;
      socket.off("close", release);
      const fd = detachSocket(socket);
      if (fd === undefined) socket.on("close", release);
      else threads?.adopt({ ...this.#handed(fd, release), received: bytes });
      return fd !== undefined;
    };
    socket.on("close", release);
    this.#connections.serve(socket, { app: this.#app, divert }, received);
  }

  #handed(fd: number, release: () => void): HandedSocket {
    const returned = (back: number, received: Uint8Array): void =>
      this.#servePlain(attachSocket(back), release, received);
    return { fd, closed: release, returned };
  }
}
