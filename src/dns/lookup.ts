/**
 * Parses a lowercase name in the Consul domain into a lookup. Pure.
 *
 *     [tag.]web.service[.dc1].consul.     _web._tcp.service.consul.     db1.node[.dc1.dc].consul.
 *     web.service.east.peer.consul.       web.virtual.east.consul.      db1.node.east.peer.consul.
 *     http.port.web.service.consul.       web.service.http.port.consul. mcp-server.ai[.dc1].consul.
 *     web.service.team.ns[.dc1.dc].consul.                              web.service.team.dc1.consul.
 *
 * Source: Consul's DNS documentation (discovery/dns) and its dispatcher.
 */
import { namespaceNameProblem } from "../domain/namespaces.ts";
import { splitName } from "../wire/dns/name.ts";
import { aiRoleBlocks } from "../wire/definitions/ai.ts";
import { portLabel } from "./implicit-tags.ts";
import { dnsType } from "../wire/dns/message.ts";

/** Datacenter or peer to query. A single label is a datacenter, except in virtual IP lookups. */
export interface Locality {
  /** Absent for the default namespace. */
  readonly namespace?: string;
  readonly datacenter: string | undefined;
  readonly peer: string | undefined;
}

export type Lookup =
  | {
      readonly kind: "service";
      readonly service: string;
      /** "" for any. */
      readonly tag: string;
      readonly variant: "plain" | "connect" | "ingress" | "api-gateway";
      readonly locality: Locality;
    }
  | { readonly kind: "role"; readonly role: string; readonly locality: Locality }
  | { readonly kind: "node"; readonly node: string; readonly locality: Locality }
  | { readonly kind: "query"; readonly query: string; readonly datacenter: string | undefined }
  /** `peer` is the cluster that the service is imported from; "" for local services. */
  | { readonly kind: "virtual"; readonly service: string; readonly peer: string; readonly namespace?: string }
  | { readonly kind: "address"; readonly hex: string }
  | { readonly kind: "invalid" };

const kinds = new Set(["service", "connect", "virtual", "ingress", "node", "query", "addr"]);
/** Not among `kinds`, so that a datacenter or peer may have these names. */
const roleLabel = "ai";
const apiGatewayLabel = "api-gateway";
const invalid: Lookup = { kind: "invalid" };

/** Parses a name without its domain, such as `web.service.dc1.`. */
export function parseLookup(name: string, questionType: number, preferNamespace = false): Lookup {
  const labels = splitName(name);
  const parse = (kind: string, parts: readonly string[], suffixes: readonly string[]): Lookup =>
    lookupOf(kind, parts, withNamespaceLabel(kind, suffixes, preferNamespace));
  for (let at = labels.length - 1; at >= 0; at -= 1) {
    const label = labels[at] ?? "";
    // A namespace may be called like a kind.
    if (labels[at + 1] === "ns" && labels.slice(0, at).some((one) => kinds.has(one))) continue;
    if (kinds.has(label)) return parse(label, labels.slice(0, at), labels.slice(at + 1));
    // SRV queries may omit the "service" label.
    if (questionType === dnsType.SRV && label.startsWith("_")) {
      return parse("service", labels.slice(0, at + 1), labels.slice(at + 1));
    }
  }
  const gatewayAt = labels.indexOf(apiGatewayLabel, 1);
  if (gatewayAt > 0) return parse(apiGatewayLabel, labels.slice(0, gatewayAt), labels.slice(gatewayAt + 1));
  const [role = "", kind, ...suffixes] = labels;
  const locality = kind === roleLabel && aiRoleBlocks.has(role) ? parseLocality(suffixes) : undefined;
  return locality === undefined || locality.namespace !== undefined
    ? invalid
    : { kind: "role", role, locality };
}

const localityWords: readonly string[] = ["ns", "ap", "dc", "peer"];

/** Rewrites the short forms `NS.DC`, `NS.PEER` of a virtual IP, and `NS` with `prefer_namespace`. */
function withNamespaceLabel(
  kind: string,
  suffixes: readonly string[],
  preferNamespace: boolean,
): readonly string[] {
  const [first, second] = suffixes;
  if (first === undefined || suffixes.length > 2 || kind === "node" || kind === "query") return suffixes;
  if (second === undefined) return preferNamespace && kind !== "virtual" ? [first, "ns"] : suffixes;
  if (localityWords.includes(second) || second === portLabel) return suffixes;
  return [first, "ns", second, kind === "virtual" ? "peer" : "dc"];
}

/** Splits `NAME.port` off the labels after `service`. It may stand before or after the locality. */
function splitPort(suffixes: readonly string[]): {
  readonly port: readonly string[];
  readonly rest: readonly string[];
} {
  const at = suffixes[1] === portLabel ? 0 : suffixes.length - 2;
  if (at < 0 || suffixes[at + 1] !== portLabel) return { port: [], rest: suffixes };
  return { port: suffixes.slice(at, at + 2), rest: suffixes.toSpliced(at, 2) };
}

/**
 * Returns the locality of an empty non-terminal such as `service`, `_tcp.service.dc2`, `dc2` or `peer`; `undefined` for
 * other names.
 */
