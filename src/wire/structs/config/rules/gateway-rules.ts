/**
 * Normalizes and validates gateway and export entries. Source: Consul's config_entry_gateways.go and
 * config_entry_exports.go.
 */
import { joinName, qualify } from "../../../../domain/qualified-name.ts";
import { consulService } from "../../../../domain/well-known-names.ts";
import { quoteGo } from "../../../../lib/go/quote.ts";
import type {
  ExportedServices,
  IngressGateway,
  IngressListener,
  IngressService,
  TerminatingGateway,
} from "../gateways.ts";
import { isHostName, tlsProblems } from "./defaults-rules.ts";
import { asMultiError, metaProblems, type Problems } from "./problems.ts";

export function normalizeIngress(entry: IngressGateway): IngressGateway {
  const normal = (one: IngressListener): IngressListener => ({
    ...one,
    Protocol: (one.Protocol || "tcp").toLowerCase(),
  });
  return { ...entry, Listeners: entry.Listeners && entry.Listeners.map(normal) };
}

export const httpLike: readonly string[] = ["http", "http2", "grpc"];

export function* ingressProblems(entry: IngressGateway): Problems {
  yield* asMultiError(metaProblems(entry.Meta));
  yield* tlsProblems(entry.TLS);
  const ports = new Set<number>();
  for (const listener of entry.Listeners ?? []) {
    if (ports.has(listener.Port)) yield `port ${listener.Port} declared on two listeners`;
    ports.add(listener.Port);
    yield* listenerProblems(listener, entry.Namespace);
    const hosts = (listener.Services ?? []).flatMap((service) => service.Hosts ?? []);
    const where = `(listener on port ${listener.Port})`;
    for (const service of listener.Services ?? []) yield* sdsProblems(entry, listener, service);
    if (new Set(hosts).size < hosts.length) yield `Hosts must be unique within a specific listener ${where}`;
    for (const host of hosts) yield* hostProblems(host, entry.TLS.Enabled);
  }
}

function* listenerProblems({ Port, Protocol, Services, TLS }: IngressListener, namespace: string): Problems {
  const where = `(listener on port ${Port})`;
  const services = Services ?? [];
  const isHttp = httpLike.includes(Protocol);
  if (!isHttp && Protocol !== "tcp") {
    yield `protocol must be 'tcp', 'http', 'http2', or 'grpc'. '${Protocol}' is an unsupported protocol`;
  }
  if (services.length === 0) yield `No service declared for listener with port ${Port}`;
  if (!isHttp && services.length > 1) {
    yield `Multiple services per listener are only supported for L7 protocols, 'http', 'grpc' and 'http2' ${where}`;
  }
  if (TLS !== null) yield* tlsProblems(TLS);

  const seen = new Set<string>();
  for (const service of services) {
    const { Name: name } = service;
    const hosts = service.Hosts ?? [];
    if (!isHttp) yield* tcpHeaderProblems(service, Port);
    if (!isHttp && name === "*") yield `Wildcard service name is only valid for protocol = 'http' ${where}`;
    if (!isHttp && hosts.length > 0) {
      yield `Associating hosts to a service is not supported for the ${Protocol} protocol ${where}`;
    }
    if (name === "") yield `Service name cannot be blank ${where}`;
    if (name === "*" && hosts.length > 0) {
      yield `Associating hosts to a wildcard service is not supported ${where}`;
    }

    const qualified = qualify(service.Namespace || namespace, name);
    if (seen.has(qualified)) yield `Service ${name} cannot be added multiple times ${where}`;
    seen.add(qualified);
  }
}

function* tcpHeaderProblems(service: IngressService, port: number): Problems {
  for (const direction of ["request", "response"] as const) {
    const changes = direction === "request" ? service.RequestHeaders : service.ResponseHeaders;
    const isEmpty = [changes?.Add, changes?.Set, changes?.Remove].every(
      (one) => Object.keys(one ?? {}).length === 0,
    );
    const location = `(service ${quoteGo(service.Name)} on listener on port ${port})`;
    if (!isEmpty) yield `${direction} headers only valid for http, http2 and grpc protocols ${location}`;
  }
}

