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
