/**
 * TLS connections that wait, unread, while their client is at its connection limit.
 *
 * Go's client dials once for each concurrent request until a handshake has chosen HTTP/2, and then closes the spare
 * connections. Closing one of them first would fail its request.
 */
import type { Socket } from "node:net";
import { openFilesMax } from "../host/system-facts.ts";

/** A queue that stands still for 3 s is rejected. Ticks count the time, so that a stalled agent rejects nobody. */
const tickMs = 100;
const stillTicksMax = 30;
const countMax = 4_096;
/** Waiting connections may take this share of the limit on open files. */
const descriptorShare = 1 / 4;
/** The limit that macOS grants a process. Linux reports its own. */
const openFilesDefault = 10_240;

interface ClientQueue {
  /** Oldest first. */
  readonly sockets: Socket[];
  readonly timer: ReturnType<typeof setInterval>;
  stillTicks: number;
}

export class AcceptQueue {
  readonly #countMax = Math.min(countMax, (openFilesMax() ?? openFilesDefault) * descriptorShare);
  readonly #queues = new Map<string, ClientQueue>();
  readonly #reject: (socket: Socket) => void;
  #count = 0;

  /** `reject` receives each connection that finds the queue full, or waits too long. */
  constructor(reject: (socket: Socket) => void) {
    this.#reject = reject;
  }

  add(client: string, socket: Socket): void {
    if (this.#count >= this.#countMax) return this.#reject(socket);
    socket.pause().on("error", () => undefined);
    (this.#queues.get(client) ?? this.#open(client)).sockets.push(socket);
    this.#count += 1;
  }

  /** Removes and returns the client's oldest open connection. */
  take(client: string): Socket | undefined {
    const queue = this.#queues.get(client);
    if (queue === undefined) return undefined;
    queue.stillTicks = 0;
    let socket: Socket | undefined;
    while (queue.sockets.length > 0 && socket?.destroyed !== false) {
      socket = queue.sockets.shift();
      this.#count -= 1;
    }
    if (queue.sockets.length === 0) {
      clearInterval(queue.timer);
      this.#queues.delete(client);
    }
    return socket?.destroyed === false ? socket : undefined;
  }

  close(): void {
    for (const client of this.#queues.keys()) this.#rejectAll(client);
  }

  #open(client: string): ClientQueue {
    const timer = setInterval(() => {
      if ((queue.stillTicks += 1) >= stillTicksMax) this.#rejectAll(client);
    }, tickMs);
    const queue: ClientQueue = { sockets: [], timer, stillTicks: 0 };
    this.#queues.set(client, queue);
    return queue;
  }

  #rejectAll(client: string): void {
    for (let socket = this.take(client); socket !== undefined; socket = this.take(client)) {
      this.#reject(socket);
    }
  }
}
