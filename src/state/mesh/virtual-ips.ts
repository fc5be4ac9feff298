/**
 * Virtual IPs: each mesh service has one in 240.0.0.0/4, independent of its instances.
 *
 * It is assigned when a Connect-enabled instance registers or a config entry names the service, and freed with the last
 * instance. Every server, including Consul's, must derive the same addresses from the same log. So allocation follows
 * Consul's order, quirks included: only the most recently freed address is reused. Source: assignServiceVirtualIP and
 * freeServiceVirtualIP.
 */
import { must } from "../../lib/assert.ts";
import { type SlicedWork, flatMapSliced } from "../../lib/async/sliced-work.ts";
import {
  joinName,
  localName,
  namespacePart,
  qualify,
  splitQualified,
  wildcardOf,
  qualifiedId,
} from "../../domain/qualified-name.ts";
import { consulService } from "../../domain/well-known-names.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { DecodeError } from "../../lib/errors.ts";
import { renderIp } from "../../lib/ip.ts";
import { linkedVirtualIpTag, virtualIpTag } from "../../domain/virtual-ip-tag.ts";
import type { KindWith } from "../../wire/structs/config/entry.ts";
import { FreeVirtualIp, ServiceVirtualIp } from "../../wire/structs/virtual-ip.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { connectTarget, hasInstances, isInCatalog, isInMesh, catalogTopics } from "../catalog/tables.ts";
import { topicAt } from "../store/watch.ts";
import { foldName } from "../store/fold-name.ts";
import { keySeparator, Table } from "../store/table.ts";
import type { Scope } from "../store/scope.ts";
import { getSystemMetadata } from "../cluster/system-metadata.ts";
import { locate } from "./qualified-reads.ts";
import { virtualIpUses } from "./virtual-ip-uses.ts";
import { LastIndex } from "../store/last-index.ts";

const firstAddress = 240 * 2 ** 24;
/** Offset at which the range is exhausted. */
const offsetEnd = 0x0ffffffe;
/** System metadata keys by which the leader enables virtual IPs, for mesh services and for terminating gateways. */
export const virtualIpsKey = "virtual-ips";
export const gatewayVirtualIpsKey = "virtual-ips-term-gateway";
/** Config entry kinds that hold a virtual IP. The compiler checks the list. */
export const namingKinds: readonly string[] = Object.keys({
  "service-resolver": true,
  "service-router": true,
  "service-splitter": true,
  "service-defaults": true,
  "service-intentions": true,
} satisfies Record<KindWith<{ holdsVirtualIp: true }>, true>);
export const gatewayKind = "terminating-gateway";

const importedIndex = new LastIndex("service-virtual-ips.imported", "cluster");
/** Index of the last change of a gateway's linked services, under Consul's table name. A peer's stays 0. */
export const gatewayLinksIndex = new LastIndex("gateway-services", "partition");
/** Fires at such a change. */
export const gatewayLinksTopic = topicAt("cluster", gatewayLinksIndex.name);

/** All scopes share one pool. The owner of a row is its peer, or "". */
export const virtualIps = new Table<ServiceVirtualIp, "byManualIp" | "byNamespace">({
  name: "service-virtual-ips",
  level: "cluster",
  key: ({ Service }) => keyOf({ name: joinName(Service.ServiceName), peer: Service.Peer }),
  hasOwners: true,
  groups: {
    byManualIp: ({ ManualIPs }) => ManualIPs?.map(foldName),
    // Only for addresses outside the default namespace.
    byNamespace: ({ Service: { ServiceName } }) => foldName(ServiceName.Namespace ?? "") || undefined,
  },
  onChange: (scope, { key, index, before, after }) => {
    if (!key.startsWith(keySeparator)) scope.raiseIndex(importedIndex, index);
    else trackUse(scope, joinName(must(after ?? before, "a change has a row").Service.ServiceName));
  },
  record: {
    type: 32,
    codec: {
      encode: (writer, row) => ServiceVirtualIp.encode(writer, row),
      decode: (reader) => {
        const row = ServiceVirtualIp.decode(reader);
        const { Peer, ServiceName, Name } = row.Service;
        return {
          ...row,
          Service: { Peer, ServiceName: { ...ServiceName, Name: ServiceName.Name || Name }, Name: "" },
        };
      },
    },
    indexOf: ({ ModifyIndex }) => ModifyIndex,
  },
});

/** `counter` is the highest offset allocated so far, and `freed` one that is available for reuse. */
interface FreeOffset {
  readonly kind: "counter" | "freed";
  readonly offset: number;
}

