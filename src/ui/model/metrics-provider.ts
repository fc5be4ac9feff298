import type { UiPageConfig } from "../../domain/ui/page-config.ts";

/** Reports if the agent proxies queries to Prometheus. */
export function hasPrometheus({ metrics }: UiPageConfig): boolean {
  return metrics.hasProxy && metrics.provider === "prometheus";
}
