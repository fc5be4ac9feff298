/**
 * SPIFFE IDs of service mesh certificates: `spiffe://TRUST-DOMAIN/ns/default/dc/dc1/svc/web`.
 *
 * Source: Consul's agent/connect/uri.go and the SPIFFE-ID standard.
 */
import { ProconsulError } from "../lib/errors.ts";

/** `host` is the trust domain. */
export type SpiffeId =
  | {
      readonly kind: "service";
      readonly host: string;
      readonly partition: string;
      readonly namespace: string;
      readonly datacenter: string;
      readonly service: string;
    }
  | {
      readonly kind: "agent";
      readonly host: string;
      readonly partition: string;
      readonly datacenter: string;
      /** Name of the node. */
      readonly agent: string;
    }
  | {
      readonly kind: "mesh-gateway";
      readonly host: string;
      readonly partition: string;
      readonly datacenter: string;
    }
  | { readonly kind: "server"; readonly host: string; readonly datacenter: string }
  /** A certificate authority. */
  | { readonly kind: "signing"; readonly host: string };

/** A string is not a valid SPIFFE ID of the service mesh. */
export class SpiffeError extends ProconsulError {
  readonly code = "spiffe";
}

/** The default partition. Others exist only in Consul Enterprise. */
const defaultName = "default";

/** Returns a cluster's trust domain. It is the same in all datacenters and independent of the DNS domain. */
export function trustDomainOf(clusterId: string): string {
  return `${clusterId}.consul`.toLowerCase();
}

/** Returns the TLS server name that servers present to peer clusters. */
export function peeringServerName(datacenter: string, trustDomain: string): string {
  return `server.${datacenter}.peering.${trustDomain}`;
}

/** Formats a SPIFFE ID as a URI. */
export function renderSpiffeId(id: SpiffeId): string {
  return `spiffe://${id.host}${pathOf(id)}`;
}

function pathOf(id: SpiffeId): string {
  switch (id.kind) {
    case "service": {
      const names = `/ns/${escape(id.namespace)}/dc/${escape(id.datacenter)}/svc/${escape(id.service)}`;
      return `${partitionOf(id)}${names}`;
    }
    case "agent":
      return `${partitionOf(id)}/agent/client/dc/${escape(id.datacenter)}/id/${escape(id.agent)}`;
    case "mesh-gateway":
      return `${partitionOf(id)}/gateway/mesh/dc/${escape(id.datacenter)}`;
    case "server":
      return `/agent/server/dc/${escape(id.datacenter)}`;
    case "signing":
      return "";
  }
}

function partitionOf({ partition }: { readonly partition: string }): string {
  return partition === defaultName ? "" : `/ap/${escape(partition)}`;
}

/** Escapes a path segment as Go does, and also escapes slashes. */
function escape(name: string): string {
  return encodeURIComponent(name.replaceAll(/\p{Surrogate}/gu, "\uFFFD"))
    .replaceAll(/%(?:24|26|2B|2C|3A|3B|3D|40)/gu, (one) => decodeURIComponent(one))
    .replaceAll(/[!'()*]/gu, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`);
}

const segment = "([^/]+)";
const servicePath = new RegExp(`^(?:/ap/${segment})?/ns/${segment}/dc/${segment}/svc/${segment}$`, "u");
const agentPath = new RegExp(`^(?:/ap/${segment})?/agent/client/dc/${segment}/id/${segment}$`, "u");
const serverPath = new RegExp(`^/agent/server/dc/${segment}$`, "u");
const gatewayPath = new RegExp(`^(?:/ap/${segment})?/gateway/mesh/dc/${segment}$`, "u");

/** Throws `SpiffeError`. */
export function parseSpiffeId(text: string): SpiffeId {
  const [, scheme = "", host = "", path = ""] = /^([^:/]*):\/\/([^/?#]*)([^?#]*)/u.exec(text) ?? [];
  if (scheme.toLowerCase() !== "spiffe") throw new SpiffeError("SPIFFE ID must have 'spiffe' scheme");

  const id = parsePath(host, path);
  if (id === undefined) throw new SpiffeError(`SPIFFE ID is not in the expected format: ${text}`);
  return id;
}

function parsePath(host: string, path: string): SpiffeId | undefined {
  const service = servicePath.exec(path);
  if (service !== null) {
    return {
      kind: "service",
      host,
      partition: unescape(service[1] ?? defaultName, "admin partition"),
      namespace: unescape(service[2] ?? "", "namespace"),
      datacenter: unescape(service[3] ?? "", "datacenter"),
      service: unescape(service[4] ?? "", "service"),
    };
  }

  const agent = agentPath.exec(path);
  if (agent !== null) {
    return {
      kind: "agent",
      host,
      partition: unescape(agent[1] ?? defaultName, "admin partition"),
      datacenter: unescape(agent[2] ?? "", "datacenter"),
      agent: unescape(agent[3] ?? "", "node"),
    };
  }

  const gateway = gatewayPath.exec(path);
  if (gateway !== null) {
    return {
      kind: "mesh-gateway",
      host,
      partition: unescape(gateway[1] ?? defaultName, "admin partition"),
      datacenter: unescape(gateway[2] ?? "", "datacenter"),
    };
  }

  const server = serverPath.exec(path);
  if (server !== null) return { kind: "server", host, datacenter: unescape(server[1] ?? "", "datacenter") };

  return path === "" && host.indexOf(".") > 0 ? { kind: "signing", host } : undefined;
}

function unescape(text: string, what: string): string {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    throw new SpiffeError(`Invalid ${what}: invalid URL escape in ${JSON.stringify(text)}`, { cause: error });
  }
}
