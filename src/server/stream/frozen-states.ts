/** Shares frozen states among subscribers, and holds memory for those that must outlast a request. */
import { must } from "../../lib/assert.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { RetainedMap } from "../../lib/retention/retention.ts";
import { smallReplyBytesMax } from "../../lib/scheduling/job.ts";
import type { Claim } from "../../lib/scheduling/slicer.ts";
import type { Scope } from "../../state/store/scope.ts";
import { FrozenState, sharingKeyOf } from "./frozen-state.ts";
import type { Subscription } from "./stream-events.ts";

/** A request may use any state of its key that is at least as new as the request. */
export type Wanted = Pick<FrozenState, "key" | "version">;

export class FrozenStates {
  /** The newest state of each key. */
  #latest: RetainedMap<string, FrozenState> | undefined;
  readonly #held = new Map<FrozenState, { readonly claim: Claim; count: number }>();
  readonly #waiting = new Map<() => void, Wanted>();

  /** Returns a state of `version` or later, and freezes the current one if there is none. */
  get(scope: Scope, subscription: Subscription, version: number): FrozenState {
    const key = sharingKeyOf(scope, subscription.topics);
    const known = this.#find({ key, version });
    if (known !== undefined) return known;
    const state = new FrozenState(scope, subscription);
    if (key === undefined) return state;
    this.#latest ??= scope.retention.map((old: FrozenState) => {
      if (!this.isHeld(old)) old.releaseRenderings();
    });
    const latest = this.#latest;
    latest.set(key, state, key.length);
    state.pages.whenComplete(() => {
      if (latest.get(key) === state) latest.set(key, state, key.length + state.bytes);
    });
    return state;
  }

  /** Tests whether `get` would freeze a state whose predecessor is large or unfinished. */
  isCostly(wanted: Wanted): boolean {
    const last = this.#find({ ...wanted, version: 0 });
    if (last === undefined || this.#find(wanted) !== undefined) return false;
    return last.pages.now === undefined || last.bytes > smallReplyBytesMax;
  }

  #find(wanted: Wanted): FrozenState | undefined {
    if (wanted.key === undefined) return undefined;
    for (const state of this.#held.keys()) if (suits(state, wanted)) return state;
    const latest = this.#latest?.get(wanted.key);
    return latest !== undefined && suits(latest, wanted) ? latest : undefined;
  }

  isHeld(state: FrozenState): boolean {
    return this.#held.has(state);
  }

  /** Keeps the state until disposed. Takes over `claim`, which only a state that is not yet held needs. */
  hold(state: FrozenState, claim: Claim | undefined): Disposable {
    const held = getOrCreate(this.#held, state, () => ({
      claim: must(claim, "a held state has room"),
      count: 0,
    }));
    if (held.claim !== claim) claim?.[Symbol.dispose]();
    else for (const [wake, wanted] of this.#waiting) if (suits(state, wanted)) wake();
    held.count += 1;
    return {
      [Symbol.dispose]: () => {
        held.count -= 1;
        if (held.count > 0) return;
        this.#held.delete(state);
        state.releaseRenderings();
        held.claim[Symbol.dispose]();
      },
    };
  }

  /** Resolves with true on admission, or with false once another request holds a state that suits this one. */
  async waitForMemory(admission: Promise<void>, wanted: Wanted): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const wake = (): void => resolve(false);
    this.#waiting.set(wake, wanted);
    try {
      return await Promise.race([admission.then(() => true), promise]);
    } finally {
      this.#waiting.delete(wake);
    }
  }
}

function suits(state: FrozenState, { key, version }: Wanted): boolean {
  return key !== undefined && state.key === key && state.version >= version;
}
