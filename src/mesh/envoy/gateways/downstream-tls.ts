/** Downstream TLS for ingress and API gateways. Client certificates are not required. */
import type { IngressListener, IngressService } from "../../../wire/structs/config/gateways.ts";
import type { IngressGatewayState } from "../../proxy-state.ts";
import { extension, type Message } from "../proto.ts";
import { alpnOf, certificates, tlsParameters, type Identity } from "../tls.ts";

type Offer = Pick<IngressGatewayState, "entry"> & Identity;

/** Returns a listener's TLS fields: an SDS certificate, the mesh leaf certificate, or plaintext. */
export function ingressListenerTls({ entry, ...identity }: Offer, port: IngressListener): Message {
  const [all, portTls] = [entry?.TLS ?? null, port.TLS];
  const name = portTls?.SDS?.CertResource || (all?.SDS?.CertResource ?? "");
  const tlsParams = listenerParameters(entry, port);
  if (name !== "") {
    return downstreamSocket(port, { tlsParams, ...sdsCertificate(name, sourceOf(entry, port)) });
  }
  const isOn = all?.Enabled === true || portTls?.Enabled === true;
  return isOn ? downstreamSocket(port, { tlsParams, ...certificates(identity) }) : {};
}

/** Returns the TLS versions and cipher suites of a listener. Each setting falls back to the gateway's. */
function listenerParameters(entry: Offer["entry"], { TLS: portTls }: IngressListener): Message {
  const all = entry?.TLS;
  const either = (name: "TLSMinVersion" | "TLSMaxVersion"): string => portTls?.[name] || (all?.[name] ?? "");
  const suites = portTls?.CipherSuites ?? [];
  return tlsParameters({
    TLSMinVersion: either("TLSMinVersion"),
    TLSMaxVersion: either("TLSMaxVersion"),
    CipherSuites: suites.length > 0 ? suites : (all?.CipherSuites ?? null),
  });
}

/** Returns the TLS fields for a service with its own SDS certificate. The listener's versions and ciphers apply. */
export function ingressServiceTls(
  { entry }: Pick<Offer, "entry">,
  port: IngressListener,
  { TLS: tls }: IngressService,
): Message {
  const source = tls?.SDS?.ClusterName || sourceOf(entry, port);
  const tlsParams = listenerParameters(entry, port);
  return downstreamSocket(port, { tlsParams, ...sdsCertificate(tls?.SDS?.CertResource ?? "", source) });
}

const sourceOf = (entry: Offer["entry"], port: IngressListener): string =>
  port.TLS?.SDS?.ClusterName || (entry?.TLS.SDS?.ClusterName ?? "");

/** References a certificate on an SDS server that the operator defines as the static cluster `source`. */
export function sdsCertificate(name: string, source: string): Message {
  const service = { envoyGrpc: { clusterName: source }, timeout: "5s" };
  const api = { apiType: "GRPC", transportApiVersion: "V3", grpcServices: [service] };
  const sdsConfig = { apiConfigSource: api, resourceApiVersion: "V3" };
  return { tlsCertificateSdsSecretConfigs: [{ name, sdsConfig }] };
}

/** Builds the filter chain fields that terminate TLS. */
export function downstreamSocket(
  { Protocol: protocol }: Pick<IngressListener, "Protocol">,
  context: Message,
): Message {
  const alpn = alpnOf(protocol);
  const commonTlsContext = { ...context, ...(alpn.length === 0 ? {} : { alpnProtocols: alpn }) };
  const type = "envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext";
  return { transportSocket: extension("tls", type, { commonTlsContext, requireClientCertificate: false }) };
}
