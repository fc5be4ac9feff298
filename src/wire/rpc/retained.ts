/** Sends retained reads, and combines their dependencies. */
import type { Confirmation, Dependency, Guarantee, RetainedReply } from "./dependency.ts";
import type { Rpc, RpcMethod } from "./method.ts";

/** Sends a request as a retained read if `rpc` supports that. */
export async function retainOrCall<Q, R>(
  rpc: Rpc,
  { method, request }: { readonly method: RpcMethod<Q, R>; readonly request: Q },
  signal?: AbortSignal,
): Promise<RetainedReply<R>> {
  if (rpc.retain !== undefined) return rpc.retain(method, request, signal);
  return { reply: await rpc.call(method, request, signal), dependency: undefined };
}

/** Returns a dependency that is also outdated while `holds` is false. */
export function onlyWhile(dependency: Dependency | undefined, holds: () => boolean): Dependency | undefined {
  return (
    dependency && {
      confirm: () => (holds() ? dependency.confirm() : undefined),
      guarantee: (revoke) => (holds() ? dependency.guarantee?.(revoke) : undefined),
      countWaiting: dependency.countWaiting,
      [Symbol.dispose]: () => dependency[Symbol.dispose](),
    }
  );
}

/** Sends the reads of one response, and is their joint dependency. */
export class RecordedReads implements Rpc, Dependency {
  readonly #rpc: Rpc;
  /** `undefined` once disposed. */
  #dependencies: Dependency[] | undefined = [];

  constructor(rpc: Rpc) {
    this.#rpc = rpc;
  }

  /** False once a read had no dependency, and after disposal. */
  get isComplete(): boolean {
    return this.#dependencies !== undefined;
  }

  get count(): number {
    return this.#dependencies?.length ?? 0;
  }

  async call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    if (method.isRetainable !== true) this[Symbol.dispose]();
    if (!this.isComplete) return this.#rpc.call(method, request, signal);
    let dependency: Dependency | undefined;
    try {
      const retained = await retainOrCall(this.#rpc, { method, request }, signal);
      dependency = retained.dependency;
      return retained.reply;
    } finally {
      this.add(dependency);
    }
  }

  /** Takes ownership of the dependency of one read. `undefined` marks the response as incomplete. */
  add(dependency: Dependency | undefined): void {
    if (dependency === undefined) this[Symbol.dispose]();
    else if (this.#dependencies === undefined) dependency[Symbol.dispose]();
    else this.#dependencies.push(dependency);
  }

  /** Returns the longest time without leader contact. */
  confirm(): Confirmation | Promise<Confirmation> {
    if (this.#dependencies?.length === 1) return this.#dependencies[0]?.confirm();
    const all = this.#dependencies?.map((dependency) => dependency.confirm()) ?? [undefined];
    return all.some((one) => one instanceof Promise)
      ? Promise.all(all.map((one) => Promise.resolve(one))).then(stalest)
      : stalest(all as readonly Confirmation[]);
  }

  guarantee(revoke: () => void): Guarantee | undefined {
    const all = this.#dependencies?.map((dependency) => dependency.guarantee?.(revoke)) ?? [undefined];
    const release = (): void => all.forEach((one) => one?.[Symbol.dispose]());
    if (all.includes(undefined)) {
      release();
      return undefined;
    }
    return {
      validForMs: Math.min(...all.map((one) => one?.validForMs ?? 0)),
      measureUse: () => all.forEach((one) => one?.measureUse?.()),
      [Symbol.dispose]: release,
    };
  }

  /** Also marks a response that depends on something unrecorded. Later reads are sent as plain calls. */
  [Symbol.dispose](): void {
    for (const dependency of this.#dependencies ?? []) dependency[Symbol.dispose]();
    this.#dependencies = undefined;
  }
}

function stalest(all: readonly Confirmation[]): Confirmation {
  return all.includes(undefined) ? undefined : Math.max(0, ...(all as readonly number[]));
}
