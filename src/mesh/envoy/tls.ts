/** Mesh mTLS: the proxy's identity, its trusted roots and the expected upstream identities. */
import { qualify } from "../../domain/qualified-name.ts";
import { ownValue } from "../../lib/own-value.ts";
import type { MeshDirectionalTLSConfig } from "../../wire/structs/config/defaults.ts";
import type { GatewayCertificate } from "../../wire/structs/config/api-gateway.ts";
import type { PeeringTrustBundle } from "../../wire/peering/structs.ts";
import type { IndexedCaRoots, IssuedCert } from "../../wire/structs/connect-ca.ts";
import { extension, typed, type Message } from "./proto.ts";

const tlsPackage = "envoy.extensions.transport_sockets.tls.v3";

/** A proxy's leaf certificate and its SDS config source. */
export interface Identity {
  /** Only identifies the certificate; its content is delivered separately through SDS. */
  readonly leaf: Pick<IssuedCert, "Service" | "Kind" | "Namespace">;
  readonly source: Message;
}

/**
 * Certificates are SDS secrets, because renewing an inline one would drain the listener's connections. Names are per
 * service, since one gateway presents several.
 */
export const leafName = ({ Service: service, Kind: kind, Namespace }: Identity["leaf"]): string =>
  `leaf~${qualify(Namespace, service) || kind}`;
const ownName = ({ Kind: kind, Name: name }: GatewayCertificate): string =>
  `${kind === "inline-certificate" ? "certificate" : "certificate-file"}~${name}`;
const rootsName = "roots";

export const leafSecret = (leaf: IssuedCert): Message =>
  pairSecret(leafName(leaf), leaf.CertPEM, leaf.PrivateKeyPEM);

/** Builds the secret of a gateway's certificate entry. Envoy watches the directories of files, and reloads them. */
export function ownSecret(entry: GatewayCertificate): Message {
  const { Certificate: certificate, PrivateKey: key } = entry;
  if (entry.Kind === "inline-certificate") return pairSecret(ownName(entry), certificate, key);
  const tlsCertificate = { certificateChain: { filename: certificate }, privateKey: { filename: key } };
  return { name: ownName(entry), tlsCertificate };
}

function pairSecret(name: string, certificate: string, key: string): Message {
  const tlsCertificate = {
    certificateChain: { inlineString: withNewline(certificate) },
    privateKey: { inlineString: withNewline(key) },
  };
  return { name, tlsCertificate };
}

export function rootsSecret(roots: IndexedCaRoots): Message {
  return { name: rootsName, validationContext: { trustedCa: { inlineString: ownRoots(roots) } } };
}

/** Builds the validation context for upstreams in a peer, under the peering's local name. */
export function peerRootsSecret(peer: string, bundle: PeeringTrustBundle): Message {
  const trustedCa = { inlineString: rootsOfPeer(bundle) };
  return { name: rootsNameOf(peer), validationContext: { trustedCa } };
}

/**
 * Builds an inbound validation context for local and peered callers. Each CA is valid only for its own trust domain.
 * `name` is the value of `Entrance.callers`.
 */
export function callersSecret(
  name: string,
  { roots, peers }: { readonly roots: IndexedCaRoots; readonly peers: readonly PeeringTrustBundle[] },
): Message {
  const pems = new Map([
    [roots.TrustDomain, ownRoots(roots)],
    ...peers.map((bundle) => [bundle.TrustDomain, rootsOfPeer(bundle)] as const),
  ]);
  const trustDomains = [...pems].map(([domain, inlineString]) => ({
    name: domain,
    trustBundle: { inlineString },
  }));
  const customValidatorConfig = {
    name: "envoy.tls.cert_validator.spiffe",
    typedConfig: typed(`${tlsPackage}.SPIFFECertValidatorConfig`, { trustDomains }),
  };
  return { name, validationContext: { customValidatorConfig } };
}

const ownRoots = ({ Roots: roots }: IndexedCaRoots): string =>
  (roots ?? []).map((root) => withNewline(root.RootCert)).join("");
const rootsOfPeer = ({ RootPEMs: pems }: PeeringTrustBundle): string =>
  (pems ?? []).map(withNewline).join("");
const rootsNameOf = (peer: string): string => (peer === "" ? rootsName : `${rootsName}~${peer}`);

/** Secret name for a sidecar's callers. It is constant, so that the listener survives changes to the set of peers. */
export const inboundCallers = "callers";

/** Returns a secret name per set of peers, for gateways that serve several such sets. */
export function callersOf(peers: readonly PeeringTrustBundle[]): string | undefined {
  return peers.length === 0 ? undefined : `callers~${peers.map(({ PeerName: name }) => name).join("~")}`;
}

