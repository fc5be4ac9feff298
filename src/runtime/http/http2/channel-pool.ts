/** Reuses the channels of one connection, since an abort signal and a thread's handle cost more than a small read. */
import type { Channel } from "../channel.ts";

export interface PooledChannel {
  readonly channel: Channel;
  readonly abort: AbortController;
}

export class ChannelPool {
  readonly #open: () => Channel;
  readonly #idle: PooledChannel[] = [];

  constructor(open: () => Channel) {
    this.#open = open;
  }

  acquire(): PooledChannel {
    return this.#idle.pop() ?? { channel: this.#open(), abort: new AbortController() };
  }

  /** Takes back a channel whose request and response are complete. */
  release(pooled: PooledChannel): void {
    this.#idle.push(pooled);
  }

  /** Aborts the channel's request. */
  close({ channel, abort }: PooledChannel): void {
    abort.abort();
    channel.close?.();
  }

  closeIdle(): void {
    for (const pooled of this.#idle.splice(0)) this.close(pooled);
  }
}
