/** Builds DNS records for nodes and service instances. Source: Consul's DNS interface. */
import { isPort } from "../../wire/definitions/port-rules.ts";
import type { CheckServiceNode, Node } from "../../wire/structs/catalog.ts";
import { dnsType, type DnsRecord } from "../../wire/dns/message.ts";
import { fullName, isEncodable } from "../../wire/dns/name.ts";
import { familyOf, recordAddress, type RecordAddress } from "../address.ts";
import { domainOf, type DnsSettings } from "../settings.ts";
import {
  chooseNodeAddress,
  chooseServiceAddress,
  usesWan,
  wanPort,
  type AddressView,
} from "../../wire/summaries/addresses.ts";

/** Parameters shared by all records of one response. */
export interface RecordContext {
  readonly settings: DnsSettings;
  /** QNAME in its original case. */
  readonly questionName: string;
  readonly questionType: number;
  /** Datacenter of the instances or node; "" if imported from a peer. */
  readonly datacenter: string;
  /** Peer that they are imported from; "" if local. */
  readonly peer: string;
  /** Seconds. */
  readonly ttl: number;
}

export interface Records {
  readonly answers: readonly DnsRecord[];
  readonly additional: readonly DnsRecord[];
}

/** Target of an instance's records: its own IP address, its node's, or a host name. */
export type InstanceTarget =
  | { readonly kind: "none" }
  | { readonly kind: "node" | "address"; readonly address: RecordAddress }
  | { readonly kind: "name"; readonly name: string };

/**
 * Returns a node's resolvable name: `db1.node.dc1.consul.` or `db1.node.east.peer.consul.`. Returns `undefined` if DNS
 * cannot carry it.
 */
function nodeName(context: RecordContext, node: string): string | undefined {
  const localityLabel = context.peer === "" ? context.datacenter : `${context.peer}.peer`;
  const name = `${node}.node.${localityLabel}.${domainOf(context.settings, context.questionName)}`;
  return isEncodable(name) ? name : undefined;
}

/** `0a000001.addr.dc1.consul.` */
function nameOfAddress(context: RecordContext, { bytes }: RecordAddress): string {
  const localityLabel = context.peer === "" ? `${context.datacenter}.` : "";
  return `${bytes.toHex()}.addr.${localityLabel}${domainOf(context.settings, context.questionName)}`;
}

/** Builds an A or AAAA record if the query type accepts it. */
export function addressRecord(
  name: string,
  address: RecordAddress,
  { questionType, ttl }: RecordContext,
): DnsRecord | undefined {
  const unwanted = address.kind === "A" ? dnsType.AAAA : dnsType.A;
  const wanted: readonly number[] = [dnsType.SRV, dnsType.ANY, dnsType.TXT, dnsType[address.kind]];
  if (questionType === unwanted || !wanted.includes(questionType)) return undefined;
  return { name, ttl, data: { kind: address.kind, address: address.bytes } };
}

/** Returns the node's address for this query, or "" if it has none. */
export function nodeAddress(context: RecordContext, node: Node): string {
  return chooseNodeAddress(node, viewOf(context, node.Datacenter));
}

export function targetOf(context: RecordContext, instance: CheckServiceNode): InstanceTarget {
  const { Node: node, Service: service } = instance;
  if (node === null || service === null) return { kind: "none" };
  const chosen = chooseServiceAddress(service, viewOf(context, context.datacenter));
  const ofNode = nodeAddress(context, node);
  if (chosen === "" && ofNode === "") return { kind: "none" };
  const nodeIp = recordAddress(ofNode);
  if (chosen === "") {
    if (nodeIp === undefined) return hostTarget(ofNode);
    // The node name does not resolve to a translated address, so use an `addr` name for it.
    return { kind: node.Address === ofNode ? "node" : "address", address: nodeIp };
  }
  const ownIp = recordAddress(chosen);
  if (ownIp !== undefined) return { kind: "address", address: ownIp };
  // The service address equals the QNAME. Use the node's address to avoid a CNAME loop.
  if (fullName(chosen) === context.questionName && nodeIp !== undefined) {
    return { kind: "node", address: nodeIp };
  }
  return hostTarget(chosen);
}

/** Skips an address that is no DNS name, which would fail the response for all instances. */
function hostTarget(host: string): InstanceTarget {
  const name = fullName(host);
  return isEncodable(name) ? { kind: "name", name } : { kind: "none" };
}

