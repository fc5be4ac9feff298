import { stepsPerYield, type SlicedWork } from "../async/sliced-work.ts";

/** Returns a sorted copy, by a stable merge sort that yields between short runs. */
export function* sortSliced<T>(items: readonly T[], compare: (a: T, b: T) => number): SlicedWork<T[]> {
  if (items.length <= stepsPerYield) return items.toSorted(compare);
  const middle = items.length >> 1;
  const left = yield* sortSliced(items.slice(0, middle), compare);
  yield;
  const right = yield* sortSliced(items.slice(middle), compare);
  const merged: T[] = [];
  let [a, b] = [0, 0];
  while (a < left.length && b < right.length) {
    if (merged.length % stepsPerYield === 0) yield;
    merged.push((compare(left[a] as T, right[b] as T) <= 0 ? left[a++] : right[b++]) as T);
  }
  return merged.concat(left.slice(a), right.slice(b));
}
