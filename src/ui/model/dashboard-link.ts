/** Expands dashboard URL templates: `https://charts.example/?service={{Service.Name}}`. */
import { countValues } from "./count-values.ts";
import { isWebUrl } from "./web-links.ts";

/** Template variables. */
export interface DashboardFacts {
  readonly service: string;
  readonly datacenter: string;
  readonly namespace?: string;
  /** Metadata of each instance. */
  readonly metas: readonly Readonly<Record<string, string>>[];
}

const metaPrefix = "Service.Meta.";

/**
 * Expands a template, or returns `undefined` unless the result is a valid HTTP(S) URL. Unknown variables, such as those
 * of Consul Enterprise, expand to "". `Service.Meta.KEY` is the value that most instances have; if none has the key,
 * there is no link.
 */
export function dashboardLink(template: string, facts: DashboardFacts): string | undefined {
  const values = new Map([
    ["Datacenter", facts.datacenter],
    ["Service.Namespace", facts.namespace ?? ""],
    ["Service.Name", facts.service],
  ]);
  const missing: string[] = [];
  const url = template.replace(/\{\{\s*([\w.-]*)\s*\}\}/gu, (raw, name: string) => {
    if (!name.startsWith(metaPrefix)) return encodeURIComponent(values.get(name) ?? "");
    const value = commonestValue(facts.metas, name.slice(metaPrefix.length));
    if (value === undefined) missing.push(name);
    // A template that is only this variable takes the whole URL from the metadata.
    return raw === template ? (value ?? "") : encodeURIComponent(value ?? "");
  });
  return missing.length === 0 && isWebUrl(url) ? url : undefined;
}

function commonestValue(metas: DashboardFacts["metas"], key: string): string | undefined {
  const values = metas.flatMap((meta) => (Object.hasOwn(meta, key) ? (meta[key] ?? []) : []));
  return [...countValues(values.filter((value) => value !== "").toSorted()).keys()][0];
}
