/** Measures config entries and discovery chains against their size limits. */
import { lowerName } from "../../domain/lower-name.ts";
import { isWildcardName } from "../../domain/qualified-name.ts";
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { nameOfEntry, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import type { HTTPRoute } from "../../wire/structs/config/gateway-routes.ts";
import type { IngressGateway } from "../../wire/structs/config/gateways.ts";
import { ingressServices } from "../../wire/structs/config/named-services.ts";
import { qualifiedEntry, referencesOf } from "../../wire/structs/config/references.ts";
import { routeSize } from "../api-gateway/size.ts";
import { servicesOfRoute } from "../api-gateway/targets.ts";
import { ChainCounter, type FindOutlines } from "../chain/size.ts";

/** Figures by the names of their limits. */
type Sizes = Readonly<Partial<Record<keyof typeof sizeLimits, number>>>;

/** Returns the first refusal, unless the stored figure is already as large. */
export function growthProblem(sizes: Sizes, stored: Sizes = {}): string | undefined {
  return (Object.entries(sizes) as [keyof Sizes, number][])
    .map(([name, size]) => sizeProblem(sizeLimits[name], size, stored[name]))
    .find((problem) => problem !== undefined);
}

interface ChainGrowth {
  readonly before: FindOutlines;
  readonly after: FindOutlines;
  /** Reports whether the written entry exceeds the stored one. */
  isLarger(this: void): boolean;
}

/** Returns the refusal of a write that grows the chain of one of `services` beyond a limit. */
export function chainGrowthProblem(services: Iterable<string>, growth: ChainGrowth): string | undefined {
  const [before, after] = [new ChainCounter(growth.before), new ChainCounter(growth.after)];
  for (const service of services) {
    const size = after.sizeOf(service);
    if (growthProblem(size) === undefined) continue;
    // Two abandoned counts cannot be compared, so the entry itself must not grow.
    const isRefused = Object.values(size).includes(Infinity) && growth.isLarger();
    const problem = growthProblem(size, isRefused ? undefined : before.sizeOf(service));
    if (problem !== undefined) return problem;
  }
  return undefined;
}

export function sizesOf(entry: ConfigEntry): Sizes {
  // Indexes and replies repeat the name for each reference.
  const sizes = { repeatedEntryName: nameOfEntry(entry).length * referencesOf(entry).length };
  if (entry.Kind === "ingress-gateway") {
    return {
      ...sizes,
      listedServices: ingressServices(entry).length,
      serviceSpellings: mostSpellings(entry),
      wildcardListeners: countWildcardListeners(entry),
    };
  }
  if (entry.Kind === "terminating-gateway") return { ...sizes, linkedServices: entry.Services?.length ?? 0 };
  if (entry.Kind !== "http-route") return sizes;
  const listedServices = new Set(servicesOfRoute(qualifiedEntry(entry))).size;
  return { ...sizes, ...routeSize(entry), listedServices, serviceSpellings: mostSpellings(entry) };
}

/** Servers compile a service's chain once for each spelling of its name. */
function mostSpellings(written: IngressGateway | HTTPRoute): number {
  const entry = qualifiedEntry(written);
  const names = new Set(entry.Kind === "http-route" ? servicesOfRoute(entry) : ingressServices(entry));
  return [...Map.groupBy(names, lowerName).values()].reduce((most, { length }) => Math.max(most, length), 0);
}

/** Reads repeat the whole catalog for each such listener. */
function countWildcardListeners({ Listeners }: IngressGateway): number {
  return (Listeners ?? []).filter(({ Services }) => Services?.some(({ Name }) => isWildcardName(Name)))
    .length;
}
