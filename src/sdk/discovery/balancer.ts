import type { Instance } from "../service-types.ts";
import { OutlierDetector } from "./outliers.ts";

/**
 * Smooth weighted round robin, as in nginx: weights 2 and 1 give a, b, a. It starts at a random instance, drawn by
 * weight, so that short-lived clients are balanced too.
 */
export class Balancer {
  /** Tracks the instances by URL. */
  readonly outliers: OutlierDetector = new OutlierDetector();
  #instances: readonly Instance[] = [];
  /** Accumulated weight by instance. Survives updates, so that frequent ones do not favour the first instance. */
  #credits = new Map<string, number>();
  /** Credit that one pick costs: the total weight of the last candidates. */
  #cost = 1;
  /** Starting point, as a fraction of the total weight. */
  readonly #start = Math.random();
  /** The instances from the starting point on. This order breaks ties. */
  #rotated: readonly Instance[] = [];
  #hasPicked = false;

  get instances(): readonly Instance[] {
    return this.#instances;
  }

  update(instances: readonly Instance[], nowMs: number): void {
    this.outliers.update(
      instances.map(({ url }) => url),
      nowMs,
    );
    this.#instances = instances;
    let skipped = this.#start * totalWeight(instances);
    const first = Math.max(
      0,
      instances.findIndex(({ weight }) => (skipped -= weight) < 0),
    );
    this.#rotated = [...instances.slice(first), ...instances.slice(0, first)];
    this.#credits = new Map(instances.map(keyOf).map((key) => [key, this.#credits.get(key) ?? 0]));
  }

  /** Returns the next instance whose URL is not excluded. An ejected one is the last resort. */
  pick(nowMs: number, excluded?: ReadonlySet<string>): Instance | undefined {
    const allowed = this.#rotated.filter(({ url }) => excluded?.has(url) !== true);
    return (
      this.#next(allowed.filter(({ url }) => !this.outliers.isEjected(url, nowMs))) ?? this.#next(allowed)
    );
  }

  #next(candidates: readonly Instance[]): Instance | undefined {
    let best: { readonly instance: Instance; readonly credit: number } | undefined;
    this.#rescale(totalWeight(candidates) || this.#cost);
    for (const instance of candidates) {
      const key = keyOf(instance);
      const credit = (this.#credits.get(key) ?? 0) + instance.weight;
      this.#credits.set(key, credit);
      if (best === undefined || (this.#hasPicked && credit > best.credit)) best = { instance, credit };
    }
    if (best === undefined) return undefined;
    this.#credits.set(keyOf(best.instance), best.credit - this.#cost);
    this.#hasPicked = true;
    return best.instance;
  }

  /** Keeps each credit worth as many picks, so that a debt from higher weights does not starve an instance. */
  #rescale(cost: number): void {
    if (cost === this.#cost) return;
    for (const [key, credit] of this.#credits) this.#credits.set(key, (credit * cost) / this.#cost);
    this.#cost = cost;
  }
}

function totalWeight(instances: readonly Instance[]): number {
  return instances.reduce((sum, { weight }) => sum + weight, 0);
}

function keyOf({ node, id }: Instance): string {
  return `${node}\n${id}`;
}
