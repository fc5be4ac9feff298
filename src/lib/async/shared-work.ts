/** Time-sliced work with several consumers. Each advances it, so one that cannot pause completes it for all. */
import { isSliced, type MaybeSliced, type SlicedWork } from "./sliced-work.ts";

/** Runs the work up to its first yield. Returns its result if it has none, and else the rest of it. */
export function startWork<T>(work: MaybeSliced<T>): MaybeSliced<T> {
  if (!isSliced(work)) return work;
  const step = work.next();
  return step.done === true ? step.value : work;
}

export class SharedWork<T> {
  readonly #work: SlicedWork<T>;
  readonly #listeners: ((value: T) => void)[] = [];
  #end: { readonly value: T } | { readonly error: unknown } | undefined;

  constructor(work: SlicedWork<T>) {
    this.#work = work;
  }

  /** Returns the result, or work that leads to it. All consumers get the same result or error. */
  join(): MaybeSliced<T> {
    return this.#end !== undefined && "value" in this.#end ? this.#end.value : this.#advance();
  }

  /** Calls `use` with the result, at once or when it is complete. */
  whenComplete(use: (value: T) => void): void {
    if (this.#end === undefined) this.#listeners.push(use);
    else if ("value" in this.#end) use(this.#end.value);
  }

  *#advance(): SlicedWork<T> {
    while ((this.#end ?? this.#step()) === undefined) yield;
    const end = this.#end as { readonly value: T } | { readonly error: unknown };
    if ("error" in end) throw end.error;
    return end.value;
  }

  #step(): object | undefined {
    try {
      const step = this.#work.next();
      if (step.done !== true) return undefined;
      this.#end = { value: step.value };
      for (const use of this.#listeners.splice(0)) use(step.value);
    } catch (error) {
      this.#end = { error };
    }
    return this.#end;
  }
}