export const freeVirtualIps = new Table<FreeOffset>({
  name: "free-virtual-ips",
  level: "cluster",
  key: ({ kind }) => kind,
  hasNoLastIndex: true,
  record: {
    type: 33,
    codec: {
      encode: (writer, { kind, offset }) =>
        FreeVirtualIp.encode(writer, { IP: bytesOf(offset), IsCounter: kind === "counter" }),
      decode: (reader) => {
        const { IP, IsCounter } = FreeVirtualIp.decode(reader);
        const offset = offsetOf(IP);
        if (offset === undefined) throw new DecodeError("a free virtual IP is not an IP address");
        return { kind: IsCounter ? "counter" : "freed", offset };
      },
    },
  },
});

/** The parts of a config entry that virtual IPs depend on. */
export interface ConfigLink {
  readonly kind: string;
  readonly name: string;
  /**
   * A terminating gateway's linked services; the entry's own name for `service-defaults` with a Destination; otherwise
   * empty.
   */
  readonly services: readonly string[];
}

/** Derived from the config entries, so it has no snapshot record. */
export const configLinks = new Table<ConfigLink, "gatewaysByService">({
  name: "config-links",
  level: "cluster",
  key: ({ kind, name }) => linkKey(kind, name),
  groups: {
    gatewaysByService: ({ kind, services }) => (kind === gatewayKind ? services.map(foldName) : undefined),
  },
  hasNoLastIndex: true,
  onChange: (scope, { index, before, after }) => {
    if (before === undefined || after === undefined) {
      trackUse(scope, must(after ?? before, "a change has a row").name);
    }
    if (isSameValue(before?.services ?? [], after?.services ?? [])) return;
    const linked = new Set([...(before?.services ?? []), ...(after?.services ?? [])]);
    for (const name of linked) trackUse(scope, name);
    scope.raiseIndex(gatewayLinksIndex, index);
    scope.fire(gatewayLinksTopic);
  },
});

/** Brings a service's row in `virtualIpUses` up to date, after a change of its address or of a config link. */
function trackUse(scope: Scope, service: string): void {
  if (service === "" || namespacePart(service) !== "") return;
  const address = virtualIps.get(scope, keyOf({ name: service, peer: "" }));
  if (address === undefined) return void virtualIpUses.delete(scope, 0, foldName(localName(service)));

  const name = joinName(address.Service.ServiceName);
  virtualIpUses.put(scope, 0, {
    name: localName(name),
    isInCatalog: isInCatalog(scope, localName(name)),
    isNamed: isNamed(scope, name),
    isLinked: configLinks.first(scope, ["gatewaysByService", foldName(name)]) !== undefined,
  });
}

function isNamed(scope: Scope, service: string): boolean {
  return namingKinds.some((kind) => configLinks.has(scope, linkKey(kind, service)));
}

/** Records an entry without assigning virtual IPs, since a snapshot restores those separately. */
export function storeConfigLink(scope: Scope, index: number, link: ConfigLink): void {
  if (link.kind === gatewayKind || namingKinds.includes(link.kind)) configLinks.put(scope, index, link);
}

/** Key of a config entry in `configLinks`. */
export function linkKey(kind: string, name: string): string {
  return kind + keySeparator + foldName(name);
}

/** A service by its qualified name, and the peer that it is imported from. */
export interface PeeredName {
  readonly name: string;
  readonly peer: string;
}

/** Returns the virtual IP of a local or imported service, if it has one. */
export function virtualIpOf(scope: Scope, name: string, peer = ""): string | undefined {
  const row = virtualIps.get(scope, keyOf({ name, peer }));
  return row === undefined ? undefined : addressAt(offsetOf(row.IP));
}

export interface VirtualIps {
  readonly assigned: string;
  readonly manualIps: readonly string[];
  /** The index of their last change. */
  readonly index: number;
}

/** Returns the assigned and manual virtual IPs of a local service, if any. */
export function virtualIpsOf(scope: Scope, service: string): VirtualIps | undefined {
  const row = virtualIps.get(scope, keyOf({ name: service, peer: "" }));
  const assigned = row === undefined ? undefined : addressAt(offsetOf(row.IP));
  if (row === undefined || assigned === undefined) return undefined;
  return { assigned, manualIps: row.ManualIPs ?? [], index: row.ModifyIndex };
}

/** Returns the query index of `virtualIpsOf`. */
export function virtualIpsIndex(scope: Scope, service: string): number {
  return virtualIpsOf(scope, service)?.index ?? virtualIps.lastIndex(scope);
}

/** Lists the local services that have a virtual IP, with or without instances. */
export function namesWithVirtualIp(scope: Scope): SlicedWork<readonly string[]> {
  return flatMapSliced(virtualIps.scan(scope).walk(""), ({ Service }) =>
    Service.Peer === "" ? [joinName(Service.ServiceName)] : [],
  );
}

