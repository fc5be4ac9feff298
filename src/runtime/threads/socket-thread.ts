/** The main thread's handle on a thread that takes over sockets: their ownership, and the thread's end. */
import { closeSync } from "node:fs";
import type { Worker } from "node:worker_threads";
import { messageOf } from "../../lib/errors.ts";
import type { ThreadName } from "./programs.ts";
import { startThread } from "./start-thread.ts";

/** Part of every such thread's `workerData`. */
export interface SocketThreadData {
  /** One word: the number of the last socket that the thread has taken. */
  readonly adopted: Int32Array;
}

export interface OwnedSocket {
  readonly fd: number;
  /** Called if the thread ends while it has the socket. */
  closed(): void;
}

export interface SocketThreadEvents {
  /** The thread has ended. Its sockets are reported as closed afterwards. */
  ended?(): void;
  /** The thread has ended unasked, and its sockets are closed. */
  crashed(reason: string): void;
}

/** Limit for a graceful stop. */
const stopMs = 2_000;

export class SocketThread<S extends OwnedSocket> {
  readonly worker: Worker;
  readonly exited: Promise<void>;
  readonly #adopted = new Int32Array(new SharedArrayBuffer(4));
  readonly #sockets = new Map<number, S>();
  #lastNumber = 0;
  #stopping: ReturnType<typeof setTimeout> | undefined;

  constructor(name: ThreadName, data: object, events: SocketThreadEvents) {
    this.worker = startThread(name, { ...data, adopted: this.#adopted } satisfies SocketThreadData);
    let failure: string | undefined;
    this.worker.on("error", (error) => (failure = messageOf(error)));
    this.exited = new Promise((resolve) => {
      this.worker.on("exit", (code) => {
        events.ended?.();
        this.#releaseAll();
        if (this.#stopping === undefined) events.crashed(failure ?? `exit code ${code}`);
        clearTimeout(this.#stopping);
        resolve();
      });
    });
  }

  get socketCount(): number {
    return this.#sockets.size;
  }

  /** Registers the socket that `create` returns, and returns its number. The caller then sends it to the thread. */
  add(create: (number: number) => S): number {
    // Wraps as the shared word does.
    this.#lastNumber = (this.#lastNumber + 1) | 0;
    this.#sockets.set(this.#lastNumber, create(this.#lastNumber));
    return this.#lastNumber;
  }

  get(number: number): S | undefined {
    return this.#sockets.get(number);
  }

  /** Forgets a socket that the thread no longer has. */
  take(number: number): S | undefined {
    const socket = this.#sockets.get(number);
    this.#sockets.delete(number);
    return socket;
  }

  /** Marks the thread's end as intended, and terminates it if it takes too long. */
  expectStop(): void {
    this.#stopping ??= setTimeout(() => void this.worker.terminate(), stopMs);
  }

  /** The runtime has closed the sockets that the thread had taken. Those still in transit are closed here. */
  #releaseAll(): void {
    const lastAdopted = Atomics.load(this.#adopted, 0);
    const sockets = [...this.#sockets];
    this.#sockets.clear();
    for (const [number, socket] of sockets) {
      if (((number - lastAdopted) | 0) > 0) closeSync(socket.fd);
      socket.closed();
    }
  }
}
