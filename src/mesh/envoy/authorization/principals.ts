/**
 * RBAC principals that identify callers by their client certificate.
 *
 * For HTTP traffic from a peer, a local mesh gateway terminates TLS and forwards the caller's identity in the
 * x-forwarded-client-cert (XFCC) header. The header is trusted only on connections from that gateway.
 */
import { localName, spelledNamespace } from "../../../domain/qualified-name.ts";
import { renderSpiffeId } from "../../../domain/spiffe.ts";
import type { PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import { principals } from "../logic.ts";
import { defaultTenancy } from "../../chain/targets.ts";
import { xfccPrefixPattern, xfccHeader } from "../../gateway-requests/forwarded-client-cert.ts";
import { regex, type Message } from "../proto.ts";

/** The local trust domain and the peers' trust bundles. */
export interface TrustDomains {
  readonly trustDomain: string;
  readonly peers: readonly PeeringTrustBundle[];
}

/**
 * Returns a function from a qualified name or wildcard to its principal; `undefined` for a peer without a trust bundle.
 */
export type PrincipalsOf = (clusters: TrustDomains, peer: string) => ((name: string) => Message) | undefined;

export const l4Principals: PrincipalsOf = (clusters, peer) => {
  const uriOf = urisIn(clusters, peer);
  return uriOf && ((name) => certificatePrincipal(uriOf(name)));
};

export const l7Principals: PrincipalsOf = (clusters, peer) => {
  const uriOf = urisIn(clusters, peer);
  if (uriOf === undefined || peer === "") return uriOf && ((name) => certificatePrincipal(uriOf(name)));
  const gateway = renderSpiffeId({
    kind: "mesh-gateway",
    host: clusters.trustDomain,
    partition: defaultTenancy,
    datacenter: "x",
  });
  const fromGateway = certificatePrincipal(anyDatacenterPattern(gateway));
  return (name) =>
    principals.some([
      certificatePrincipal(uriOf(name)),
      principals.every([fromGateway, xfccPrincipal(uriOf(name))]),
    ]);
};

/** Matches the URI of the client certificate. */
const certificatePrincipal = (uri: string): Message => ({
  authenticated: { principalName: { safeRegex: regex(`^${uri}$`) } },
});

/** Matches the URI in the first XFCC element, which the first hop wrote. */
const xfccPrincipal = (uri: string): Message => ({
  header: {
    name: xfccHeader,
    stringMatch: { safeRegex: regex(`^${xfccPrefixPattern}URI=${uri}(?:[,;].*)?$`) },
  },
});

/** Returns a builder of regexes for service SPIFFE IDs in any datacenter. */
function urisIn({ trustDomain, peers }: TrustDomains, peer: string): ((name: string) => string) | undefined {
  const bundle = peers.find((one) => one.PeerName.toLowerCase() === peer.toLowerCase());
  if (peer !== "" && bundle === undefined) return undefined;
  const host = bundle?.TrustDomain ?? trustDomain;
  const partition = bundle?.ExportedPartition || defaultTenancy;
  const uri = (namespace: string, service: string): string =>
    renderSpiffeId({ kind: "service", host, partition, namespace, datacenter: "x", service });
  const start = literal(uri("x", "x").slice(0, -"x/dc/x/svc/x".length));
  const segment = (name: string): string => {
    if (name === "*") return "[^/]+";
    // Fast path: most names need no escaping.
    return /^[\w-]+$/u.test(name) ? name : literal(uri("x", name).slice(uri("x", "").length));
  };
  return (name) => `${start}${segment(spelledNamespace(name))}/dc/[^/]+/svc/${segment(localName(name))}`;
}

const literal = (text: string): string => text.replaceAll(/[\\^$.*+?()[\]{}|]/gu, String.raw`\$&`);

/** Converts a SPIFFE ID with the placeholder datacenter `x` to a regex for any datacenter. */
const anyDatacenterPattern = (uri: string): string => literal(uri).replace(/\/dc\/x(?=\/|$)/u, "/dc/[^/]+");
