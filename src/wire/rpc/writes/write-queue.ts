/**
 * Holds large writes until they have memory, and their caller's later writes to the same keys behind them.
 * See docs/internals/write-order.md.
 */
import type { Clock } from "../../../lib/clock.ts";
import { getOrCreate } from "../../../lib/collections/get-or-create.ts";
import { AbandonedError } from "../../../lib/scheduling/callers.ts";
import type { Claim, Job } from "../../../lib/scheduling/slicer.ts";
import { isUnavailable } from "../error-text.ts";
import type { RpcMethod, WriteTarget } from "../method.ts";
import { WriteOrder } from "./write-order.ts";

/** A write up to this size needs no memory. */
const smallBytesMax = { leader: 8 * 1024, client: 64 * 1024 } as const;
/** Fits the least window of an RPC stream, so it reaches the leader before the requests that are sent after it. */
const unsplitBytesMax = 120 * 1024;

interface WriteQueueDeps {
  readonly place: keyof typeof smallBytesMax;
  readonly clock: Clock;
  readonly timeouts: { readonly rpcHoldTimeoutMs: number };
}

export interface QueuedWrite<R> {
  readonly method: Pick<RpcMethod<unknown, unknown>, "proposalBytes" | "writeTargets" | "job">;
  readonly request: unknown;
  readonly job: Job;
  readonly signal: AbortSignal | undefined;
  /** Wraps the wait and the sending of a write that must wait. */
  readonly whileHeld?: (run: () => Promise<R>) => Promise<R>;
  /** Runs after a wait, while the later writes still wait. */
  readonly resume?: () => Promise<void>;
  send(): Promise<R>;
}

interface Wait {
  readonly targets: readonly WriteTarget[];
  /** Resolves when the earlier writes have ended. */
  readonly turn: Promise<unknown> | undefined;
  readonly bytes: number;
  /** Absent for a small write. */
  readonly claim: Claim | undefined;
  acquire(): Promise<void> | undefined;
}

export class WriteQueue {
  readonly #deps: WriteQueueDeps;
  /** Has only the callers with waiting writes. */
  readonly #orders = new Map<string, WriteOrder>();

  constructor(deps: WriteQueueDeps) {
    this.#deps = deps;
  }

  /** Returns false for a call that may skip `run`. */
  mayHold(method: QueuedWrite<unknown>["method"], request: unknown): boolean {
    return method.writeTargets !== undefined && (this.#orders.size > 0 || this.#bytesOf(method, request) > 0);
  }

  /** Sends synchronously unless the write must wait. Rejects like `send`, or with `AbandonedError` if it is dropped. */
  async run<R>(write: QueuedWrite<R>): Promise<R> {
    const { method, request, job, whileHeld = (run) => run() } = write;
    const targets = method.writeTargets?.(request as never) ?? [];
    if (targets[0]?.skipsQueue === true) return await write.send();
    const bytes = this.#bytesOf(method, request);
    using claim = bytes === 0 ? undefined : job.claimProposal();
    const earlier = this.#orders.get(callerOf(write))?.findEarlier(targets) ?? [];
    const turn = earlier.length === 0 ? undefined : Promise.all(earlier);
    const admission = turn === undefined ? claim?.acquire(bytes) : undefined;
    if (turn === undefined && admission === undefined) return await write.send();
    const acquire = (): Promise<void> | undefined => admission ?? claim?.acquire(bytes);
    return await whileHeld(() => this.#sendInOrder(write, { targets, turn, bytes, claim, acquire }));
  }

  #bytesOf({ proposalBytes }: QueuedWrite<unknown>["method"], request: unknown): number {
    const bytes = proposalBytes?.(request as never) ?? 0;
    return bytes > smallBytesMax[this.#deps.place] ? bytes : 0;
  }

  async #sendInOrder<R>(write: QueuedWrite<R>, wait: Wait): Promise<R> {
    const { targets, turn, bytes } = wait;
    const order = this.#orderOf(callerOf(write));
    const end = order.append(targets);
    const isRemote = this.#deps.place === "client";
    const mayPause =
      (isRemote && bytes > unsplitBytesMax) || targets.some(({ isDirect }) => isDirect !== true);
    try {
      await this.#wait(write, wait);
      await write.resume?.();
      const sending = write.send();
      if (!mayPause || order.isSuspended) end();
      const reply = await sending;
      order.isSuspended = false;
      return reply;
    } catch (error) {
      if (isRemote && !(error instanceof AbandonedError)) order.isSuspended = isUnavailable(error);
      throw error;
    } finally {
      // A dropped write still links the later ones to the earlier ones.
      if (turn === undefined) end();
      else void turn.then(end);
    }
  }

  #orderOf(caller: string): WriteOrder {
    return getOrCreate(this.#orders, caller, () => new WriteOrder(() => this.#orders.delete(caller)));
  }

  /**
   * After the hold timeout, a write without its HTTP client is dropped, or an application's retries would pile up.
   * A client agent then stops waiting for memory, or without a leader each write would add its timeout to the next.
   */
  async #wait({ job, signal }: Pick<QueuedWrite<unknown>, "job" | "signal">, wait: Wait): Promise<void> {
    const { clock, place, timeouts } = this.#deps;
    const dropped = Promise.withResolvers<true>();
    const overdue = Promise.withResolvers<void>();
    const drop = (): void => dropped.resolve(true);
    const dropAt = (gone: AbortSignal | undefined): void =>
      gone?.aborted === true ? drop() : gone?.addEventListener("abort", drop);
    const waitFor = async (event: Promise<unknown>): Promise<void> => {
      if ((await Promise.race([dropped.promise, event])) === true) throw new AbandonedError();
    };
    dropAt(signal);
    using _deadline = clock.after(timeouts.rpcHoldTimeoutMs, () => {
      dropAt(job.sender?.signal);
      if (place === "client") overdue.resolve();
    });
    try {
      const turn = wait.turn && waitFor(wait.turn);
      job.trace?.during("room", turn);
      await turn;
      const admission = wait.acquire();
      if (admission === undefined) return;
      void overdue.promise.then(() => wait.claim?.[Symbol.dispose]());
      await waitFor(Promise.allSettled([admission]));
    } finally {
      for (const gone of [signal, job.sender?.signal]) gone?.removeEventListener("abort", drop);
    }
  }
}

/** A prioritized call runs in a job of its own, which lacks the address. */
function callerOf({
  job,
  method,
  request,
}: Pick<QueuedWrite<unknown>, "job" | "method" | "request">): string {
  const { Datacenter = "" } = request as { readonly Datacenter?: string };
  return `${Datacenter} ${job.principal} ${(method.job ?? job).address}`;
}
