import { type QualifiedName, localName, namespacePart } from "./qualified-name.ts";

/**
 * Tagged address key of a service's virtual IP. A terminating gateway has one per linked service, suffixed with `:` and
 * the service's name.
 */
export const virtualIpTag = "consul-virtual";

type Tagged<T> = Readonly<Record<string, T>> | null;

/** Removes the virtual IP, which only this cluster's proxies can use. Returns `null` if no addresses remain. */
export function withoutVirtualIps<T>(addresses: Tagged<T>): Tagged<T> {
  const others = Object.entries(addresses ?? {}).filter(([tag]) => tag !== virtualIpTag);
  return others.length === 0 ? null : Object.fromEntries(others);
}

/** Returns the tag under which a terminating gateway has the virtual IP of a service, given by its qualified name. */
export function linkedVirtualIpTag(service: QualifiedName): string {
  return `${virtualIpTag}:${namespacePart(service) === "" ? localName(service) : service}`;
}
