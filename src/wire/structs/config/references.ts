/**
 * The names in config entries, and their namespaces.
 *
 * Entries are stored and served as written. The mesh reads their *qualified* form, in which the entry's name and each
 * reference is a qualified name. A reference without a namespace means the entry's own, or a peer's default one.
 *
 * The namespaces of references count only if the entry's `Namespace` is set. Servers without namespaces stored and
 * ignored some of these fields, and replaying their log must give the same result. So an entry of the default namespace
 * that refers to another one is stored with the `Namespace` "default".
 */
import { foldNamespace } from "../../../domain/namespaces.ts";
import {
  type QualifiedName,
  joinName,
  type NameInNamespace,
  qualify,
  splitQualified,
} from "../../../domain/qualified-name.ts";
import { unreachable } from "../../../lib/assert.ts";
import { type ConfigEntry, nameOfEntry } from "./entry.ts";
import { ResourceReference } from "./status.ts";

/** A name in an entry. */
export interface Reference extends NameInNamespace {
  readonly Namespace: string;
  readonly Partition?: string;
  readonly Peer?: string;
}

type Rename = (reference: Reference) => string;

function each<T>(items: readonly T[] | null, change: (item: T) => T): readonly T[] | null {
  return items && items.map(change);
}

/** Returns a copy with the name of each reference that users write replaced. */
function renameReferences(entry: ConfigEntry, rename: Rename): ConfigEntry {
  const named = <T extends Reference>(one: T): T => ({ ...one, Name: rename(one) });
  const withServices = <T extends { readonly Services: readonly Reference[] | null }>(one: T): T => ({
    ...one,
    Services: each(one.Services, named),
  });
  const target = <T extends Omit<Reference, "Name"> & { readonly Service: string }>(one: T): T => {
    const isElsewhere = one.Namespace !== "" && entry.Namespace !== "";
    return {
      ...one,
      Service: rename({ ...one, Name: one.Service || (isElsewhere ? nameOfEntry(entry) : "") }),
    };
  };

  switch (entry.Kind) {
    case "service-router":
      return {
        ...entry,
        Routes: each(entry.Routes, (one) => ({
          ...one,
          Destination: one.Destination && target(one.Destination),
        })),
      };
    case "service-splitter":
      return { ...entry, Splits: each(entry.Splits, target) };
    case "service-resolver": {
      const failovers = Object.entries(entry.Failover ?? {}).map(
        ([subset, one]) => [subset, { ...target(one), Targets: each(one.Targets, target) }] as const,
      );
      return {
        ...entry,
        Redirect: entry.Redirect && target(entry.Redirect),
        Failover: entry.Failover && Object.fromEntries(failovers),
      };
    }
    case "service-defaults": {
      const { UpstreamConfig: config } = entry;
      return { ...entry, UpstreamConfig: config && { ...config, Overrides: each(config.Overrides, named) } };
    }

    case "service-intentions":
      return { ...entry, Sources: each(entry.Sources, named) };
    case "ingress-gateway":
      return { ...entry, Listeners: each(entry.Listeners, withServices) };
    case "terminating-gateway":
    case "exported-services":
      return withServices(entry);

    case "api-gateway":
      return {
        ...entry,
        Listeners: each(entry.Listeners, (one) => ({
          ...one,
          TLS: { ...one.TLS, Certificates: each(one.TLS.Certificates, named) },
        })),
      };
    case "http-route":
      return { ...entry, Parents: each(entry.Parents, named), Rules: each(entry.Rules, withServices) };
    case "tcp-route":
      return { ...withServices(entry), Parents: each(entry.Parents, named) };

    case "bound-api-gateway":
    case "file-system-certificate":
    case "inline-certificate":
    case "jwt-provider":
    case "mesh":
    case "proxy-defaults":
    case "sameness-group":
      return entry;
    default:
      return unreachable(entry);
  }
}

/** Changes the references that the leader writes. In these an empty namespace is the default one. */
function mapBindings(
  entry: ConfigEntry,
  change: (reference: ResourceReference) => ResourceReference,
): ConfigEntry {
  if (entry.Kind === "bound-api-gateway") {
    const Listeners = each(entry.Listeners, (one) => ({
      ...one,
      Routes: each(one.Routes, change),
      Certificates: each(one.Certificates, change),
    }));
    const services = Object.entries(entry.Services ?? {}).map(
      ([name, routes]) => [name, each(routes, change)] as const,
    );
    return { ...entry, Listeners, Services: entry.Services && Object.fromEntries(services) };
  }

  if (!("Status" in entry)) return entry;
  return {
    ...entry,
    Status: {
      Conditions: each(entry.Status.Conditions, (one) => ({
        ...one,
        Resource: one.Resource && change(one.Resource),
      })),
    },
  };
}

/** Lists the references that users write. */
export function referencesOf(entry: ConfigEntry): readonly Reference[] {
  const found: Reference[] = [];
  renameReferences(entry, (one) => {
    found.push(one);
    return one.Name;
  });
  return found;
}

/** Tests for a kind whose entries belong to a namespace. The others configure the whole cluster. */
export function isNamespacedKind(kind: string): boolean {
  return !["proxy-defaults", "mesh", "exported-services", "jwt-provider", "sameness-group"].includes(kind);
}

/** Returns the name by which `readConfigEntry` finds an entry of a kind. */
export function qualifyEntryName(kind: string, named: NameInNamespace): string {
  return isNamespacedKind(kind) ? joinName(named) : named.Name;
}

/** Returns the qualified name of an entry as written. */
export function qualifiedNameOf(entry: ConfigEntry): string {
  return qualifyEntryName(entry.Kind, { Namespace: entry.Namespace, Name: nameOfEntry(entry) });
}

/** Qualifies a reference in an entry whose `Namespace` is `own`. */
export function qualifyReference(own: string, { Name, Namespace, Peer = "" }: Reference): QualifiedName {
  return qualify(own === "" ? "" : Namespace || (Peer === "" ? own : ""), Name);
}

/** Converts an entry as written to its qualified form. Most entries of the default namespace are their own. */
export function qualifiedEntry<E extends ConfigEntry>(entry: E): E {
  if (entry.Kind === "mesh") return entry;
  const Name = qualifiedNameOf(entry);
  const isPlain =
    entry.Namespace === "" &&
    Name === nameOfEntry(entry) &&
    referencesOf(entry).every((one) => !one.Name.includes("/"));
  const renamed = isPlain
    ? entry
    : { ...renameReferences(entry, (one) => qualifyReference(entry.Namespace, one)), Name };
  return mapBindings(renamed, (one) => ({ ...one, Name: joinName(one), Namespace: "" })) as E;
}

/** Splits the qualified names in the status or the bindings that the leader has computed. */
export function withSplitBindings(entry: ConfigEntry): ConfigEntry {
  return mapBindings(entry, (one) => ({ ...one, ...splitQualified(one.Name) }));
}

/** Sets `Namespace` as it is stored. */
export function withStoredNamespace<E extends ConfigEntry>(entry: E): E {
  const own = foldNamespace(entry.Namespace);
  const reachesOut = referencesOf(entry).some(({ Namespace }) => foldNamespace(Namespace) !== "");
  return { ...entry, Namespace: own === "" && reachesOut ? "default" : own };
}
