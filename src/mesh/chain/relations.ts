/** Validates a config entry against the existing ones. Source: Consul's state/config_entry.go. */
import { lowerName } from "../../domain/lower-name.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { nameOfEntry, type ConfigEntry, type ConfigKind } from "../../wire/structs/config/entry.ts";
import type { ServiceIntentions } from "../../wire/structs/config/intentions.ts";
import {
  missingProviderProblems,
  providersOf,
} from "../../wire/structs/config/rules/intention-graph-rules.ts";
import type { Problems } from "../../wire/structs/config/rules/problems.ts";
import { chainProblems } from "./changes.ts";
import type { ListEntries, SlicedProblems } from "./entries.ts";
import { graphCheckProblems } from "./graph-check.ts";

/** A pending write or deletion of a config entry. */
export interface EntryChange {
  readonly entry: ConfigEntry;
  readonly isGone: boolean;
}

/** The entries before a change, in their qualified form. */
export interface StoredEntries {
  /** Ignores case. */
  readonly find: <K extends ConfigKind>(
    kind: K,
    name: string,
  ) => Extract<ConfigEntry, { readonly Kind: K }> | undefined;
  readonly walk: ListEntries;
  /** Lists the services whose routers, splitters or resolvers route to `service`. */
  readonly leadingTo: (service: string) => readonly string[];
  /** Set while a log of data format 1 is replayed. */
  readonly hasLegacyRules: boolean;
}

/** Fixed on every server, because discovery chains can depend on the requesting datacenter. */
const datacenter = "dc1";

const namelessText = "failed inserting config entry: object missing primary index";

export function* graphProblems(stored: StoredEntries, change: EntryChange): SlicedProblems {
  const { entry, isGone } = change;
  if (!isGone && (entry.Kind === "service-defaults" || entry.Kind === "proxy-defaults")) {
    yield* permissiveProblems(stored, entry);
  }
  const listed: ListEntries = function* (kind) {
    for (const one of stored.walk(kind)) if (!isSame(one, entry)) yield one;
    if (!isGone && isOf(kind, entry)) yield entry;
  };
  if (isGone) yield* providerUseProblems(listed, entry);
  else {
    yield* missingProviderProblems([...listed("jwt-provider")], entry);
    yield* clashProblems(listed, entry);
  }
  const problemsOf = stored.hasLegacyRules ? chainProblems : graphCheckProblems;
  yield* problemsOf({ ...change, datacenter, before: stored.find, listed, leadingTo: stored.leadingTo });
  // Consul cannot index it, and panics on a snapshot that holds one.
  if (!isGone && nameOfEntry(entry) === "" && !stored.hasLegacyRules) yield namelessText;
}

const isOf = <K extends ConfigEntry["Kind"]>(
  kind: K,
  entry: ConfigEntry,
): entry is Extract<ConfigEntry, { readonly Kind: K }> => entry.Kind === kind;

const isSame = (one: ConfigEntry, other: ConfigEntry): boolean =>
  one.Kind === other.Kind && lowerName(nameOfEntry(one)) === lowerName(nameOfEntry(other));

const permissive = "permissive";

function* permissiveProblems(
  stored: StoredEntries,
  entry: Extract<ConfigEntry, { readonly Kind: "service-defaults" | "proxy-defaults" }>,
): Problems {
  if (entry.MutualTLSMode !== permissive) return;
  const before = stored.find(entry.Kind, entry.Name);
  const mesh = stored.find("mesh", "mesh");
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
