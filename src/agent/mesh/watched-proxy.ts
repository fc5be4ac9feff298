/** Maintains the state of one proxy with active streams, and notifies its readers. */
import { isSliced, startWork, unlessEnded, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { Clock } from "../../lib/clock.ts";
import { restAfter } from "../../mesh/build-pace.ts";
import type { ProxyState } from "../../mesh/proxy-state.ts";
import { Dependencies, type Input, type ReadInput } from "./dependencies.ts";

/** Coalesces changes into one state. A starting service changes its checks, its node and itself. */
const coalesceMs = 10;
/** Maximum time that an unknown input may delay an otherwise usable state, which may carry a new denial. */
const pendingTimeoutMs = 3_000;
/** Interval at which a problem is checked again. A blocking query that has recovered gives no notice. */
const recheckMs = 20_000;

export interface Evaluation {
  readonly state: ProxyState | undefined;
  /** The error that prevents a state, unless it may pass. */
  readonly refusal: unknown;
  /** The reason why the configuration is not current. */
  readonly problem: string | undefined;
}

export interface WatchedProxyDeps {
  readonly clock: Clock;
  evaluate(read: ReadInput): SlicedWork<Evaluation>;
  /** Called repeatedly while there is a problem, and without one otherwise. */
  report(problem: string | undefined): void;
}

type Inputs = ReadonlyMap<string, Input<unknown>>;

interface Run {
  readonly result: Evaluation;
  readonly inputs: Inputs;
}

export class WatchedProxy implements Disposable {
  readonly #deps: WatchedProxyDeps;
  readonly #dependencies = new Dependencies(() => this.#changed());
  readonly #readers = new Set<() => void>();
  #coalesceTimer: Disposable | undefined;
  #pendingTimer: Disposable | undefined;
  #recheckTimer: Disposable | undefined;
  #isOver = false;
  /** Set while an evaluation has paused. It has the requests for the next one. */
  #paused: { hasChanged: boolean; isOverdue: boolean } | undefined;
  /** Changes are coalesced until then, after an evaluation in slices. */
  #restUntilMs = 0;
  /** The last evaluation gave no state. */
  #isBlocked = true;
  #state: ProxyState | undefined;
  /** The inputs from which the state was built. */
  #madeOf: Inputs = new Map();
  #refusal: unknown;

  constructor(deps: WatchedProxyDeps) {
    this.#deps = deps;
    this.#evaluate();
  }

  get state(): ProxyState | undefined {
    return this.#state;
  }

  /** The error that prevents a state. */
  get refusal(): unknown {
    return this.#refusal;
  }

  /** Calls `fn` whenever the state or the error changes. */
  watch(fn: () => void): Disposable {
    this.#readers.add(fn);
    return { [Symbol.dispose]: () => void this.#readers.delete(fn) };
  }

  [Symbol.dispose](): void {
    this.#isOver = true;
    this.#coalesceTimer?.[Symbol.dispose]();
    this.#pendingTimer?.[Symbol.dispose]();
    this.#recheckTimer?.[Symbol.dispose]();
    this.#dependencies[Symbol.dispose]();
    this.#deps.report(undefined);
  }

  #changed(): void {
    if (this.#paused !== undefined) {
      this.#paused.hasChanged = true;
      return;
    }
    if (this.#coalesceTimer !== undefined) return;

    // No delay for a small first state: each step reveals more sources to fetch.
    const restMs = this.#restUntilMs - this.#deps.clock.monotonicMs();
    const delayMs = Math.max(restMs, this.#state === undefined ? 0 : coalesceMs);
    this.#coalesceTimer = this.#deps.clock.after(delayMs, () => {
      void this.#deps.clock.slicer
        .startJob("", "proxies")
        .checkpoint("queries")
        .then(() => {
          this.#coalesceTimer = undefined;
          if (!this.#isOver) this.#evaluate();
        });
    });
  }

  #evaluate({ mayWait = true } = {}): void {
    if (this.#paused !== undefined) {
      this.#paused[mayWait ? "hasChanged" : "isOverdue"] = true;
      return;
    }

    const startMs = this.#deps.clock.monotonicMs();
    const run = startWork(this.#dependencies.run((read) => this.#deps.evaluate(read)));
    if (!isSliced(run)) return this.#publish(run, mayWait);
    void this.#deps.clock.slicer.startJob("", "proxies").run(this.#finish(run, { startMs, mayWait }));
  }

  *#finish(
    run: SlicedWork<Run>,
    { startMs, mayWait }: { readonly startMs: number; readonly mayWait: boolean },
  ): SlicedWork<void> {
    const paused = { hasChanged: false, isOverdue: !mayWait };
    this.#paused = paused;
    const made = yield* unlessEnded(run, () => this.#isOver);
    if (made === undefined) return;
    this.#paused = undefined;

    const endMs = this.#deps.clock.monotonicMs();
    this.#restUntilMs = endMs + restAfter(endMs - startMs);
    if (paused.hasChanged) this.#changed();
    this.#publish(made, !paused.isOverdue);
  }

  #publish({ result, inputs }: Run, mayWait: boolean): void {
    const { clock } = this.#deps;
    const { state, refusal } = result;
    const unknown = [...inputs.keys()].filter((key) => inputs.get(key)?.status === "unknown");

    // The wait starts again once there is a state, whose last inputs were only just requested.
    const isFirstState = state !== undefined && this.#isBlocked;
    this.#isBlocked = state === undefined;
    if (isFirstState) this.#endWait();

    // An input that the last state already lacked delays no other.
    const isNew = (key: string): boolean =>
      !this.#madeOf.has(key) || this.#madeOf.get(key)?.value !== undefined;
    if ((mayWait || isFirstState) && refusal === undefined && unknown.some(isNew)) {
      this.#pendingTimer ??= clock.after(pendingTimeoutMs, () => this.#evaluate({ mayWait: false }));
      return;
    }

    this.#endWait();
    const problem = result.problem ?? (unknown.length > 0 ? "the servers have not responded" : undefined);
    this.#recheckTimer?.[Symbol.dispose]();
    if (problem !== undefined) this.#recheckTimer = clock.after(recheckMs, () => this.#changed());
    if (refusal === undefined) this.#deps.report(problem);

    if (refusal === undefined && (state === undefined || this.#isSame(state, inputs))) return;
    this.#madeOf = state === undefined ? new Map() : inputs;
    this.#state = state;
    this.#refusal = refusal;
    for (const fn of this.#readers) fn();
  }

  #endWait(): void {
    this.#pendingTimer?.[Symbol.dispose]();
    this.#pendingTimer = undefined;
  }

  #isSame({ missing }: ProxyState, inputs: Inputs): boolean {
    if (missing !== this.#state?.missing || inputs.size !== this.#madeOf.size) return false;
    return [...inputs].every(
      ([key, { value }]) => this.#madeOf.has(key) && this.#madeOf.get(key)?.value === value,
    );
  }
}
