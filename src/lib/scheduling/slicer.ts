/** The one way to run long work. */
import type { MaybeSliced } from "../async/sliced-work.ts";

/** A kind of long work with a queue of its own, so that its backlog does not delay the other kinds. */
export type SlicerQueue = "queries" | "transactions" | "computations" | "renderings" | "proxies";

/** Runs long work in time slices, with I/O in between. The default queue is `computations`. */
export interface Slicer {
  /** Runs the work up to its first yield at once. Returns its result, or a promise of it if it had to pause. */
  run<T>(work: MaybeSliced<T>, queue?: SlicerQueue): T | Promise<T>;
  /** Resolves when a loop that awaits may take its next step, of about a millisecond. One queue's steps run in order. */
  checkpoint(queue?: SlicerQueue): Promise<void>;
}
