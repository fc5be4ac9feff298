/** Filter chains of the transparent proxy's outbound listener, matched by original destination. */
import { rangeOf } from "../listener.ts";
import type { Warn } from "../settings.ts";
import type { Message } from "../proto.ts";

/** Original destination to match: IP addresses or SNI names, and optionally a port. */
export interface DestinationMatch {
  readonly addresses: readonly string[];
  readonly port?: number;
}

export interface DestinationFilterChain {
  readonly match: DestinationMatch;
  readonly filter: Message;
}

/** Sorts chains deterministically. Envoy ignores their order, but a reordering would drain connections. */
export function chainsInOrder(chains: readonly DestinationFilterChain[], warn: Warn): readonly Message[] {
  const taken = new Set<string>();
  const free = chains.flatMap(({ match, filter }) => {
    // Envoy rejects the whole listener if two chains have the same match.
    const addresses = [...new Set(match.addresses)].toSorted().filter((address) => {
      const key = keyOf(address, match.port);
      if (taken.has(key)) warn(`connections to ${key} go to the first service that has this address`);
      return !taken.has(key) && taken.add(key);
    });
    const isAnywhere = match.addresses.length === 0 && match.port !== undefined;
    if (addresses.length === 0 && !isAnywhere) return [];
    const chain = { filterChainMatch: matchOf({ ...match, addresses }), filters: [filter] };
    return [{ key: keyOf(addresses[0] ?? "", match.port), chain }];
  });
  return free.toSorted((a, b) => (a.key < b.key ? -1 : 1)).map(({ chain }) => chain);
}

const keyOf = (address: string, port: number | undefined): string =>
  `${address}${port === undefined ? "" : `:${port}`}`;

function matchOf({ addresses, port }: DestinationMatch): Message {
  const serverNames = addresses.filter((address) => rangeOf(address) === undefined);
  const prefixRanges = addresses.map(rangeOf).filter((range) => range !== undefined);
  return {
    ...(port === undefined ? {} : { destinationPort: port }),
    ...(prefixRanges.length === 0 ? {} : { prefixRanges }),
    ...(serverNames.length === 0 ? {} : { serverNames }),
  };
}
