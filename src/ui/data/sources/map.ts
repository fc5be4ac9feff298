/** Sources of the mesh map. Their number does not grow with the mesh. */
import type { Endpoints } from "../../model/mesh/intentions.ts";
import type { Rates } from "../../model/map/rates.ts";
import { toRoutingEntries, type RoutingEntry } from "../../model/map/routes.ts";
import type { Source } from "../live.ts";
import { connectionOf, sourceOf } from "./mesh.ts";

export const routingEntries: Source<readonly RoutingEntry[]> = sourceOf("routing entries", {
  topics: ["config"],
  path: "/v1/config/",
  to: toRoutingEntries,
});

/** Stands in for a source that is not needed. It makes no request. */
const nothing: Source<undefined> = {
  key: "nothing",
  topics: [],
  pollIntervalMs: 3_600_000,
  read: () => Promise.resolve({ value: undefined, index: "0" }),
};

/** Reads the servers' decision on a call, if there is one to ask about. */
export function decisionOn(ends: Endpoints | undefined): Source<{ readonly Allowed: boolean } | undefined> {
  return (ends === undefined ? nothing : connectionOf(ends)) as Source<
    { readonly Allowed: boolean } | undefined
  >;
}

/** Reads the rates of all calls from a datacenter, if there is a metrics provider. */
export function ratesOf(datacenter: string, hasMetrics: boolean): Source<Rates | undefined> {
  if (!hasMetrics) return nothing as Source<Rates | undefined>;
  return {
    key: `rates:${datacenter}`,
    topics: [],
    pollIntervalMs: 10_000,
    // Loaded lazily, since most agents have no metrics provider.
    read: async (agent, options) => (await import("./traffic.ts")).readRates(agent, datacenter, options),
  };
}
