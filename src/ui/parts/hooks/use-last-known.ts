/** Keeps a resource visible after it is deleted. */
import { useRef } from "preact/hooks";

export interface LastKnown<T> {
  /** Current or last known value; undefined if there never was one. */
  readonly value: T | undefined;
  /** Time of deletion; undefined while the resource exists. */
  readonly goneAtMs: number | undefined;
}

/** Retains the last value of the resource identified by `key`. */
export function useLastKnown<T>(key: string, value: T | undefined): LastKnown<T> {
  const cached = useRef<LastKnown<T> & { readonly key: string }>({
    key,
    value: undefined,
    goneAtMs: undefined,
  });
  const before = cached.current.key === key ? cached.current : undefined;
  if (value !== undefined) cached.current = { key, value, goneAtMs: undefined };
  else if (before?.value === undefined) cached.current = { key, value: undefined, goneAtMs: undefined };
  else cached.current = { ...before, goneAtMs: before.goneAtMs ?? Date.now() };
  return cached.current;
}
