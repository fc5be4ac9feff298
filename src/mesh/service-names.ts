/** Qualified names of the services that registrations refer to. */
import { type QualifiedName, localName, qualify, spelledNamespace } from "../domain/qualified-name.ts";
import type { Upstream } from "../wire/definitions/proxy.ts";
import type { NodeService } from "../wire/definitions/service.ts";

/** Returns the service whose mesh identity an instance has: a sidecar's destination, or else its own. */
export function identityOf({ Kind, Service, Proxy, Namespace }: NodeService): QualifiedName {
  return qualify(Namespace, Kind === "connect-proxy" ? Proxy.DestinationServiceName : Service);
}

/** Returns an upstream's service. Its namespace defaults to the proxy's, or to a peer's default one. */
export function upstreamService(
  { DestinationName, DestinationNamespace, DestinationPeer }: Upstream,
  proxyNamespace = "",
): QualifiedName {
  return qualify(DestinationNamespace || (DestinationPeer === "" ? proxyNamespace : ""), DestinationName);
}

/** Returns the fields by which an upstream names a service. */
export function destinationFields(
  service: QualifiedName,
): Pick<Upstream, "DestinationName" | "DestinationNamespace" | "DestinationPartition"> {
  return {
    DestinationName: localName(service),
    DestinationNamespace: spelledNamespace(service),
    DestinationPartition: "default",
  };
}
