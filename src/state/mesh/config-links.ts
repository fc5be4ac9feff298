/**
 * Tracks the parts of config entries that virtual IPs depend on: their names, and the linked services of terminating
 * gateways. Source: Consul's insertConfigEntryWithTxn and deleteConfigEntryTxn.
 */
import type { QualifiedName } from "../../domain/qualified-name.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { services as serviceTable, instancesOf, hasInstances, isInMesh } from "../catalog/tables.ts";
import { virtualIpTag } from "../../domain/virtual-ip-tag.ts";
import { locate, scopeOfName } from "./qualified-reads.ts";
import {
  assignVirtualIp,
  freeVirtualIp,
  gatewayKind,
  gatewaysTo,
  gatewayVirtualIpsKey,
  isVirtualIpEnabled,
  linkedAddresses,
  linkKey,
  namingKinds,
  virtualIpsKey,
  configLinks,
  storeConfigLink,
  type ConfigLink,
} from "./virtual-ips.ts";
import type { Scope } from "../store/scope.ts";

export interface WrittenLink extends ConfigLink {
  /** The replaced entry: the spelling of its name, and if its `Services` are deeply equal to the new ones. */
  readonly replaced?: { readonly name: string; readonly hasSameServices: boolean } | undefined;
}

/** Assigns virtual IPs to the services that a written config entry names. */
export function linkConfig(scope: Scope, index: number, link: WrittenLink): void {
  if (link.kind === gatewayKind) linkGateway(scope, index, link);
  else if (namesOneService(link) && isVirtualIpEnabled(scope, virtualIpsKey)) {
    assignVirtualIp(scope, index, { name: link.name, peer: "" });
  }
  storeConfigLink(scope, index, link);
}

/** Frees the virtual IP of a deleted config entry's service, unless it is still in use. */
export function unlinkConfig(scope: Scope, index: number, link: Omit<ConfigLink, "services">): void {
  configLinks.delete(scope, index, linkKey(link.kind, link.name));
  if (namesOneService(link)) freeVirtualIp(scope, index, { name: link.name, peer: "" });
}

/** Excludes wildcard intentions. */
function namesOneService({ kind, name }: Omit<ConfigLink, "services">): boolean {
  return namingKinds.includes(kind) && name !== "" && !(kind === "service-intentions" && name.includes("*"));
}

function linkGateway(scope: Scope, index: number, { name, services, replaced }: WrittenLink): void {
  const before = configLinks.get(scope, linkKey(gatewayKind, name))?.services ?? [];
  if (!isVirtualIpEnabled(scope, gatewayVirtualIpsKey) || replaced?.hasSameServices === true) return;

  const addresses = linkedAddresses(scope, index, services);
  for (const { node, row } of instancesOf(...locate(scope, name))) {
    const tagged = Object.entries(row.TaggedAddresses ?? {}).filter(
      ([tag]) => !tag.startsWith(`${virtualIpTag}:`),
    );
    const TaggedAddresses = { ...Object.fromEntries(tagged), ...addresses };
    // Consul works on a copy, in which empty addresses are nil, and nil tags and metadata are empty.
    if (Object.keys(TaggedAddresses).length > 0 && isSameValue(TaggedAddresses, row.TaggedAddresses)) {
      continue;
    }

    const copy = { ...row, Tags: row.Tags ?? [], Meta: row.Meta ?? {} };
    serviceTable.put(scopeOfName(scope, name), index, {
      node,
      row: { ...copy, TaggedAddresses, ModifyIndex: index },
    });
  }

  // Consul compares these names exactly, so a gateway whose name changes case still holds its old services.
  const except = (replaced?.name ?? name) === name ? { exceptGateway: name } : {};
  const kept = new Set(services);
  for (const gone of before) {
    if (!kept.has(gone) && !isReachable(scope, gone)) {
      freeVirtualIp(scope, index, { name: gone, peer: "", ...except });
    }
  }
}

/** Tests if a service has a proxy, a native instance or a gateway instance, using the links from before this change. */
function isReachable(scope: Scope, service: QualifiedName): boolean {
  return (
    isInMesh(...locate(scope, service)) ||
    gatewaysTo(scope, { name: service }).some((gateway) => hasInstances(...locate(scope, gateway)))
  );
}
