/** The main thread's handle on one HTTP thread. */
import { closeSync } from "node:fs";
import { Worker } from "node:worker_threads";
import type { App } from "../../../http/app.ts";
import { unreachable } from "../../../lib/assert.ts";
import { asUnexpected, stackOf } from "../../../lib/errors/unexpected.ts";
import { BatchPort } from "./batch-port.ts";
import type { ListenerTls } from "../../tls/listener-tls.ts";
import type { HttpRefusal } from "../refusals.ts";
import type { ThreadData, ToMain, ToThread } from "./messages.ts";
import { threadProgram } from "./program-source.ts";
import { HeaderRenderer, RemoteConnection, type RemoteDeps } from "./remote-connection.ts";

/** A detached socket. Exactly one of `closed` and `returned` is called. */
export interface HandedSocket {
  readonly fd: number;
  /** Input that was already read. */
  readonly received?: Uint8Array | undefined;
  /** Present if the socket awaits a handshake. */
  readonly tls?: ListenerTls;
  closed(): void;
  /** The thread gives the socket back, under a new descriptor. */
  returned(fd: number, received: Uint8Array): void;
}

export interface ThreadEvents {
  readonly app: App;
  refused(reason: HttpRefusal): void;
  refusedTls(from: string, reason: string): void;
  /** The thread has ended unasked, and its connections are closed. */
  crashed(reason: string, stack?: string): void;
}

/** Limit for a graceful stop, after which the thread is terminated. */
const stopMs = 2_000;

export class HttpThread {
  /** Exposed for tests. */
  readonly worker: Worker;
  readonly exited: Promise<void>;
  isReady = false;
  readonly #events: ThreadEvents;
  readonly #port: BatchPort<ToThread, ToMain>;
  readonly #remote: RemoteDeps;
  readonly #adopted = new Int32Array(new SharedArrayBuffer(4));
  readonly #sockets = new Map<number, HandedSocket>();
  readonly #connections = new Map<number, RemoteConnection>();
  readonly #syncing: (() => void)[] = [];
  #lastNumber = 0;
  #stopping: ReturnType<typeof setTimeout> | undefined;
  #certificate: ListenerTls | undefined;

  constructor(data: Omit<ThreadData, "adopted">, events: ThreadEvents) {
    this.#events = events;
    const workerData: ThreadData = { ...data, adopted: this.#adopted };
    this.worker = new Worker(threadProgram.source, { name: "http", workerData, eval: threadProgram.isCode });
    let failure: Error | undefined;
    this.worker.on("error", (error) => (failure = asUnexpected(error)));
    this.exited = new Promise((resolve) => {
      this.worker.on("exit", (code) => {
        this.#closeConnections();
        this.#releaseSockets();
        if (this.#stopping === undefined) {
          events.crashed(failure?.message ?? `exit code ${code}`, failure && stackOf(failure));
        }
        clearTimeout(this.#stopping);
        resolve();
      });
    });
    this.#port = new BatchPort(this.worker, (message) => this.#receive(message));
    this.#remote = {
      app: events.app,
      headers: new HeaderRenderer(),
      send: (message) => this.#port.send(message),
    };
  }

  get socketCount(): number {
    return this.#sockets.size;
  }

  adopt(socket: HandedSocket): void {
    const { fd, tls, received } = socket;
    // Wraps as the shared word does.
    const number = (this.#lastNumber = (this.#lastNumber + 1) | 0);
    this.#sockets.set(number, socket);
    if (tls !== undefined && tls !== this.#certificate) {
      this.#port.send(["certificate", (this.#certificate = tls)]);
    }
    this.#port.send(["adopt", number, fd, tls !== undefined, received]);
  }

  /** Resolves once the thread has reported the sockets that are closed by now. */
  sync(): Promise<void> {
    this.#port.send(["sync"]);
    return new Promise((resolve) => void this.#syncing.push(resolve));
  }

  /** Closes the connections gracefully, and ends the thread. */
  stop(): void {
    this.#stopping ??= setTimeout(() => void this.worker.terminate(), stopMs);
    this.#port.send(["close"]);
  }

  #receive(message: ToMain): void {
    switch (message[0]) {
      case "request":
      case "progress":
      case "body":
      case "unreadable":
      case "pull":
      case "sent":
      case "ended":
      case "aborted":
        return this.#connections.get(message[1])?.receive(message);

      case "opened": {
        const [, id, address, port, isHttp2] = message;
        return void this.#connections.set(
          id,
          new RemoteConnection({ id, address, port, isHttp2 }, this.#remote),
        );
      }
      case "closed":
        return take(this.#connections, message[1])?.receive(message);
      case "released":
        return take(this.#sockets, message[1])?.closed();
      case "returned":
        return take(this.#sockets, message[1])?.returned(message[2], message[3]);

      case "refused":
        return this.#events.refused(message[1]);
      case "refusedTls":
        return this.#events.refusedTls(message[1], message[2]);

      case "ready":
        this.isReady = true;
        return;
      case "synced":
        return this.#syncing.shift()?.();
      case "stopped":
        return void this.worker.terminate();
      default:
        unreachable(message);
    }
  }

  /** The runtime has closed the sockets that the thread had taken. Those still in transit are closed here. */
  #releaseSockets(): void {
    const lastAdopted = Atomics.load(this.#adopted, 0);
    const sockets = [...this.#sockets];
    this.#sockets.clear();
    for (const [number, socket] of sockets) {
      if (((number - lastAdopted) | 0) > 0) closeSync(socket.fd);
      socket.closed();
    }
  }

  #closeConnections(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
    for (const resolve of this.#syncing.splice(0)) resolve();
  }
}

function take<T>(map: Map<number, T>, key: number): T | undefined {
  const value = map.get(key);
  map.delete(key);
  return value;
}
