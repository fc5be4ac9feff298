/**
 * Releases simultaneously woken blocking queries in groups, with I/O in between.
 *
 * One change may wake twenty thousand queries. Running them together would block the event loop for seconds and cost
 * the server its leadership.
 */
import type { Clock } from "../lib/clock.ts";

const groupMax = 256;
/** A group ends after this long, since one query of a large service takes as long as a thousand small ones. */
const groupMs = 4;
/** Microtasks between two releases. */
const headStartSteps = 4;

export class WakeGate {
  /** The queries released since the event loop last ran its timers. */
  #group: { readonly endMs: number; count: number } | undefined;
  #isReleasing = false;
  readonly #waiting = new Set<() => void>();
  readonly #sleeping = new Set<() => void>();

  /** Resolves when the query may run. Queries pass in order. */
  enter(clock: Clock): Promise<void> {
    const turn = new Promise<void>((resolve) => void this.#waiting.add(resolve));
    if (!this.#isReleasing) void this.#releaseGroup(clock);
    return turn;
  }

  /** Calls `release` if the server releases its waiting queries, until disposed. */
  onRelease(release: () => void): Disposable {
    this.#sleeping.add(release);
    return { [Symbol.dispose]: () => void this.#sleeping.delete(release) };
  }

  /** Returns the number of released queries. Later ones wait as usual. */
  releaseAll(): number {
    const sleeping = [...this.#sleeping];
    for (const release of sleeping) release();
    return sleeping.length;
  }

  async #releaseGroup(clock: Clock): Promise<void> {
    const group = (this.#group ??= { endMs: clock.monotonicMs() + groupMs, count: 0 });
    if (group.count === 0) clock.after(1, () => this.#endGroup(clock));
    this.#isReleasing = true;
    for (const proceed of this.#waiting) {
      if (group.count >= groupMax || (group.count > 0 && clock.monotonicMs() >= group.endMs)) break;
      group.count += 1;
      this.#waiting.delete(proceed);
      proceed();
      // Lets the query get ahead, so that the clock shows its cost before many more have started.
      for (let step = 0; step < headStartSteps; step += 1) await Promise.resolve();
    }
    this.#isReleasing = false;
  }

  #endGroup(clock: Clock): void {
    this.#group = undefined;
    if (this.#waiting.size > 0) void this.#releaseGroup(clock);
  }
}

/** Rows that take about a millisecond to check or filter. */
export const sliceRows = 512;

export interface Pacing {
  readonly clock: Clock;
  readonly wakeGate: WakeGate;
}

/** Calls `map` for each slice of a list. Those of a long list pass the gate, so all requests share one time budget. */
export async function mapSlices<T, U>(
  { clock, wakeGate }: Pacing,
  rows: readonly T[],
  map: (slice: readonly T[]) => U,
): Promise<U[]> {
  if (rows.length <= sliceRows) return [map(rows)];
  const results: U[] = [];
  for (let at = 0; at < rows.length; at += sliceRows) {
    await wakeGate.enter(clock);
    results.push(map(rows.slice(at, at + sliceRows)));
  }
  return results;
}
