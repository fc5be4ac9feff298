/** Fake servers for proxy state tests, with configurable responses and blocking queries. */
import type { Rpc, RpcMethod } from "../../../wire/rpc/method.ts";

interface Read {
  readonly Token?: string;
  readonly Datacenter?: string;
  readonly MinQueryIndex?: number;
}

export class FakeServers implements Rpc {
  readonly #responses = new Map<string, (request: never) => object>();
  readonly #waiting = new Set<() => void>();
  #index = 1;
  /** If set, every call rejects with it. */
  failure: Error | undefined;
  /** Returns the error with which a call is refused. */
  refuse: ((method: string, request: Read) => Error | undefined) | undefined;
  /** Number of blocked queries. */
  get open(): number {
    return this.#waiting.size;
  }

  /** Sets a method's response and wakes blocked queries. */
  handle<Q, R>(method: RpcMethod<Q, R>, reply: (request: Q) => Partial<NonNullable<R>>): void {
    this.#responses.set(method.name, reply as (request: never) => object);
    this.changed();
  }

  changed(): void {
    this.#index += 1;
    for (const wake of this.#waiting) wake();
  }

  async call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    const read = request as Read;
    while (this.failure === undefined && (read.MinQueryIndex ?? 0) >= this.#index) {
      await this.#change(signal);
      signal?.throwIfAborted();
    }
    if (this.failure !== undefined) throw this.failure;
    const refusal = this.refuse?.(method.name, read);
    if (refusal !== undefined) throw refusal;
    const reply = this.#responses.get(method.name)?.(request as never);
    if (Array.isArray(reply)) return reply as R;
    return { ...method.reply.zero, ...reply, Index: this.#index };
  }

  #change(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        this.#waiting.delete(done);
        resolve();
      };
      this.#waiting.add(done);
      signal?.addEventListener("abort", done);
    });
  }
}
