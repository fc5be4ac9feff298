import { completeWork, forEachSliced } from "../../lib/async/sliced-work.ts";
import type { StateStore } from "../store/store.ts";

/** Replaces all state with the result of `build`, as a snapshot restore does. */
export function replaceState(store: StateStore, build: (fresh: StateStore) => void = () => undefined): void {
  completeWork(store.prepare((fresh) => forEachSliced([fresh], build)))();
}