/** Lists the imported services that have a virtual IP, which are those reachable through the mesh. */
export function importedWithVirtualIp(scope: Scope): {
  readonly index: number;
  readonly services: SlicedWork<readonly PeeredName[]>;
} {
  const services = flatMapSliced(virtualIps.walk(scope), ({ Service: { Peer, ServiceName } }) =>
    Peer === "" ? [] : [{ peer: Peer, name: joinName(ServiceName) }],
  );
  return { index: scope.maxIndex(importedIndex), services };
}

/** Returns an error if the service needs a virtual IP and the range is exhausted. */
export function virtualIpProblem(scope: Scope, service: NodeService): string | undefined {
  const isLast =
    (freeVirtualIps.get(scope, "counter")?.offset ?? 0) + 1 === offsetEnd &&
    !freeVirtualIps.has(scope, "freed");
  const name = qualify(scope.namespace, connectTarget(service) ?? "");
  if (!isLast || name === "" || virtualIps.has(scope, keyOf({ name, peer: service.PeerName }))) {
    return undefined;
  }
  return "failed updating virtual IP: cannot allocate any more unique service virtual IPs";
}

/** Adds the service's virtual IPs to its tagged addresses, assigning them if needed. */
export function withVirtualIps(scope: Scope, index: number, service: NodeService): NodeService {
  const name = qualify(scope.namespace, connectTarget(service) ?? "");
  let result = service;
  if (name !== "" && isVirtualIpEnabled(scope, virtualIpsKey)) {
    const Address = assignVirtualIp(scope, index, { name, peer: service.PeerName });
    result = tagged(service, { [virtualIpTag]: { Address, Port: service.Port } });
  }
  if (
    service.Kind !== gatewayKind ||
    service.PeerName !== "" ||
    !isVirtualIpEnabled(scope, gatewayVirtualIpsKey)
  ) {
    return result;
  }
  const linked = configLinks.get(
    scope,
    linkKey(gatewayKind, qualify(scope.namespace, service.Service)),
  )?.services;
  return linked === undefined ? result : tagged(result, linkedAddresses(scope, index, linked));
}

function tagged(service: NodeService, added: NonNullable<NodeService["TaggedAddresses"]>): NodeService {
  return { ...service, TaggedAddresses: { ...service.TaggedAddresses, ...added } };
}

/** Returns the tagged addresses for a terminating gateway's linked services, assigning them if needed. */
export function linkedAddresses(
  scope: Scope,
  index: number,
  services: readonly string[],
): NonNullable<NodeService["TaggedAddresses"]> {
  return Object.fromEntries(
    services.map((name) => [
      linkedVirtualIpTag(name),
      { Address: assignVirtualIp(scope, index, { name, peer: "" }), Port: 0 },
    ]),
  );
}

/** Returns the service's virtual IP, allocating one if needed; "" if the range is exhausted. */
export function assignVirtualIp(scope: Scope, index: number, service: PeeredName): string {
  const existing = virtualIps.get(scope, keyOf(service));
  if (existing !== undefined) return addressAt(offsetOf(existing.IP)) ?? "";
  let offset = freeVirtualIps.get(scope, "freed")?.offset;
  if (offset !== undefined) freeVirtualIps.delete(scope, index, "freed");
  else {
    offset = (freeVirtualIps.get(scope, "counter")?.offset ?? 0) + 1;
    if (offset === offsetEnd) return "";
    freeVirtualIps.put(scope, index, { kind: "counter", offset });
  }
  virtualIps.put(scope, index, {
    Service: { Peer: service.peer, ServiceName: splitQualified(service.name), Name: "" },
    IP: bytesOf(offset),
    ManualIPs: null,
    CreateIndex: index,
    ModifyIndex: index,
  });
  return addressAt(offset) ?? "";
}

/** Frees a service's virtual IP unless an instance, a config entry or a gateway still holds it. */
export function freeVirtualIp(
  scope: Scope,
  index: number,
  service: PeeredName & {
    readonly exceptGateway?: string;
    /** The last instance was not part of the mesh. */
    readonly isOutside?: boolean;
  },
): void {
  const offset = offsetOf(virtualIps.get(scope, keyOf(service))?.IP ?? null);
  if (offset === undefined) return;
  if (!isVirtualIpEnabled(scope, virtualIpsKey) || isHeld(scope, service, service.exceptGateway)) return;
  virtualIps.delete(scope, index, keyOf(service));
  freeVirtualIps.put(scope, index, { kind: "freed", offset });
}

/**
 * Frees the addresses that a deregistered instance was the last user of. Outside the default namespace no Consul server
 * applies the log, so a proxy both holds and frees the address of its service.
 */
