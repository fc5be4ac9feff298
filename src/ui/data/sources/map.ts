/** Sources of the mesh map. Their number does not grow with the mesh. */
import type { Endpoints } from "../../model/mesh/intentions.ts";
import type { HealthByName } from "../../model/map/graph.ts";
import type { Rates } from "../../model/map/rates.ts";
import { toRoutingEntries, type RoutingEntry } from "../../model/map/routes.ts";
import type { Source } from "../live.ts";
import { connectionOf, sourceOf } from "./mesh.ts";
import { failingChecks, serviceSummaries } from "../../../client/catalog/health.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { healthOfServices, type ServiceHealth } from "../../model/health/service-health.ts";

export const routingEntries: Source<readonly RoutingEntry[]> = sourceOf("routing entries", {
  topics: ["config"],
  ...apiRoute("GET /v1/config/{kind}", { kind: "" }),
  to: toRoutingEntries,
});

/** Stands in for a source that is not needed. It makes no request. */
const nothing: Source<undefined> = {
  key: "nothing",
  topics: [],
  pollIntervalMs: 3_600_000,
  read: () => Promise.resolve({ value: undefined, index: "0" }),
};

/** Reads the default policy from a call without an intention. It follows no change, which would be that call's own. */
export function decisionOn(ends: Endpoints | undefined): Source<{ readonly Allowed: boolean } | undefined> {
  const check = ends && connectionOf(ends);
  return {
    ...nothing,
    ...(check && { key: `default ${check.key}`, pollIntervalMs: 60_000, read: check.read }),
  } as Source<{ readonly Allowed: boolean } | undefined>;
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

/** Each takes two requests per poll. */
const namespacesMax = 10;

/** Reads the health of the services of other namespaces, by relative name. */
export function healthIn(namespaces: readonly string[]): Source<HealthByName | undefined> {
  if (namespaces.length === 0) return nothing as Source<HealthByName | undefined>;
  return {
    key: `health in:${namespaces.join()}`,
    topics: [],
    pollIntervalMs: 10_000,
    read: async (agent, options) => {
      const value = new Map<string, ServiceHealth>();
      for (const ns of namespaces.slice(0, namespacesMax)) {
        const [summaries, checks] = await Promise.all([
          serviceSummaries(agent, { ...options, ns }),
          failingChecks(agent, { ...options, ns }),
        ]);
        const local = summaries.value.filter(({ PeerName }) => PeerName === "");
        for (const row of healthOfServices(local, checks.value)) value.set(`${ns}/${row.name}`, row);
      }
      return { value, index: "0" };
    },
  };
}