const withNewline = (pem: string): string => (pem === "" || pem.endsWith("\n") ? pem : `${pem}\n`);

export interface InboundTlsOptions {
  readonly protocol: string;
  /** Name of the validation context secret; `undefined` trusts only the local CA. */
  readonly callers: string | undefined;
}

/** Builds the downstream transport socket, which requires a client certificate. */
export function incomingTls(
  identity: Identity,
  limits: MeshDirectionalTLSConfig | null | undefined,
  { protocol, callers = rootsName }: InboundTlsOptions,
): Message {
  const alpn = alpnOf(protocol);
  return extension("tls", `${tlsPackage}.DownstreamTlsContext`, {
    commonTlsContext: {
      ...certificates(identity),
      tlsParams: tlsParameters(limits),
      validationContextSdsSecretConfig: { name: callers, sdsConfig: identity.source },
      ...(alpn.length === 0 ? {} : { alpnProtocols: alpn }),
    },
    requireClientCertificate: true,
  });
}

/**
 * Builds an upstream transport socket that sends `sni` and requires one of `uris`. With `peer`, it trusts the roots
 * from `peerRootsSecret`.
 */
export type OutgoingTls = (sni: string, uris: readonly string[], peer?: string) => Message;

export function outgoingTls(
  identity: Identity,
  limits: MeshDirectionalTLSConfig | null | undefined,
): OutgoingTls {
  // Shared by the sockets of all clusters.
  const common = { ...certificates(identity), tlsParams: tlsParameters(limits) };
  return (sni, uris, peer = "") => {
    const names = uris.map((exact) => ({ sanType: "URI", matcher: { exact } }));
    const combinedValidationContext = {
      defaultValidationContext: { matchTypedSubjectAltNames: names },
      validationContextSdsSecretConfig: { name: rootsNameOf(peer), sdsConfig: identity.source },
    };
    const commonTlsContext = { ...common, combinedValidationContext };
    return extension("tls", `${tlsPackage}.UpstreamTlsContext`, { commonTlsContext, sni });
  };
}

/** References the proxy's leaf certificate through SDS. */
export const certificates = ({ leaf, source }: Identity): Message => fetchedPairs([leafName(leaf)], source);

export const ownCertificates = (entries: readonly GatewayCertificate[], source: Message): Message =>
  fetchedPairs(entries.map(ownName), source);

const fetchedPairs = (names: readonly string[], sdsConfig: Message): Message => ({
  tlsCertificateSdsSecretConfigs: names.map((name) => ({ name, sdsConfig })),
});

/** Returns the ALPN protocols for a service protocol. */
export function alpnOf(protocol: string): readonly string[] {
  if (protocol === "http") return ["http/1.1"];
  return protocol === "http2" || protocol === "grpc" ? ["h2", "http/1.1"] : [];
}

/** Maps the cipher suites allowed in config entries to BoringSSL names. */
const suites: Readonly<Record<string, string>> = {
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: "ECDHE-ECDSA-AES128-GCM-SHA256",
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: "ECDHE-ECDSA-CHACHA20-POLY1305",
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: "ECDHE-RSA-AES128-GCM-SHA256",
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: "ECDHE-RSA-CHACHA20-POLY1305",
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: "ECDHE-ECDSA-AES128-SHA",
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: "ECDHE-RSA-AES128-SHA",
  TLS_RSA_WITH_AES_128_GCM_SHA256: "AES128-GCM-SHA256",
  TLS_RSA_WITH_AES_128_CBC_SHA: "AES128-SHA",
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: "ECDHE-ECDSA-AES256-GCM-SHA384",
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: "ECDHE-RSA-AES256-GCM-SHA384",
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: "ECDHE-ECDSA-AES256-SHA",
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: "ECDHE-RSA-AES256-SHA",
  TLS_RSA_WITH_AES_256_GCM_SHA384: "AES256-GCM-SHA384",
  TLS_RSA_WITH_AES_256_CBC_SHA: "AES256-SHA",
};

/** Builds TLS version, cipher and curve parameters; unset ones use Envoy's defaults. */
export function tlsParameters(limits: MeshDirectionalTLSConfig | null | undefined): Message {
  const least = limits?.TLSMinVersion ?? "";
  const most = limits?.TLSMaxVersion ?? "";
  const ciphers = (limits?.CipherSuites ?? []).flatMap((name) => ownValue(suites, name) ?? []);
  const ecdhCurves = limits?.ECDHCurves ?? [];
  return {
    ...(least === "" ? {} : { tlsMinimumProtocolVersion: least }),
    ...(most === "" ? {} : { tlsMaximumProtocolVersion: most }),
    ...(ciphers.length === 0 ? {} : { cipherSuites: ciphers }),
    ...(ecdhCurves.length === 0 ? {} : { ecdhCurves }),
  };
}
