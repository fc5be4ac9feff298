/** Selects the certificates of an API gateway listener by SNI. */
import { namedHostsOn } from "../../../api-gateway/hosts.ts";
import { routeCertificate } from "../../../api-gateway/targets.ts";
import type { ApiGatewayState } from "../../../proxy-state.ts";
import type { Message } from "../../proto.ts";
import { certificates, ownCertificates, tlsParameters, type Identity } from "../../tls.ts";
import { downstreamSocket, sdsCertificate } from "../downstream-tls.ts";

type OpenPort = ApiGatewayState["listeners"][number];
type Gateway = ApiGatewayState["entry"];

/** A certificate and the SNI hosts that select it. No hosts means the default. */
interface Offer {
  readonly hosts: readonly string[];
  /** Stat prefix; `undefined` for the listener's usual one. */
  readonly label: string | undefined;
  /** Certificate fields of the TLS context; `undefined` for plaintext. */
  readonly context: Message | undefined;
}

export interface CertifiedHosts extends Omit<Offer, "context"> {
  /** Filter chain fields; `undefined` for plaintext. */
  readonly socket: Message | undefined;
}

/** Returns one item per filter chain, the default last. A target's certificate wins for its route's hosts. */
export function listenerCertificates(
  open: OpenPort,
  gateway: Gateway,
  identity: Identity,
): readonly CertifiedHosts[] {
  const { listener } = open;
  const { MinVersion, MaxVersion, CipherSuites } = listener.TLS;
  const tlsParams = tlsParameters({
    TLSMinVersion: MinVersion || gateway.TLS.TLSMinVersion,
    TLSMaxVersion: MaxVersion || gateway.TLS.TLSMaxVersion,
    CipherSuites: (CipherSuites ?? []).length > 0 ? CipherSuites : gateway.TLS.CipherSuites,
  });
  const offers = [...targetOffers(open, gateway), ...listenerOffers(open, gateway, identity)];
  return withoutOverlap(offers).map(({ context, ...offer }) => ({
    ...offer,
    socket: context && downstreamSocket(listener, { tlsParams, ...context }),
  }));
}

function targetOffers({ listener, routes }: OpenPort, gateway: Gateway): readonly Offer[] {
  return routes.flatMap((route) => {
    const sds = routeCertificate(route, listener, gateway);
    if (sds === undefined || sds.ClusterName === "") return [];
    const context = sdsCertificate(sds.CertResource, sds.ClusterName);
    return [{ label: undefined, hosts: namedHostsOn(route, listener), context }];
  });
}

function listenerOffers(
  { listener, certificates: portCertificates }: OpenPort,
  gateway: Gateway,
  identity: Identity,
): readonly Offer[] {
  const forAll = (context: Message | undefined, label?: string): readonly Offer[] => [
    { label, hosts: [], context },
  ];

  const [first] = portCertificates;
  if (first === undefined) {
    const sds = [listener.TLS.SDS, gateway.TLS.SDS].find((one) => (one?.CertResource ?? "") !== "") ?? null;
    if (sds !== null) return forAll(sdsCertificate(sds.CertResource, sds.ClusterName));
    return forAll(gateway.TLS.Enabled || hasTlsOptions(listener.TLS) ? certificates(identity) : undefined);
  }

  const entries = portCertificates.map(({ entry }) => entry);
  // Only Envoy can read the hosts of a certificate file. It selects by SNI too, and falls back to the first.
  const hasFiles = entries.some(({ Kind }) => Kind === "file-system-certificate");
  if (hasFiles || (portCertificates.length === 1 && !gateway.TLS.Enabled)) {
    return forAll(ownCertificates(entries, identity.source), first.entry.Name);
  }

  // A host covered by two certificates gets the one that expires last.
  const special = portCertificates
    .toSorted((a, b) => (b.notAfterMs ?? 0) - (a.notAfterMs ?? 0))
    .map(({ entry, hosts }) => ({
      label: entry.Name,
      // Envoy rejects a listener with a partial wildcard.
      hosts: hosts.filter((host) => !host.replace(/^\*\./u, "").includes("*")),
      context: ownCertificates([entry], identity.source),
    }));
  const named = special.filter(({ hosts }) => hosts.length > 0);

  // Clients without SNI, and the hosts of a missing certificate, get the default.
  const fallback = gateway.TLS.Enabled ? undefined : special[0]?.context;
  const all = named.flatMap(({ hosts }) => hosts);
  const isClear =
    named.length >= (listener.TLS.Certificates ?? []).length && new Set(all).size === all.length;
  return [
    ...named,
    ...forAll(isClear || fallback === undefined ? certificates(identity) : fallback, "default"),
  ];
}

function hasTlsOptions({
  Certificates,
  CipherSuites,
  MinVersion,
  MaxVersion,
}: OpenPort["listener"]["TLS"]): boolean {
  return [Certificates ?? [], CipherSuites ?? [], MinVersion, MaxVersion].some(({ length }) => length > 0);
}

/** Gives each host, and the default, to its first offer: Envoy rejects a listener with ambiguous filter chains. */
function withoutOverlap(offers: readonly Offer[]): readonly Offer[] {
  const taken = new Set<string>();
  const special = offers.flatMap((offer) => {
    const hosts = [...new Set(offer.hosts.map((host) => host.toLowerCase()))].filter(
      (host) => !taken.has(host),
    );
    for (const host of hosts) taken.add(host);
    return hosts.length === 0 ? [] : [{ ...offer, hosts }];
  });
  return [...special, ...offers.filter(({ hosts }) => hosts.length === 0).slice(0, 1)];
}
