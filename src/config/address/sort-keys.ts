/**
 * Evaluates `sort`. Each key ranks an address, and lower ranks come first.
 *
 * Source of the rules and messages: go-sockaddr's ifaddrs.go and sockaddrs.go.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { isPrivate } from "./address-classes.ts";
import type { HostAddress } from "./host-addresses.ts";
import type { HostNetwork } from "./host-network.ts";
import { reject } from "./template-error.ts";

type Rank = bigint | number | string;

interface SortKey {
  rank(address: HostAddress, host: HostNetwork): Rank;
  /** Replaces the rank of a rival of the other family. */
  rivalRank?(own: Rank): Rank;
}

const tie = (own: Rank): Rank => own;

const sortKeys: ReadonlyMap<string, SortKey> = new Map<string, SortKey>([
  ["type", { rank: ({ socket }) => socket.width }],
  ["port", { rank: ({ socket }) => socket.port }],
  ["name", { rank: (address) => address.interface.name }],
  ["default", { rank: (address, host) => (address.interface.name === host.defaultInterface() ? 0 : 1) }],
  ["address", { rank: ({ socket }) => socket.address, rivalRank: tie }],
  // The larger the network, the smaller its mask.
  ["size", { rank: ({ socket }) => socket.mask, rivalRank: tie }],
  ["private", { rank: ({ socket }) => (isPrivate(socket) ? 0 : 1), rivalRank: () => 1 }],
]);

/**
 * Sorts by comma-separated keys, of which those with a "-" descend.
 *
 * Three keys do not order mixed families consistently, so the result depends on the algorithm. Inserting each address
 * from the end gives Consul's result for up to 12 addresses.
 */
export function sortAddresses(
  list: readonly HostAddress[],
  order: string,
  host: HostNetwork,
): readonly HostAddress[] {
  const clauses = order.split(",").map((text) => {
    const clause = text.trim().toLowerCase();
    const key = sortKeys.get(clause.replace(/^[+-]/u, "")) ?? reject(`unknown sort type: ${quoteGo(text)}`);
    return { key, ascends: !clause.startsWith("-") };
  });
  const overtakes = (address: HostAddress, rival: HostAddress): boolean => {
    const isMixed = address.socket.width !== rival.socket.width;
    for (const { key, ascends } of clauses) {
      const own = key.rank(address, host);
      const other = (isMixed ? key.rivalRank?.(own) : undefined) ?? key.rank(rival, host);
      if (own !== other) return own < other === ascends;
    }
    return false;
  };

  const sorted: HostAddress[] = [];
  for (const address of list) {
    sorted.splice(sorted.findLastIndex((rival) => !overtakes(address, rival)) + 1, 0, address);
  }
  return sorted;
}