/** Validates SDS settings. A service inherits them from its listener and gateway. */
function* sdsProblems(gateway: IngressGateway, listener: IngressListener, service: IngressService): Problems {
  const none = { ClusterName: "", CertResource: "" };
  const ofGateway = gateway.TLS.SDS ?? none;
  const ofListener = listener.TLS?.SDS ?? none;
  const ofService = service.TLS?.SDS ?? none;
  const where = `listener on port ${listener.Port}`;
  const needsCluster = "TLS.SDS.ClusterName is required if CertResource is set";
  const needsResource = "TLS.SDS.CertResource is required if ClusterName is set for";
  if (ofGateway.ClusterName === "" && ofGateway.CertResource !== "") yield needsCluster;
  if (ofGateway.ClusterName !== "" && ofGateway.CertResource + ofListener.CertResource === "") {
    yield `${needsResource} gateway (${where})`;
  }
  if (ofListener.ClusterName !== "" && ofListener.CertResource === "") {
    yield `${needsResource} listener (${where})`;
  }
  const clusters = ofListener.ClusterName + ofGateway.ClusterName;
  if (ofListener.CertResource !== "" && clusters === "") yield `${needsCluster} (${where})`;
  if (ofService.CertResource === "") return;
  const location = `(service ${quoteGo(service.Name)} on ${where})`;
  if ((service.Hosts ?? []).length === 0) {
    yield `A service specifying TLS.SDS.CertResource must have at least one item in Hosts ${location}`;
  }
  if (ofService.ClusterName + clusters === "") yield `${needsCluster} ${location}`;
}

function* hostProblems(host: string, hasTls: boolean): Problems {
  if (host === "*") {
    const reason = "all hosts must be valid DNS records to add as a DNSSAN";
    if (hasTls) yield `Host '*' is not allowed when TLS is enabled, ${reason}`;
    return;
  }
  const name = host.replace(/^\*\./u, "");
  if (name.includes("*")) {
    yield `Host ${quoteGo(host)} is not valid, a wildcard specifier is only allowed as the leftmost label`;
  }
  if (!isHostName(name)) yield `Host ${quoteGo(host)} must be a valid DNS hostname`;
}

export function* terminatingProblems(entry: TerminatingGateway): Problems {
  yield* asMultiError(metaProblems(entry.Meta));
  const seen = new Set<string>();
  const credentials = [entry.CredentialInjection, ...(entry.Services ?? []).map((one) => one.Credential)];
  if (credentials.some((block) => Object.values(block ?? {}).some((value) => value !== ""))) {
    yield "CredentialInjection and Services[].Credential are Consul Enterprise features, which Proconsul does not support";
  }
  for (const { Name: name, Namespace, CAFile, CertFile, KeyFile } of entry.Services ?? []) {
    if (name === "") yield "Service name cannot be blank.";
    const qualified = qualify(Namespace || entry.Namespace, name);
    if (seen.has(qualified)) yield `Service ${quoteGo(name)} was specified more than once within a namespace`;
    seen.add(qualified);
    const isComplete = CAFile !== "" && CertFile !== "" && KeyFile !== "";
    if (CertFile + KeyFile !== "" && !isComplete) {
      const files = "a CertFile, CAFile, and KeyFile specified for TLS origination";
      yield `Service ${quoteGo(name)} must have ${files}`;
    }
  }
}

/** Rejects an export that Consul stores but that has no effect. Applies to new writes; stored entries stay valid. */
export function ineffectiveExportProblem({ Services }: ExportedServices): string | undefined {
  const at = (Services ?? []).findIndex((one) => joinName(one) === consulService);
  if (at === -1) return undefined;
  return `Services[${at}]: the service "${consulService}" cannot be exported: peers never see this cluster's servers as a service`;
}

export function* exportProblems(entry: ExportedServices): Problems {
  if (entry.Name !== "default") yield 'exported-services Name must be "default"';
  yield* asMultiError(metaProblems(entry.Meta));
  const services = [...(entry.Services ?? []).entries()];
  const consumers = services.flatMap(([at, { Consumers }]) =>
    (Consumers ?? []).map((one, location) => ({ ...one, path: `Services[${at}].Consumers[${location}]` })),
  );
  for (const { path: location, Partition, SamenessGroup } of consumers) {
    if (Partition !== "" && Partition !== "default") {
      yield `${location}: partitions are an enterprise-only feature`;
    }
    if (SamenessGroup !== "") yield `${location}: sameness-groups are an enterprise-only feature`;
  }
  for (const [at, { Name, Consumers }] of services) {
    if (Name === "") yield `Services[${at}]: service name cannot be empty`;
    if ((Consumers ?? []).length === 0) yield `Services[${at}]: must have at least one consumer`;
  }
  for (const { path: location, Partition, Peer } of consumers) {
    if (Peer !== "" && Partition !== "") {
      yield `${location}: must define at most one of Peer, Partition, or SamenessGroup`;
    }
    if (Peer === "*") yield `${location}: exporting to all peers (wildcard) is not supported`;
  }
}
