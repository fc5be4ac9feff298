/**
 * Names of exported services on the peering stream: `web` in the default namespace, and `default/team/web`, with the
 * partition, in another. Its instances carry that prefix too, so a peer without namespaces imports a service with an
 * unusual name instead of merging it with its `web`.
 */
import { type QualifiedName, localName, namespacePart, qualify } from "../../domain/qualified-name.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";

export function resourcePrefix(namespace: string): string {
  return namespace && `default/${namespace}/`;
}

export function resourceName(qualified: QualifiedName): string {
  return resourcePrefix(namespacePart(qualified)) + localName(qualified);
}

/** Returns the qualified name. */
export function parseResourceName(name: string): QualifiedName {
  const [, namespace = "", local = name] = /^default\/([a-z0-9-]+)\/(.+)$/su.exec(name) ?? [];
  return qualify(namespace, local);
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
