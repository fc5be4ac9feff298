import type { StateStore } from "../store/store.ts";

/** Replaces all state with the result of `build`, as a snapshot restore does. */
export function replaceState(store: StateStore, build: (fresh: StateStore) => void = () => undefined): void {
  const { fresh, replace } = store.prepare();
  build(fresh);
  replace();
}
