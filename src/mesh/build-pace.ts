/** Paces the builds of large proxies, both of their states and of their Envoy resources. */
import { collectSliced, type SlicedWork } from "../lib/async/sliced-work.ts";

/** A proxy with fewer upstreams or services is built without a pause. */
export const partsPerYield = 32;

/** Builds one part for each upstream or service, and drops those that are `undefined`. */
export function buildParts<T, U>(items: Iterable<T>, build: (item: T) => U | undefined): SlicedWork<U[]> {
  return collectSliced(items, build, partsPerYield);
}

/** A change may be a new denial, so it never waits longer. */
const restMsMax = 1_000;

/** Returns the time for which changes are coalesced after a build in slices. Builds then take a quarter of the time. */
export function restAfter(buildMs: number): number {
  return Math.min(3 * buildMs, restMsMax);
}