export function releaseVirtualIps(scope: Scope, index: number, gone: NodeService): void {
  const isOutside = gone.Kind === "" && !gone.Connect.Native && gone.Service !== consulService;
  const names = scope.namespace === "" ? [gone.Service] : [gone.Service, connectTarget(gone) ?? ""];
  for (const name of names) {
    freeVirtualIp(scope, index, { name: qualify(scope.namespace, name), peer: gone.PeerName, isOutside });
  }
}

/** Tests if an instance, a config entry, a terminating gateway or, outside `default`, a proxy keeps an address. */
function isHeld(scope: Scope, service: Parameters<typeof gatewaysTo>[1], exceptGateway?: string): boolean {
  if (hasInstances(...locate(scope, service.name))) return true;
  if (namespacePart(service.name) !== "" && isInMesh(...locate(scope, service.name))) return true;
  if (isNamed(scope, service.name)) return true;
  const except = exceptGateway === undefined ? undefined : foldName(exceptGateway);
  const gateways = isVirtualIpEnabled(scope, gatewayVirtualIpsKey) ? gatewaysTo(scope, service) : [];
  return gateways.some((gateway) => gateway !== except);
}

/** Lists the services of the default namespace whose address nothing uses any more. */
export function unusedVirtualIps(recording: Scope): readonly string[] {
  // An address is freed with the last instance or config entry. Only a proxy or a gateway link leaves it behind.
  const scope = recording.coveredBy(catalogTopics.meshServices, gatewayLinksTopic);
  if (!isVirtualIpEnabled(scope, virtualIpsKey)) return [];
  const group = isVirtualIpEnabled(scope, gatewayVirtualIpsKey) ? "unused" : "unusedExceptByGateways";
  return virtualIpUses.list(scope, group, "").map(({ name }) => qualify("", name));
}

/** Returns the lower-case names of a service's terminating gateways. Wildcard gateways match only with `isOutside`. */
export function gatewaysTo(
  scope: Scope,
  { name: service, isOutside = false }: { readonly name: string; readonly isOutside?: boolean },
): readonly string[] {
  const names = isOutside ? [service, wildcardOf(service)] : [service];
  const gateways = names.flatMap((name) => configLinks.list(scope, "gatewaysByService", foldName(name)));
  return [...new Set(gateways.map(({ name }) => foldName(name)))].sort();
}

/** Sets a service's manual virtual IPs, taking them from other services. Reports which services lost one. */
export function setManualIps(
  scope: Scope,
  index: number,
  { Service, ManualIPs }: ServiceVirtualIp,
): { readonly Found: boolean; readonly UnassignedFrom: readonly ServiceVirtualIp["Service"][] | null } {
  const serviceKey = keyOf({ name: joinName(Service.ServiceName), peer: Service.Peer });
  const taken = new Set(ManualIPs ?? []);
  const holders = new Set([...taken].flatMap((ip) => virtualIps.list(scope, "byManualIp", foldName(ip))));
  const losing = Array.from(holders, (row) => [virtualIps.spec.key(row), row] as const)
    .filter(([key, row]) => key !== serviceKey && (row.ManualIPs ?? []).some((ip) => taken.has(ip)))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const existing = virtualIps.get(scope, serviceKey);
  if (existing === undefined) return { Found: false, UnassignedFrom: null };
  for (const [, row] of losing) {
    const left = (row.ManualIPs ?? []).filter((ip) => !taken.has(ip));
    virtualIps.put(scope, index, { ...row, ManualIPs: left.length === 0 ? null : left, ModifyIndex: index });
  }
  virtualIps.put(scope, index, { ...existing, ManualIPs, ModifyIndex: index });
  return { Found: true, UnassignedFrom: losing.length === 0 ? null : losing.map(([, row]) => row.Service) };
}

export function isVirtualIpEnabled(scope: Scope, key: string): boolean {
  return (getSystemMetadata(scope, key) ?? "") !== "";
}

function keyOf({ name, peer }: PeeredName): string {
  // Snapshots list the default namespace in the order of its plain names.
  return foldName(peer) + keySeparator + qualifiedId(namespacePart(name), foldName(localName(name)));
}

/** Reads the last four bytes; `undefined` if the value is not an IP address. */
function offsetOf(ip: Uint8Array | null): number | undefined {
  if (ip === null || (ip.length !== 16 && ip.length !== 4)) return undefined;
  return ip.subarray(-4).reduce((sum, byte) => sum * 256 + byte, 0);
}

/** Encodes an offset as Go does: an IPv4-mapped IPv6 address. */
function bytesOf(offset: number): Uint8Array {
  const bytes = new Uint8Array(16);
  bytes.set([0xff, 0xff], 10);
  new DataView(bytes.buffer).setUint32(12, offset);
  return bytes;
}

function addressAt(offset: number | undefined): string | undefined {
  return offset === undefined ? undefined : renderIp(bytesOf((firstAddress + offset) % 2 ** 32));
}
