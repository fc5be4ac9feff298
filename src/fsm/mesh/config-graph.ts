/**
 * Validates a config entry against the existing ones. Every server runs this when it applies the log, so concurrent
 * writes cannot combine into an invalid graph, and Proconsul and Consul servers keep the same state.
 * Source: Consul's state/config_entry.go.
 */
import type { ServiceIntentions } from "../../wire/structs/config/intentions.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { chainProblems } from "../../mesh/chain/changes.ts";
import type { ListEntries, SlicedProblems } from "../../mesh/chain/entries.ts";
import { lowerName } from "../../domain/lower-name.ts";
import { hasLegacyRules } from "../../state/cluster/legacy-rules.ts";
import { graphCheckProblems } from "../../mesh/chain/graph-check.ts";
import { nameOfEntry, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import {
  missingProviderProblems,
  providersOf,
} from "../../wire/structs/config/rules/intention-graph-rules.ts";
import type { Problems } from "../../wire/structs/config/rules/problems.ts";
import {
  entriesOf,
  readConfigEntry,
  walkEntriesOf,
  servicesRoutingTo,
} from "../../state/mesh/config-entries.ts";
import type { Scope } from "../../state/store/scope.ts";

/** A pending write or deletion of a config entry. */
export interface Change {
  readonly entry: ConfigEntry;
  readonly isGone: boolean;
}

/** Fixed on every server, because discovery chains can depend on the requesting datacenter. */
const datacenter = "dc1";

const namelessText = "failed inserting config entry: object missing primary index";

/** Returns the first validation error that the change would cause. */
export function* graphProblem(scope: Scope, change: Change): SlicedWork<string | undefined> {
  for (const problem of graphProblems(scope, change)) {
    if (problem !== undefined) return problem;
    yield;
  }
  return undefined;
}

function* graphProblems(scope: Scope, change: Change): SlicedProblems {
  const { entry, isGone } = change;
  if (!isGone && (entry.Kind === "service-defaults" || entry.Kind === "proxy-defaults")) {
    yield* permissiveProblems(scope, entry);
  }
  const listed: ListEntries = function* (kind) {
    for (const one of walkEntriesOf(scope, kind)) if (!isSame(one, entry)) yield one;
    if (!isGone && isOf(kind, entry)) yield entry;
  };
  if (isGone) yield* providerUseProblems(listed, entry);
  else {
    yield* missingProviderProblems([...listed("jwt-provider")], entry);
    yield* clashProblems(listed, entry);
  }
  const leadingTo = (service: string): readonly string[] => servicesRoutingTo(scope, service);
  const problemsOf = hasLegacyRules(scope) ? chainProblems : graphCheckProblems;
  yield* problemsOf({ ...change, datacenter, before: entriesOf(scope), listed, leadingTo });
  // Consul cannot index it, and panics on a snapshot that holds one.
  if (!isGone && nameOfEntry(entry) === "" && !hasLegacyRules(scope)) yield namelessText;
}

const isOf = <K extends ConfigEntry["Kind"]>(
  kind: K,
  entry: ConfigEntry,
): entry is Extract<ConfigEntry, { readonly Kind: K }> => entry.Kind === kind;

const isSame = (one: ConfigEntry, other: ConfigEntry): boolean =>
  one.Kind === other.Kind && lowerName(nameOfEntry(one)) === lowerName(nameOfEntry(other));

const permissive = "permissive";

function* permissiveProblems(
  scope: Scope,
  entry: Extract<ConfigEntry, { readonly Kind: "service-defaults" | "proxy-defaults" }>,
): Problems {
  if (entry.MutualTLSMode !== permissive) return;
  const before = readConfigEntry(scope, { kind: entry.Kind, name: entry.Name });
  const mesh = readConfigEntry(scope, { kind: "mesh", name: "mesh" });
  if (before?.MutualTLSMode === permissive || mesh?.AllowEnablingPermissiveMutualTLS === true) return;
  const reason = "AllowEnablingPermissiveMutualTLS=false in the mesh config entry";
  yield `cannot set MutualTLSMode=permissive because ${reason}`;
}

function* providerUseProblems(listed: ListEntries, gone: ConfigEntry): SlicedProblems {
  if (gone.Kind !== "jwt-provider") return;
  let user: ServiceIntentions | undefined;
  for (const one of listed("service-intentions")) {
    if (user === undefined && providersOf(one).includes(gone.Name)) user = one;
    yield;
  }
  if (user === undefined) return;
  const names = `Provider name: ${gone.Name}, intention name: ${user.Name}`;
  yield `cannot delete jwt provider config entry referenced by an intention. ${names}`;
}

/** An ingress gateway and a terminating gateway cannot share a name. */
function* clashProblems(listed: ListEntries, entry: ConfigEntry): Problems {
  if (entry.Kind !== "ingress-gateway" && entry.Kind !== "terminating-gateway") return;
  const gateways = [...listed("ingress-gateway"), ...listed("terminating-gateway")];
  const clash = gateways.find((one) => one !== entry && lowerName(one.Name) === lowerName(entry.Name));
  if (clash === undefined) return;
  const what = `cannot create a ${quoteGo(entry.Kind)} config entry with name ${quoteGo(entry.Name)}`;
  yield `${what}, a ${quoteGo(clash.Kind)} config entry with that name already exists`;
}