export function branchLocality(labels: readonly string[]): Locality | undefined {
  const hasProtocol = labels[0]?.startsWith("_") === true;
  const rest = hasProtocol ? labels.slice(1) : labels;
  const [kind = ""] = rest;
  if (rest[1] === "ns") return parseLocality(rest);
  if ((kind === "ns" || kind === "ap") && rest.length % 2 === 1) return parseLocality(rest.slice(1));
  if (kind === "service") return parseLocality(splitPort(rest.slice(1)).rest);
  if (kinds.has(kind)) return hasProtocol && kind !== "query" ? undefined : parseLocality(rest.slice(1));
  if (kind.startsWith("_")) return undefined;
  const below = [roleLabel, portLabel, apiGatewayLabel].includes(kind)
    ? parseLocality(rest.slice(1))
    : undefined;
  return (
    below ??
    parseLocality(rest.length === 1 && (kind === "dc" || kind === "peer") ? [] : splitPort(rest).rest)
  );
}

/** Returns the last labels of a name that make its zone: the kind with the locality, or else the locality alone. */
export function zoneLabels(labels: readonly string[], datacenter: string): readonly string[] {
  const at = labels.findLastIndex((label) => kinds.has(label) || label.startsWith("_"));
  const suffixes = labels.slice(at + 1);
  if (at >= 0 && parseLocality(suffixes) !== undefined) {
    return kinds.has(labels[at] ?? "") ? labels.slice(at) : suffixes;
  }
  return labels.at(-1) === datacenter ? [datacenter] : [];
}

function lookupOf(kind: string, parts: readonly string[], suffixes: readonly string[]): Lookup {
  if (parts.length === 0) return invalid;
  if (kind === "addr") return parts.length === 1 ? { kind: "address", hex: parts[0] ?? "" } : invalid;
  if (kind === "query") {
    if (suffixes.length > 1) return invalid;
    return { kind: "query", query: queryName(parts), datacenter: suffixes[0] };
  }

  const { port, rest } = kind === "service" ? splitPort(suffixes) : { port: [], rest: suffixes };
  const locality = parseLocality(rest);
  if (locality === undefined) return invalid;

  const last = parts.at(-1) ?? "";
  switch (kind) {
    case "node":
      return locality.namespace === undefined ? { kind: "node", node: parts.join("."), locality } : invalid;
    case "virtual": {
      // Virtual IPs are local to a datacenter, so a single label can only be a peer.
      const single = suffixes.length === 1 ? suffixes[0] : undefined;
      const { namespace } = locality;
      return {
        kind: "virtual",
        service: last,
        ...(namespace !== undefined && { namespace }),
        peer: locality.peer ?? single ?? "",
      };
    }
    case "connect":
    case "ingress":
    case apiGatewayLabel:
      return { kind: "service", service: last, tag: "", variant: kind, locality };
    default: {
      const { service, tag } = serviceAndTag(parts);
      const tags = tag === "" ? port : [tag, ...port];
      return { kind: "service", service, tag: tags.join("."), variant: "plain", locality };
    }
  }
}

/** Parses `_web._tag` (RFC 2782; `_tcp` means no tag) or `tag.with.dots.web`. */
function serviceAndTag(parts: readonly string[]): { readonly service: string; readonly tag: string } {
  const [first = "", second = ""] = parts;
  if (parts.length === 2 && first.startsWith("_") && second.startsWith("_")) {
    return { service: first.slice(1), tag: second === "_tcp" ? "" : second.slice(1) };
  }
  return { service: parts.at(-1) ?? "", tag: parts.slice(0, -1).join(".") };
}

function queryName(parts: readonly string[]): string {
  const isRfc2782 =
    parts.length >= 2 && parts[0]?.startsWith("_") === true && parts.at(-1)?.startsWith("_") === true;
  return isRfc2782 ? parts.slice(0, -1).join(".").slice(1) : parts.join(".");
}

/** Parses `[dc]`, pairs such as `[name, "ns", name, "dc"]`, or nothing. */
function parseLocality(suffixes: readonly string[]): Locality | undefined {
  if (suffixes.length <= 1) return { datacenter: suffixes[0], peer: undefined };
  if (suffixes.length > 6) return undefined;
  const found: Record<string, string | undefined> = {};
  for (let at = 0; at < suffixes.length; at += 2) {
    const word = suffixes[at + 1] ?? "";
    if (!localityWords.includes(word)) return undefined;
    found[word] = suffixes[at];
  }
  const { ns: namespace = "default", ap = "default", dc: datacenter, peer } = found;
  if (ap !== "default" || (datacenter !== undefined && peer !== undefined)) return undefined;
  if (namespace === "default") return { datacenter, peer };
  return namespaceNameProblem(namespace) === undefined ? { datacenter, peer, namespace } : undefined;
}

/** Returns the IP address of an `in-addr.arpa.` or `ip6.arpa.` name, or `undefined`. */
export function reverseAddress(name: string): string | undefined {
  const labels = splitName(name).toReversed();
  if (labels[0] !== "arpa") return undefined;
  if (labels[1] === "in-addr") return labels.length === 6 ? labels.slice(2).join(".") : undefined;
  if (labels[1] !== "ip6" || labels.length !== 34) return undefined;
  const digits = labels.slice(2).join("");
  if (!/^[\da-f]{32}$/u.test(digits)) return undefined;
  return digits.match(/.{4}/gu)?.join(":");
}
