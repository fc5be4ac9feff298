/**
 * Names of exported services on the peering stream: `web` in the default namespace, and `default/team/web`, with the
 * partition, in another. Its instances carry that prefix too, so a peer without namespaces imports a service with an
 * unusual name instead of merging it with its `web`.
 */
import { type QualifiedName, localName, namespacePart } from "../../domain/qualified-name.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";

export function resourcePrefix(namespace: string): string {
  return namespace && `default/${namespace}/`;
}

export function resourceName(qualified: QualifiedName): string {
  return resourcePrefix(namespacePart(qualified)) + localName(qualified);
}

/** Changes the service names and IDs of an instance and of its checks. */
export function renameInstance(
  { Node, Service, Checks }: CheckServiceNode,
  rename: (name: string) => string,
): CheckServiceNode {
  const renamed = (name: string): string => name && rename(name);
  return {
    Node,
    Service: Service && {
      ...Service,
      ID: renamed(Service.ID),
      Service: renamed(Service.Service),
      Proxy: {
        ...Service.Proxy,
        DestinationServiceName: renamed(Service.Proxy.DestinationServiceName),
        DestinationServiceID: renamed(Service.Proxy.DestinationServiceID),
      },
    },
    Checks:
      Checks &&
      Checks.map((check) => ({
        ...check,
        CheckID: renamed(check.CheckID),
        ServiceID: renamed(check.ServiceID),
        ServiceName: renamed(check.ServiceName),
      })),
  };
}
