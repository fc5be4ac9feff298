/**
 * Decides when connections move to HTTP threads. The main thread keeps the listening sockets, so a thread's end never
 * affects a port. See docs/internals/scheduler.md#threads.
 */
import { closeSync } from "node:fs";
import type { RepeatPermits } from "../../../lib/retention/repeat-permits.ts";
import { canHandOffSockets } from "../../net/socket-handoff.ts";
import { ThreadGroup, type ThreadGroupOptions } from "./thread-group.ts";
import type { ConnectionLimits } from "../connections.ts";
import { HttpThread, type HandedSocket, type ThreadEvents } from "./http-thread.ts";
import { LoadMeter, loadWindowMs } from "./load-meter.ts";

export interface PoolOptions extends ThreadEvents, ThreadGroupOptions {
  readonly limits: ConnectionLimits;
  readonly permits: Pick<RepeatPermits, "words"> | undefined;
  readonly load?: LoadMeter;
}

/** A TLS connection cannot move when load arrives, so those beyond this many go to a thread regardless. */
const localTlsMax = 16;
/** On demand, a thread without sockets stops after this long without load. */
const idleWindows = 30_000 / loadWindowMs;

export class HttpThreads {
  readonly #options: PoolOptions;
  readonly #load: LoadMeter;
  readonly #group: ThreadGroup;
  #evaluating: ReturnType<typeof setTimeout> | undefined;
  #quietWindows = 0;

  constructor(options: PoolOptions) {
    this.#options = options;
    this.#load = options.load ?? new LoadMeter();
    if (!options.isOnDemand) this.#load.setBusy();
    this.#group = new ThreadGroup(options, (crashed) => {
      const data = {
        limits: options.limits,
        permitWords: options.permits?.words,
        loadWords: this.#load.words,
      };
      return new HttpThread(data, { ...options, crashed });
    });
  }

  get threads(): ReadonlySet<HttpThread> {
    return this.#group.threads;
  }

  /** Returns a function that counts a request of a plaintext connection, and reports whether it should move. */
  watchConnection(): () => boolean {
    const count = this.#load.connection();
    return () => {
      count();
      this.#scheduleEvaluation();
      if (!this.#load.isBusy || !canHandOffSockets()) return false;
      const thread = this.#group.select();
      // The main thread is faster than a wait for a starting thread.
      return thread !== undefined && (thread.isReady || !this.#options.isOnDemand);
    };
  }

  /** Counts a new TLS connection, and reports whether it should move. */
  wantsHandshake(localCount: number): boolean {
    this.#load.handshake();
    this.#scheduleEvaluation();
    const isWanted = this.#load.isBusy || localCount >= localTlsMax;
    return isWanted && canHandOffSockets() && this.#group.select() !== undefined;
  }

  adopt(socket: HandedSocket): void {
    const thread = this.#group.select();
    if (thread !== undefined) return thread.adopt(socket);
    closeSync(socket.fd);
    socket.closed();
  }

  /** Resolves once every thread has reported its closed sockets. */
  async sync(): Promise<void> {
    await Promise.all([...this.threads].map((thread) => thread.sync()));
  }

  close(): Promise<void> {
    clearTimeout(this.#evaluating);
    return this.#group.close();
  }

  /** An agent without requests and threads has no timer. */
  #scheduleEvaluation(): void {
    if (this.#evaluating !== undefined || !this.#options.isOnDemand) return;
    this.#evaluating = setTimeout(() => this.#evaluate(), loadWindowMs);
    this.#evaluating.unref();
  }

  #evaluate(): void {
    this.#evaluating = undefined;
    this.#load.evaluate();
    this.#quietWindows = this.#load.isBusy ? 0 : this.#quietWindows + 1;
    if (this.#quietWindows >= idleWindows) {
      for (const thread of this.threads) if (thread.socketCount === 0) this.#group.stop(thread);
    }
    if (this.threads.size > 0 || this.#load.isBusy) this.#scheduleEvaluation();
  }
}
