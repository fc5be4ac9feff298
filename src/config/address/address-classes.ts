/**
 * Classes of IP addresses, each defined by its prefixes.
 *
 * Source of the flags: go-sockaddr's ifaddrs.go. RFC 6890 and RFC 4291 define the prefixes.
 */
import { must } from "../../lib/assert.ts";
import { once } from "../../lib/once.ts";
import { isInRfc, notForwardableRfc } from "./rfc-networks.ts";
import { parseSocketAddress, type SocketAddress } from "./socket-address.ts";

type AddressClass = (socket: SocketAddress) => boolean;

/** Reports whether the address's whole network is reserved for a special purpose. */
export function isPrivate(socket: SocketAddress): boolean {
  return isInRfc(6890, socket);
}

export function isForwardable(socket: SocketAddress): boolean {
  return !isInRfc(notForwardableRfc, socket);
}

/** Tests only the address, whatever the size of its network. */
function prefixes(...cidrs: readonly string[]): AddressClass {
  const networks = once(() => cidrs.map((cidr) => must(parseSocketAddress(cidr), "prefixes are valid")));
  return ({ width, address }) =>
    networks().some((network) => network.width === width && network.address === (address & network.mask));
}

/** An IPv6 multicast address has four bits of flags before its scope. */
function multicastScope(scope: number): readonly string[] {
  return Array.from("0123456789abcdef", (flags) => `ff${flags}${scope}::/16`);
}

const unspecified = ["0.0.0.0/32", "::/128"];
const loopback = ["127.0.0.0/8", "::1/128"];
const multicast = ["224.0.0.0/4", "ff00::/8"];
const linkLocal = ["169.254.0.0/16", "fe80::/10"];
const isNotGlobal = prefixes("255.255.255.255/32", ...unspecified, ...loopback, ...multicast, ...linkLocal);

export const addressClasses: ReadonlyMap<string, AddressClass> = new Map([
  ["unspecified", prefixes(...unspecified)],
  ["loopback", prefixes(...loopback)],
  ["multicast", prefixes(...multicast)],
  ["interface-local multicast", prefixes(...multicastScope(1))],
  ["link-local multicast", prefixes("224.0.0.0/24", ...multicastScope(2))],
  ["link-local unicast", prefixes(...linkLocal)],
  ["global unicast", (socket) => !isNotGlobal(socket)],
  ["forwardable", isForwardable],
]);
