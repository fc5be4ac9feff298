/**
 * Watches a set of resources and emits each one initially and whenever it changes.
 *
 * Each resource has its own watch, so a change costs only the affected reads. Changes are coalesced while the consumer
 * is not reading.
 */
import { startWork, type MaybeSliced } from "../../../lib/async/sliced-work.ts";
import type { Clock } from "../../../lib/clock.ts";
import { waitForWake } from "../../../lib/async/pause.ts";
import { sameBytes } from "../../../lib/bytes/same-bytes.ts";
import { isSameValue } from "../../../lib/collections/same-value.ts";
import { WatchSet } from "../../../state/store/watch.ts";
import type { Scope } from "../../../state/store/scope.ts";

/** One resource. */
export interface Source {
  /** Inputs other than the state. A change triggers a new read. */
  readonly given?: unknown;
  /** Encodes the resource; `undefined` if there is nothing to send yet. Records its dependencies before it yields. */
  read(scope: Scope): MaybeSliced<Uint8Array | undefined>;
}

export interface ResourceWatchOptions {
  readonly store: Scope;
  readonly clock: Clock;
  /** Lists the resources by ID. Records its dependencies before its first yield. */
  list(scope: Scope): MaybeSliced<ReadonlyMap<string, Source>>;
  /** The message to send for a removed resource, if any. */
  readonly gone?: Uint8Array;
  /** Registers `forget`, to be called when the receiver has dropped resources. */
  onForgotten?(forget: Forget): Disposable;
}

/** Marks all resources not in `retained` for resending, even if unchanged. */
export type Forget = (retained: ReadonlySet<string>) => void;

/** Runs until `signal` aborts. Rejects with errors from `list` and `read`. */
export async function* watchResources(
  options: ResourceWatchOptions,
  signal: AbortSignal,
): AsyncGenerator<{ readonly id: string; readonly message: Uint8Array }, void> {
  using follower = new ResourceWatcher(options);
  while (!signal.aborted) {
    if (follower.isListDue) await follower.list();
    if (signal.aborted) return;
    const id = follower.nextDue();
    if (id === undefined) {
      if (!follower.isListDue) await follower.change(signal);
      continue;
    }
    const message = await follower.news(id);
    if (signal.aborted) return;
    if (message !== undefined) yield { id, message };
    await options.clock.slicer.checkpoint();
  }
}

class ResourceWatcher implements Disposable {
  readonly #options: ResourceWatchOptions;
  #sources: ReadonlyMap<string, Source> = new Map();
  #isListDue = true;
  /** IDs that may have changed since they were sent. */
  readonly #due = new Set<string>();
  readonly #sent = new Map<string, Uint8Array>();
  /** IDs to resend even if unchanged. */
  readonly #forgotten = new Set<string>();
  readonly #watching = new Map<string, Disposable>();
  readonly #forgetting: Disposable | undefined;
  #listWatching: Disposable | undefined;
  #wake: () => void = () => undefined;

  constructor(options: ResourceWatchOptions) {
    this.#options = options;
    this.#forgetting = options.onForgotten?.((retained) => {
      for (const id of this.#sent.keys()) {
        if (retained.has(id)) continue;
        this.#forgotten.add(id);
        this.#markDue(id);
      }
    });
  }

  [Symbol.dispose](): void {
    this.#forgetting?.[Symbol.dispose]();
    this.#listWatching?.[Symbol.dispose]();
    for (const watching of this.#watching.values()) watching[Symbol.dispose]();
  }

  /** Resolves when something may be due, or on abort. */
  change(signal: AbortSignal): Promise<void> {
    return waitForWake((wake) => {
      this.#wake = wake;
      return {
        [Symbol.dispose]: () => {
          this.#wake = () => undefined;
        },
      };
    }, signal);
  }

  get isListDue(): boolean {
    return this.#isListDue;
  }

  nextDue(): string | undefined {
    for (const id of this.#due) return id;
    return undefined;
  }

  /** Rereads a due resource. Returns the message to send, or `undefined` if it is unchanged. */
  async news(id: string): Promise<Uint8Array | undefined> {
    this.#due.delete(id);
    this.#watching.get(id)?.[Symbol.dispose]();
    this.#watching.delete(id);
    const source = this.#sources.get(id);
    const lastSent = this.#sent.get(id);
    const isForgotten = this.#forgotten.delete(id);
    if (source === undefined) {
      this.#sent.delete(id);
      const { gone } = this.#options;
      return gone === undefined || lastSent === undefined || sameBytes(lastSent, gone) ? undefined : gone;
    }
    const watch = new WatchSet();
    const reading = startWork(source.read(this.#options.store.recording(watch)));
    this.#watching.set(
      id,
      this.#options.store.watches.watch(watch, () => this.#markDue(id)),
    );
    const message = await this.#options.clock.slicer.run(reading);
    if (message === undefined) return undefined;
    if (!isForgotten && lastSent !== undefined && sameBytes(lastSent, message)) return undefined;
    this.#sent.set(id, message);
    return message;
  }

  #markDue(id: string): void {
    this.#due.add(id);
    this.#wake();
  }

  /** Lists the resources again, and marks the changed ones as due. */
  async list(): Promise<void> {
    this.#isListDue = false;
    const before = this.#sources;
    const watch = new WatchSet();
    const listing = startWork(this.#options.list(this.#options.store.recording(watch)));
    this.#listWatching = this.#options.store.watches.watch(watch, () => {
      this.#isListDue = true;
      this.#wake();
    });
    this.#sources = await this.#options.clock.slicer.run(listing);
    for (const [id, { given }] of this.#sources) {
      const known = before.get(id);
      if (known === undefined || !isSameValue(known.given, given)) this.#due.add(id);
    }
    for (const id of before.keys()) if (!this.#sources.has(id)) this.#due.add(id);
  }
}
