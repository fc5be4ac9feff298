/** Gauges of each namespace's usage and quota. A cluster with only the default namespace has none. */
import { foldNamespace } from "../../domain/namespaces.ts";
import { countObjects } from "../../state/namespaces/object-quota.ts";
import { listNamespaces } from "../../state/namespaces/table.ts";
import { usageOf, quotaResources } from "../../state/namespaces/usage.ts";
import type { RootContext } from "../context.ts";

/** Leaves room for the other series in the registry. Those closest to a quota come first, and then the largest. */
const reportedMax = 200;
const resources = [...quotaResources, "Objects"] as const;

export function reportNamespaces({ store, metrics }: RootContext): void {
  if (!store.hasNamespaces) return;
  const all = listNamespaces(store);
  metrics.gauge("state.namespaces", all.length);

  const measured = all.map(({ Name, Quota }) => {
    const scope = store.in(foldNamespace(Name));
    const usage = { ...usageOf(scope), Objects: countObjects(scope) };
    return {
      Name,
      Quota,
      usage,
      share: Math.max(...resources.map((name) => usage[name] / (Quota?.[name] || Infinity))),
    };
  });
  measured.sort((a, b) => b.share - a.share || b.usage.Bytes - a.usage.Bytes);

  for (const { Name, Quota, usage } of measured.slice(0, reportedMax)) {
    for (const resource of resources) {
      const limit = Quota?.[resource] ?? 0;
      const labels = [
        { name: "namespace", value: Name },
        { name: "resource", value: resource.toLowerCase() },
      ];
      metrics.gauge("namespace.usage", usage[resource], labels);
      if (limit > 0) metrics.gauge("namespace.quota", limit, labels);
    }
  }
}
