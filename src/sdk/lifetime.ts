/** Tracks everything that a client has started, and ends it in stages when the client closes. */
import { ClientUseError } from "../client/http/errors.ts";
import { pauseOrChange } from "../lib/async/pause.ts";
import type { BaseClock } from "../lib/clock.ts";
import { ConsulError } from "./errors.ts";
import { callerSignal } from "./runtime.ts";

/**
 * In order. The resources of later stages stay usable, so a job's handler can still take a lock and write its result.
 *
 * - `intake`: registrations and workers, which bring new work
 * - `work`: watches, waits, and code that runs under a lock
 * - `cleanup`: held locks and calls
 */
type Stage = "intake" | "work" | "cleanup";

interface Resource {
  readonly stage: Stage;
  /** Called when its stage begins. */
  stop?(timeoutMs: number): void;
  /** Reports whether its stage waits for its disposal, as it does by default. */
  isAwaited?(): boolean;
  /** Called if it outlasts all stages. No request is sent from then on. */
  abort?(): void;
}

export interface Scope extends Disposable {
  readonly signal: AbortSignal;
}

interface Cancellable {
  readonly signal?: AbortSignal | undefined;
}

/** Time for aborted work to return, even if the first stage took the whole timeout. */
const workMsMin = 1_000;
const cleanupMs = 5_000;
const closedText = "the client is closed";

/** Refuses a request of the underlying client. It is not transient, so retry loops end. */
export class ClientClosedError extends ClientUseError {}

export function closedError(idempotencyKey?: string): ConsulError {
  return new ConsulError(closedText, { code: "CLOSED", idempotencyKey });
}

export class Lifetime {
  readonly #clock: BaseClock;
  readonly #resources = new Set<Resource>();
  readonly #begun = new Set<Stage>();
  #closing: Promise<void> | undefined;
  #isClosed = false;
  #wake: (() => void) | undefined;

  constructor(clock: BaseClock) {
    this.#clock = clock;
  }

  /** True after the last stage. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  checkOpen(): void {
    if (this.#isClosed) throw new ClientClosedError(closedText);
  }

  /** Tracks a resource until the result is disposed. Throws `CLOSED` if its stage has begun. */
  add(resource: Resource): Disposable {
    if (this.#begun.has(resource.stage)) throw closedError();
    this.#resources.add(resource);
    const dispose = (): void => {
      this.#resources.delete(resource);
      this.#wake?.();
    };
    return { [Symbol.dispose]: dispose };
  }

  /** Like `add`, with a signal that aborts with the caller's, or with `CLOSED` when the stage begins. */
  scope(resource: Omit<Resource, "stop">, options: Cancellable = {}): Scope {
    const controller = new AbortController();
    const entry = this.add({ ...resource, stop: () => controller.abort(closedError()) });
    const caller = callerSignal(options);
    const forward = (): void => controller.abort(caller.reason);
    if (caller.aborted) forward();
    caller.addEventListener("abort", forward);
    return {
      signal: controller.signal,
      [Symbol.dispose]: () => {
        caller.removeEventListener("abort", forward);
        entry[Symbol.dispose]();
      },
    };
  }

  /** Runs a watch or a stream until the client closes. Closing does not wait for its consumer. */
  async *follow<T>(
    options: Cancellable,
    start: (signal: AbortSignal) => AsyncGenerator<T, void, void>,
  ): AsyncGenerator<T, void, void> {
    using scope = this.scope({ stage: "work", isAwaited: () => false }, options);
    yield* start(scope.signal);
  }

  /** Later calls share the result of the first. */
  close(timeoutMs: number): Promise<void> {
    return (this.#closing ??= this.#close(timeoutMs));
  }

  async #close(timeoutMs: number): Promise<void> {
    const endMs = this.#clock.monotonicMs() + timeoutMs;
    await this.#run("intake", timeoutMs);
    await this.#run("work", Math.max(workMsMin, endMs - this.#clock.monotonicMs()));
    await this.#run("cleanup", cleanupMs);
    this.#isClosed = true;
    for (const resource of this.#resources) resource.abort?.();
    this.#resources.clear();
  }

  async #run(stage: Stage, timeoutMs: number): Promise<void> {
    const clock = this.#clock;
    const endMs = clock.monotonicMs() + timeoutMs;
    const remaining = (): Resource[] => [...this.#resources].filter((one) => one.stage === stage);
    const onDisposal = (wake: () => void): Disposable => {
      this.#wake = wake;
      return { [Symbol.dispose]: () => void (this.#wake = undefined) };
    };
    this.#begun.add(stage);
    for (const resource of remaining()) resource.stop?.(timeoutMs);
    while (clock.monotonicMs() < endMs && remaining().some((one) => one.isAwaited?.() ?? true)) {
      await pauseOrChange(onDisposal, { clock, delayMs: endMs - clock.monotonicMs(), signal: undefined });
    }
  }
}