/** Builds the records of one instance. `resolved` holds the records of the target if it is a host name. */
export function instanceRecords(
  context: RecordContext,
  instance: CheckServiceNode,
  found: { readonly target: InstanceTarget; readonly resolved: readonly DnsRecord[] },
): Records {
  const { questionName, questionType, ttl } = context;
  const { target } = found;
  if (target.kind === "none") return nothing;

  const isService = questionType === dnsType.SRV;
  // The catalog accepts ports that do not fit into the record.
  if (isService && !isPort(portOf(context, instance))) return nothing;

  if (target.kind === "name") {
    if (isService) {
      return { answers: [serviceRecord(context, instance, target.name)], additional: found.resolved };
    }
    const alias: DnsRecord = { name: questionName, ttl, data: { kind: "CNAME", target: target.name } };
    return { answers: [alias, ...found.resolved], additional: [] };
  }

  if (!isService) {
    const record = addressRecord(questionName, target.address, context);
    return record === undefined ? nothing : { answers: [record], additional: [] };
  }

  const ofNode = target.kind === "node" ? nodeName(context, instance.Node?.Node ?? "") : undefined;
  const name = ofNode ?? nameOfAddress(context, target.address);
  const record = addressRecord(name, target.address, context);
  return {
    answers: [serviceRecord(context, instance, name)],
    additional: record === undefined ? [] : [record],
  };
}

const nothing: Records = { answers: [], additional: [] };

function serviceRecord(context: RecordContext, instance: CheckServiceNode, target: string): DnsRecord {
  return {
    name: context.questionName,
    ttl: context.ttl,
    data: {
      kind: "SRV",
      priority: 1,
      weight: weightOf(instance),
      port: portOf(context, instance),
      target,
    },
  };
}

/** Returns the service port, translated to the WAN port where applicable. */
function portOf({ settings, datacenter }: RecordContext, { Service: service }: CheckServiceNode): number {
  if (service === null) return 0;
  return usesWan(settings, datacenter) ? wanPort(service) : service.Port;
}

/** Returns a key that instances with the same SRV target and port on one node share. */
export function serviceRecordKey(context: RecordContext, instance: CheckServiceNode): string {
  const { Node: node, Service: service } = instance;
  const address = service === null ? "" : chooseServiceAddress(service, viewOf(context, context.datacenter));
  return `${node?.Node ?? ""}:${address}:${portOf(context, instance)}`;
}

function weightOf({ Service: service, Checks: checks }: CheckServiceNode): number {
  const weights = service?.Weights ?? { Passing: 1, Warning: 1 };
  let isWarning = false;
  for (const { ServiceName: name, Status: status } of checks ?? []) {
    if (name !== "" && name !== service?.Service) continue;
    if (status === "critical") return 0;
    if (status === "warning") isWarning = true;
    else if (status !== "passing") return 1;
  }
  return Math.max(0, Math.min(isWarning ? weights.Warning : weights.Passing, 0xffff));
}

/** Builds the metadata records that accompany an instance's SRV record, if they are enabled. */
export function nodeMetaRecords(context: RecordContext, node: Node): readonly DnsRecord[] {
  const name = context.settings.nodeMetaTxt ? nodeName(context, node.Node) : undefined;
  return name === undefined ? [] : metaRecords(name, node.Meta, context.ttl);
}

/** Converts node metadata to TXT records. Keys prefixed with `rfc1035-` yield the bare value. */
export function metaRecords(name: string, meta: Node["Meta"], ttl: number): readonly DnsRecord[] {
  return Object.entries(meta ?? {}).map(([key, value]) => {
    const isBare = key.toLowerCase().startsWith("rfc1035-");
    return { name, ttl, data: { kind: "TXT", text: isBare ? value : attribute(key, value) } };
  });
}

/** Formats `key=value` with RFC 1464 quoting. */
function attribute(key: string, value: string): string {
  const quoted = key.replaceAll("`", "``").replaceAll("=", "`=");
  const spaced = quoted
    .replace(/^ +/u, (blanks) => "` ".repeat(blanks.length))
    .replace(/ +$/u, (blanks) => "` ".repeat(blanks.length));
  return `${spaced}=${value.replaceAll("`", "``")}`;
}

function viewOf({ settings, questionType }: RecordContext, datacenter: string): AddressView {
  return { wan: usesWan(settings, datacenter), family: familyOf(questionType) };
}
