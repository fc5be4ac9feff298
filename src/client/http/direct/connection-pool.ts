/** Keeps idle connections to one agent, and retires them before a server would close them under a request. */
import type { BaseClock } from "../../../lib/clock.ts";
import { Connection, type Dial } from "./connection.ts";

export interface Dialer {
  /** Identifies the TLS settings, and may be secret. Dialers with equal keys share connections. */
  readonly key: string;
  readonly dial: Dial;
}

interface Idle {
  readonly connection: Connection;
  readonly lastUser: Dialer;
  readonly untilMs: number;
  /** The monotonic clock stops while the machine is suspended. */
  readonly untilWallMs: number;
}

/** Below the 5 s after which Node and Apache close a connection. */
export const idleMsMax = 3_000;
/** Subtracted from the timeout that a server announces. */
const marginMs = 1_000;
const sweepMs = 500;

export class ConnectionPool {
  readonly #clock: BaseClock;
  readonly #connectionsMax: number;
  /** Oldest first. */
  #idle: Idle[] = [];
  #openCount = 0;
  #isSweeping = false;

  /** Idle connections get only the part of `connectionsMax` that busy ones leave. */
  constructor(clock: BaseClock, connectionsMax: number) {
    this.#clock = clock;
    this.#connectionsMax = connectionsMax;
  }

  get hasIdle(): boolean {
    return this.#idle.length > 0;
  }

  /** Returns the most recently used connection, or a new one. Throws like `dial`. */
  acquire({ key, dial }: Dialer): Connection {
    const at = this.#idle.findLastIndex((idle) => idle.lastUser.key === key && !this.#isExpired(idle));
    const [kept] = at < 0 ? [] : this.#idle.splice(at, 1);
    if (kept !== undefined) return kept.connection;
    if (this.#openCount >= this.#connectionsMax) this.#idle[0]?.connection.close();
    const connection: Connection = new Connection(dial, () => {
      this.#openCount -= 1;
      this.#idle = this.#idle.filter((idle) => idle.connection !== connection);
    });
    this.#openCount += 1;
    return connection;
  }

  /** `keepAlive` is the header of the last response. */
  release(connection: Connection, lastUser: Dialer, keepAlive: string): void {
    const announcedMs = 1_000 * Number(/timeout=(\d+)/iu.exec(keepAlive)?.[1] ?? Infinity);
    const idleMs = Math.min(idleMsMax, announcedMs - marginMs);
    if (idleMs <= 0 || this.#openCount > this.#connectionsMax) return connection.close();
    const untilMs = this.#clock.monotonicMs() + idleMs;
    this.#idle.push({ connection, lastUser, untilMs, untilWallMs: this.#clock.wallMs() + idleMs });
    this.#scheduleSweep();
  }

  closeIdle(lastUser: Dialer): void {
    for (const idle of this.#idle) if (idle.lastUser === lastUser) idle.connection.close();
  }

  #isExpired({ untilMs, untilWallMs }: Idle): boolean {
    return this.#clock.monotonicMs() >= untilMs || this.#clock.wallMs() >= untilWallMs;
  }

  #scheduleSweep(): void {
    if (this.#isSweeping || !this.hasIdle) return;
    this.#isSweeping = true;
    this.#clock.after(sweepMs, () => {
      this.#isSweeping = false;
      for (const idle of this.#idle) if (this.#isExpired(idle)) idle.connection.close();
      this.#scheduleSweep();
    });
  }
}
