/** Clusters for fetching remote JWKS. */
import { parseIp } from "../../../lib/ip.ts";
import type { JWTProvider, RemoteJWKS } from "../../../wire/structs/config/jwt-provider.ts";
import { anyFamilyFields } from "./dns-clusters.ts";
import { jwksClusterName } from "../authorization/jwt.ts";
import { durationOfNs, extension, socketAddress, type Message } from "../proto.ts";
import type { Receiver } from "../receiver.ts";

export function jwksClusters(
  providers: readonly JWTProvider[],
  { warn, systemRoots }: Receiver,
): readonly Message[] {
  return providers.flatMap(({ Name: name, JSONWebKeySet: keys }) => {
    const remote = keys?.Remote ?? null;
    if (remote === null) return [];
    if (URL.canParse(remote.URI)) return [clusterOf(jwksClusterName(name), remote, systemRoots)];
    warn(`the JWKS of ${name} cannot be fetched, because its URI is invalid`);
    return [];
  });
}

function clusterOf(name: string, remote: RemoteJWKS, systemRoots: () => string): Message {
  const url = new URL(remote.URI);
  const isTls = url.protocol === "https:";
  const host = url.hostname.replaceAll(/^\[|\]$/gu, "");
  const address = socketAddress(host, Number(url.port) || (isTls ? 443 : 80));
  const how = remote.JWKSCluster?.DiscoveryType ?? "";
  const timeoutNs = remote.JWKSCluster?.ConnectTimeout ?? 0;
  return {
    name,
    ...(how === "STATIC" ? { type: how } : anyFamilyFields(how === "STRICT_DNS" ? how : "LOGICAL_DNS")),
    ...(timeoutNs > 0 ? { connectTimeout: durationOfNs(timeoutNs) } : {}),
    loadAssignment: { clusterName: name, endpoints: [{ lbEndpoints: [{ endpoint: { address } }] }] },
    ...(isTls ? { transportSocket: socketTo(host, remote, systemRoots) } : {}),
  };
}

function socketTo(host: string, { JWKSCluster: settings }: RemoteJWKS, systemRoots: () => string): Message {
  const { TrustedCA: ca = null, CaCertificateProviderInstance: plugin = null } =
    settings?.TLSCertificates ?? {};
  const isName = parseIp(host) === undefined;
  const ownCa = ca === null ? undefined : sourceOf(ca);

  const validationContext = {
    // Without a trusted CA, Envoy does not verify the certificate. It ignores the provider instance.
    trustedCa: ownCa ?? { inlineString: systemRoots() },
    ...(plugin === null
      ? {}
      : {
          caCertificateProviderInstance: {
            instanceName: plugin.InstanceName,
            certificateName: plugin.CertificateName,
          },
        }),
    ...(isName || ownCa === undefined
      ? { matchTypedSubjectAltNames: [{ sanType: isName ? "DNS" : "IP_ADDRESS", matcher: { exact: host } }] }
      : {}),
  };

  return extension("tls", "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext", {
    commonTlsContext: { validationContext },
    ...(isName ? { sni: host } : {}),
  });
}

type TrustedCa = NonNullable<
  NonNullable<NonNullable<RemoteJWKS["JWKSCluster"]>["TLSCertificates"]>["TrustedCA"]
>;

function sourceOf(ca: TrustedCa): Message | undefined {
  if (ca.InlineBytes !== null && ca.InlineBytes.length > 0) return { inlineBytes: ca.InlineBytes.toBase64() };
  if (ca.InlineString !== "") return { inlineString: ca.InlineString };
  if (ca.EnvironmentVariable !== "") return { environmentVariable: ca.EnvironmentVariable };
  return ca.Filename === "" ? undefined : { filename: ca.Filename };
}
