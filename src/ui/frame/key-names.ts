/** Debounced key name search for the command palette. */
import { useEffect, useState } from "preact/hooks";
import { listOf, text } from "../../client/json/reader.ts";
import { readPage } from "../../client/http/indexed-read.ts";
import { useUi } from "../parts/ui.ts";

const pauseMs = 120;
const countMax = 20;
const names = listOf(text);

/** Returns matching keys at any depth; empty for blank input or on error. */
export function useKeyNames(typed: string): readonly string[] {
  const { live } = useUi();
  const [found, setFound] = useState<readonly string[]>([]);
  useEffect(() => {
    if (typed.trim() === "") return setFound([]);
    const over = new AbortController();
    const request = { path: "/v1/kv/", query: { keys: "", match: typed } } as const;
    const load = (): void => {
      readPage(live.agent, request, { limit: countMax, signal: over.signal, to: names }).then(
        ({ value }) => setFound(value),
        // On any error, the palette shows its other results without keys.
        () => setFound([]),
      );
    };
    const timer = setTimeout(load, pauseMs);
    return () => {
      clearTimeout(timer);
      over.abort();
    };
  }, [typed]);
  return found;
}
