/** The main thread's handle on one HTTP thread. */
import type { Worker } from "node:worker_threads";
import type { App } from "../../../http/app.ts";
import { unreachable } from "../../../lib/assert.ts";
import { BatchPort } from "../../threads/batch-port.ts";
import { SocketThread, type OwnedSocket } from "../../threads/socket-thread.ts";
import type { ListenerTls } from "../../tls/listener-tls.ts";
import type { HttpRefusal } from "../connection.ts";
import type { ThreadData, ToMain, ToThread } from "./messages.ts";
import { HeaderRenderer, RemoteConnection, type RemoteDeps } from "./remote-connection.ts";

/** A detached socket. Exactly one of `closed` and `returned` is called. */
export interface HandedSocket extends OwnedSocket {
  /** Input that was already read. */
  readonly received?: Uint8Array | undefined;
  /** Present if the socket awaits a handshake. */
  readonly tls?: ListenerTls;
  /** The thread gives the socket back, under a new descriptor. */
  returned(fd: number, received: Uint8Array): void;
}

export interface ThreadEvents {
  readonly app: App;
  refused(reason: HttpRefusal): void;
  refusedTls(from: string, reason: string): void;
  /** The thread has ended unasked, and its connections are closed. */
  crashed(reason: string): void;
}

export class HttpThread {
  /** Exposed for tests. */
  readonly worker: Worker;
  readonly exited: Promise<void>;
  isReady = false;
  readonly #events: ThreadEvents;
  readonly #port: BatchPort<ToThread, ToMain>;
  readonly #remote: RemoteDeps;
  readonly #thread: SocketThread<HandedSocket>;
  readonly #connections = new Map<number, RemoteConnection>();
  readonly #syncing: (() => void)[] = [];
  #certificate: ListenerTls | undefined;

  constructor(data: Omit<ThreadData, "adopted">, events: ThreadEvents) {
    this.#events = events;
    this.#thread = new SocketThread("http", data, {
      ended: () => this.#closeConnections(),
      crashed: (reason) => events.crashed(reason),
    });
    ({ worker: this.worker, exited: this.exited } = this.#thread);
    this.#port = new BatchPort(this.worker, (message) => this.#receive(message));
    this.#remote = { app: events.app, headers: new HeaderRenderer(), send: (message) => this.#port.send(message) };
  }

  get socketCount(): number {
    return this.#thread.socketCount;
  }

  adopt(socket: HandedSocket): void {
    const { fd, tls, received } = socket;
    const number = this.#thread.add(() => socket);
    if (tls !== undefined && tls !== this.#certificate)
      this.#port.send(["certificate", (this.#certificate = tls)]);
    this.#port.send(["adopt", number, fd, tls !== undefined, received]);
  }

  /** Resolves once the thread has reported the sockets that are closed by now. */
  sync(): Promise<void> {
    this.#port.send(["sync"]);
    return new Promise((resolve) => void this.#syncing.push(resolve));
  }

  /** Closes the connections gracefully, and ends the thread. */
  stop(): void {
    this.#thread.expectStop();
    this.#port.send(["close"]);
  }

  #receive(message: ToMain): void {
    switch (message[0]) {
      case "request":
      case "body":
      case "unreadable":
      case "pull":
      case "aborted":
        return this.#connections.get(message[1])?.receive(message);
      case "opened": {
        const [, id, address, port] = message;
        return void this.#connections.set(id, new RemoteConnection({ id, address, port }, this.#remote));
      }
      case "closed":
        return take(this.#connections, message[1])?.receive(message);
      case "released":
        return this.#thread.take(message[1])?.closed();
      case "returned":
        return this.#thread.take(message[1])?.returned(message[2], message[3]);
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
