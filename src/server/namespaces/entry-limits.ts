/** Limits the config entries of a namespace with a quota. One write can make each server compile all of its chains. */
import { namespaceOf } from "../../domain/namespaces.ts";
import { ownEntryRows, readConfigEntry, readWrittenEntry } from "../../state/mesh/config-entries.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Scope } from "../../state/store/scope.ts";
import {
  isRoutingKind,
  nameOfEntry,
  routingKinds,
  type ConfigEntry,
} from "../../wire/structs/config/entry.ts";
import { qualifiedEntry, qualifiedNameOf } from "../../wire/structs/config/references.ts";
import { routingTargets } from "../../wire/structs/config/routing-targets.ts";
import { growsLargeField, sizeOf } from "../../wire/namespaces/row-size.ts";
import { checkRowSize, limitError, quotaOf } from "./row-limits.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { quotaEntryLimits } from "../../domain/size-limits.ts";

const { chainBranchesMax, perObject, objectsMin } = quotaEntryLimits;
/** A wildcard listener expands to all services. */
const wildcardBranches = 32;

/** Throws `RpcError` if a write grows the entry's namespace beyond a limit. */
export function checkEntryLimits(anyScope: Scope, after: ConfigEntry): void {
  if (namespaceOf(after) === "*") return;
  const scope = anyScope.in(namespaceOf(after));
  const quota = quotaOf(scope);
  if (quota === undefined) return;
  const before = readWrittenEntry(scope, { kind: after.Kind, name: qualifiedNameOf(after) });
  checkRowSize(scope, "the name of a config entry", {
    before: before && nameOfEntry(before),
    after: nameOfEntry(after),
  });
  checkRowSize(scope, "a config entry", { before, after });
  const objects = quota.Objects === 0 ? Infinity : Math.max(objectsMin, quota.Objects);
  const growth = sizeOf(after) - sizeOf(before);
  const kibibytesMax = objects * perObject.kibibytes;
  const grows = growth > 0 || growsLargeField(before, after);
  if (grows && objects < Infinity && storedSize(scope) + growth > kibibytesMax * 1024) {
    throw limitError("all config entries", `${kibibytesMax} KiB`);
  }
  if (hasChain(after.Kind)) checkChains(scope, qualifiedEntry(after), objects * perObject.branches);
}

function storedSize(scope: Scope): number {
  return ownEntryRows(scope, "").reduce(
    (sum, row) => sum + scope.retention.derive(row, "size", () => sizeOf(row.entry)),
    0,
  );
}

const hasChain = (kind: string): boolean => isRoutingKind(kind) || kind === "ingress-gateway";

function checkChains(scope: Scope, changed: ConfigEntry, totalMax: number): void {
  const after = measureChains(scope, changed);
  if (after.oversized === 0 && after.total <= totalMax) return;
  const before = measureChains(scope);
  const unit = "routes, splits and targets";
  if (after.oversized > before.oversized) {
    throw limitError("a discovery chain", `${chainBranchesMax} ${unit}`);
  }
  if (after.total > Math.max(totalMax, before.total)) {
    throw limitError("all discovery chains", `${totalMax} ${unit}`);
  }
}

type FindEntries = (service: string) => readonly ConfigEntry[];

function measureChains(scope: Scope, changed?: ConfigEntry): Readonly<Record<"total" | "oversized", number>> {
  const changedName = changed && foldName(nameOfEntry(changed));
  const find: FindEntries = (name) =>
    [...routingKinds, "ingress-gateway" as const].flatMap((kind) =>
      kind === changed?.Kind && name === changedName
        ? changed
        : (readConfigEntry(scope, { kind, name }) ?? []),
    );
  const services = new Set(
    ownEntryRows(scope, "")
      .filter(({ kind }) => hasChain(kind))
      .map(({ name }) => foldName(name)),
  );
  if (changedName !== undefined) services.add(changedName);
  const known = new Map<string, readonly ConfigEntry[]>();
  const counts = [...services].map((service) =>
    countBranches((name) => getOrCreate(known, name, () => find(name)), service),
  );
  return {
    total: counts.reduce((sum, count) => sum + count, 0),
    oversized: counts.filter((count) => count > chainBranchesMax).length,
  };
}

/** Stops above the limit. A splitter counts once for each path from another splitter, because they are flattened. */
function countBranches(find: FindEntries, service: string): number {
  const seen = new Set<ConfigEntry>();
  let count = 0;
  const visit = (name: string, splitters: readonly ConfigEntry[]): void => {
    for (const entry of find(name)) {
      const isSplitter = entry.Kind === "service-splitter";
      const isReached = name === service || isSplitter || entry.Kind === "service-resolver";
      const isRepeated = isSplitter && splitters.length > 0 ? splitters.includes(entry) : seen.has(entry);
      if (!isReached || isRepeated || count > chainBranchesMax) continue;
      seen.add(entry);
      count += branchesOf(entry);
      for (const next of routingTargets(entry)) {
        visit(foldName(next), isSplitter ? [...splitters, entry] : []);
      }
    }
  };
  visit(service, []);
  return count;
}

function branchesOf(entry: ConfigEntry): number {
  if (entry.Kind === "service-router") return entry.Routes?.length ?? 0;
  if (entry.Kind === "service-splitter") return entry.Splits?.length ?? 0;
  if (entry.Kind === "ingress-gateway") {
    return (entry.Listeners ?? [])
      .flatMap(({ Services }) => Services ?? [])
      .reduce((sum, { Name }) => sum + (Name.endsWith("*") ? wildcardBranches : 1), 0);
  }
  if (entry.Kind !== "service-resolver") return 0;
  const subsets = Object.keys(entry.Subsets ?? {}).length;
  return Object.entries(entry.Failover ?? {}).reduce(
    (sum, [subset, { Targets, Datacenters }]) =>
      sum + (subset === "*" ? 1 + subsets : 1) * ((Targets?.length ?? 0) + (Datacenters?.length ?? 0) || 1),
    1,
  );
}
