/**
 * Finds nested splitters on which Consul 1.16 panics: it merges header modifiers by assigning to the maps of one side,
 * even if they are nil. `normalizeSplitter` avoids nil maps, but entries that a Consul leader stored may have them.
 */
import { lowerName } from "../../domain/lower-name.ts";
import type { ServiceSplitter } from "../../wire/structs/config/chain.ts";
import type { HTTPHeaderModifiers } from "../../wire/structs/config/common.ts";
import { isNone } from "./headers.ts";

type Split = NonNullable<ServiceSplitter["Splits"]>[number];

/** Returns the name of a stored splitter whose nil map Consul would assign to if `written` were stored. */
export function findNilHeaderMerge(
  stored: readonly ServiceSplitter[],
  written: ServiceSplitter,
): string | undefined {
  const splitters = new Map([...stored, written].map((one) => [lowerName(one.Name), one]));
  const nested = (owner: ServiceSplitter, { Service, ServiceSubset }: Split): readonly ServiceSplitter[] => {
    const next = ServiceSubset === "" ? splitters.get(lowerName(Service)) : undefined;
    return next === undefined || next === owner ? [] : [next];
  };

  const reachable = (starts: readonly ServiceSplitter[]): ReadonlySet<ServiceSplitter> => {
    const found = new Set(starts);
    for (const one of found) {
      for (const split of one.Splits ?? []) for (const next of nested(one, split)) found.add(next);
    }
    return found;
  };

  // Consul compiles every chain that contains the written entry.
  const roots = [...splitters.values()].filter((one) => reachable([one]).has(written));
  for (const outer of reachable(roots)) {
    for (const split of outer.Splits ?? []) {
      for (const inner of reachable(nested(outer, split))) {
        for (const { RequestHeaders, ResponseHeaders } of inner.Splits ?? []) {
          if (assignsToNil(split.RequestHeaders, RequestHeaders)) return outer.Name;
          if (assignsToNil(ResponseHeaders, split.ResponseHeaders)) return inner.Name;
        }
      }
    }
  }
  return undefined;
}

function assignsToNil(base: HTTPHeaderModifiers | null, overrides: HTTPHeaderModifiers | null): boolean {
  if (isNone(base)) return false;
  return (["Add", "Set"] as const).some(
    (map) => base[map] === null && Object.keys(overrides?.[map] ?? {}).length > 0,
  );
}
