/**
 * Storage of the health history: the status changes of all checks, in log order.
 *
 * Clones share the list, so its entries never change. An output that a deregistration erases is therefore stored
 * beside the list, in a map that is ordered by owner.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { OrderedMap } from "../../lib/collections/ordered-map.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import { foldName } from "../store/fold-name.ts";
import { forEachEntry, HistoryLog } from "../store/history-log.ts";
import { keySeparator } from "../store/table.ts";

/** The FSM applies these limits, so a change to them needs a new feature level. */
export const healthHistoryLimits = { perCheck: 32, outputBytes: 1024, totalBytes: 8 * 1024 * 1024 } as const;

/** Memory of a transition without its text. */
const overheadBytes = 192;

/** Selects the checks of a node, those of one instance, or one check. A node's own check has the service ID "". */
export type CheckOwner = readonly [node: string, serviceId?: string, checkId?: string];

/** With an `outputKey`, `Output` is empty, and `withOutput` supplies it. */
export type StoredTransition = HealthTransition & { readonly outputKey?: string };

function prefixOf(owner: CheckOwner): string {
  return owner.map((part = "") => foldName(part) + keySeparator).join("");
}

export class HealthHistoryLog extends HistoryLog<StoredTransition> {
  /** Log index of the last erasure, or 0. */
  erasedIndex = 0;
  /** The transitions whose output is erasable and not yet erased, by `outputKey`. */
  #outputs = new OrderedMap<HealthTransition>();
  /** Makes each `outputKey` unique. May differ between servers. */
  #serial = 0;

  clone(): HealthHistoryLog {
    const copy = new HealthHistoryLog();
    this.shareWith(copy);
    copy.erasedIndex = this.erasedIndex;
    copy.#outputs = this.#outputs.clone();
    copy.#serial = this.#serial;
    return copy;
  }

  /** Stores a transition's output so that `erase` finds it. The caller must append or restore the result. */
  splitOutput(transition: HealthTransition): StoredTransition {
    if (transition.Output === "") return transition;
    this.#serial += 1;
    const outputKey = prefixOf([transition.Node, transition.ServiceID, transition.CheckID]) + this.#serial;
    this.#outputs.set(outputKey, transition);
    return { ...transition, Output: "", outputKey };
  }

  /** Returns an entry as readers see it. */
  withOutput(entry: StoredTransition): HealthTransition {
    if (entry.outputKey === undefined) return entry;
    const { outputKey, ...erased } = entry;
    return this.#outputs.get(outputKey) ?? erased;
  }

  hasErasableOutput({ outputKey }: StoredTransition): boolean {
    return outputKey !== undefined && this.#outputs.has(outputKey);
  }

  hasErasable(owner: CheckOwner): boolean {
    return this.#outputs.countWithPrefix(prefixOf(owner)) > 0;
  }

  /** Walks the transitions with an erasable output, as they are at the call. */
  erasable(): Iterable<HealthTransition> {
    return this.#outputs.walk("");
  }

  /** Erases an owner's outputs, and returns their transitions. O(log n) for each of them. */
  *erase(owner: CheckOwner): SlicedWork<HealthTransition[]> {
    const erased: HealthTransition[] = [];
    for (const [key, transition] of this.#outputs.clone().withPrefix(prefixOf(owner))) {
      this.#outputs.delete(key);
      this.discount(2 * transition.Output.length);
      erased.push(transition);
      yield;
    }
    return erased;
  }

  override *replace(entries: StoredTransition[]): SlicedWork<void> {
    const outputs = new OrderedMap<HealthTransition>();
    yield* forEachEntry(entries, ({ outputKey }) => {
      const transition = outputKey === undefined ? undefined : this.#outputs.get(outputKey);
      if (outputKey !== undefined && transition !== undefined) outputs.set(outputKey, transition);
    });
    this.#outputs = outputs;
    yield* super.replace(entries);
  }

  override clear(): void {
    this.erasedIndex = 0;
    super.clear();
  }

  protected get bytesMax(): number {
    return healthHistoryLimits.totalBytes;
  }

  /** Counts two bytes for each code unit, which is the most that a string needs. */
  protected bytesOf(one: StoredTransition): number {
    const owner = one.Node.length + one.ServiceID.length + one.ServiceName.length;
    const change = one.From.length + one.To.length + this.withOutput(one).Output.length;
    return overheadBytes + 2 * (owner + one.CheckID.length + one.Name.length + change);
  }

  /** Each service that has used a check ID has its own budget, so unreadable transitions do not shorten a list. */
  retained(transitions: readonly StoredTransition[], bytesMax = Infinity): SlicedWork<StoredTransition[]> {
    return this.newestWithin(transitions, bytesMax, this.retentionTest());
  }

  /** Returns the test of `retained`. It must get the transitions newest first. */
  retentionTest(): (transition: HealthTransition) => boolean {
    const counts = new Map<string, number>();
    return (one) => {
      const key = [one.Node, one.CheckID, one.ServiceName, one.ServiceID].map(foldName).join("\u0000");
      const count = (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      return count <= healthHistoryLimits.perCheck;
    };
  }
}
