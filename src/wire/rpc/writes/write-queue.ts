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

/**
 * A write up to this size needs no memory. At a client agent it also fits the least window of an RPC stream, so it
 * reaches the server before the writes that are sent after it.
 */
const smallBytesMax = { leader: 8 * 1024, client: 64 * 1024 } as const;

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
  readonly isLarge: boolean;
  readonly over: Promise<unknown>;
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
    const dueMs = this.#deps.clock.monotonicMs() + this.#deps.timeouts.rpcHoldTimeoutMs;
    const acquire = (): Promise<void> | undefined => claim && this.#acquire(write, claim, { bytes, dueMs });
    const earlier = this.#orders.get(callerOf(write))?.findEarlier(targets) ?? [];
    const turn = earlier.length === 0 ? undefined : Promise.all(earlier).then(() => undefined);
    job.trace?.during("room", turn);
    const over = turn === undefined ? acquire() : turn.then(acquire);
    if (over === undefined) return await write.send();
    return await whileHeld(() => this.#sendInOrder(write, { targets, isLarge: bytes > 0, over }));
  }

  #bytesOf({ proposalBytes }: QueuedWrite<unknown>["method"], request: unknown): number {
    const bytes = proposalBytes?.(request as never) ?? 0;
    return bytes > smallBytesMax[this.#deps.place] ? bytes : 0;
  }

  /**
   * From `dueMs` on, a write without its HTTP client is dropped, or an application's retries would pile up. A client
   * agent then sends the others, or without a leader each would add its hold timeout to those behind it.
   */
  #acquire(
    { job, signal }: Pick<QueuedWrite<unknown>, "job" | "signal">,
    claim: Claim,
    { bytes, dueMs }: { readonly bytes: number; readonly dueMs: number },
  ): Promise<void> | undefined {
    const { clock, place } = this.#deps;
    const leftMs = dueMs - clock.monotonicMs();
    if (leftMs <= 0 && job.sender?.signal.aborted === true) return Promise.reject(new AbandonedError());
    const admission = claim.acquire(bytes, signal);
    if (admission === undefined) return undefined;
    const gone = job.sender?.signal;
    const endWait = (): void => claim[Symbol.dispose]();
    const deadline = clock.after(Math.max(0, leftMs), () => {
      if (place === "client" || gone?.aborted === true) endWait();
      else gone?.addEventListener("abort", endWait);
    });
    return admission
      .catch((error: unknown) => {
        if (signal?.aborted === true || gone?.aborted === true) throw error;
      })
      .finally(() => {
        deadline[Symbol.dispose]();
        gone?.removeEventListener("abort", endWait);
      });
  }

  async #sendInOrder<R>(write: QueuedWrite<R>, { targets, isLarge, over }: Wait): Promise<R> {
    const caller = callerOf(write);
    const order = getOrCreate(this.#orders, caller, () => new WriteOrder());
    const end = order.append(targets);
    const isRemote = this.#deps.place === "client";
    const mayPause = (isRemote && isLarge) || targets.some(({ isDirect }) => isDirect !== true);
    try {
      await over;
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
      end();
      if (order.isEmpty && this.#orders.get(caller) === order) this.#orders.delete(caller);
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
