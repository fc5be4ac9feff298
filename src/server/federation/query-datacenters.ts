/**
 * Routes prepared queries to other datacenters.
 *
 * Datacenters are sorted by the median distance of their servers, then by name. Unknown distances sort last. Source:
 * Consul's router.
 */
import { distanceSeconds } from "../../domain/round-trip.ts";
import type { RemoteDatacenters } from "../../rpc/failover/remote-datacenters.ts";
import { preparedQueryExecuteRemote } from "../../wire/rpc/prepared-query-methods.ts";
import type { QueryDatacenters } from "../context.ts";
import type { WanPool } from "./datacenter-maps.ts";
import { serverMembers } from "../known-servers.ts";

export interface QueryDatacentersDeps {
  readonly wan: WanPool;
  readonly ownDatacenter: string;
  /** This server's name in the WAN pool. */
  readonly ownMember: string;
  readonly datacenters: Pick<RemoteDatacenters, "rpc" | "timeoutMs">;
}

export function queryDatacenters(deps: QueryDatacentersDeps): QueryDatacenters {
  const { ownDatacenter, datacenters } = deps;
  return {
    byDistance: () =>
      [...distances(deps)]
        .filter(([name]) => name !== ownDatacenter)
        .sort(([a, near], [b, far]) => {
          if (near !== far) return near - far;
          return a < b ? -1 : 1;
        })
        .map(([name]) => name),
    timeoutMs: (datacenter) => datacenters.timeoutMs(datacenter),
    execute: (request, signal) =>
      datacenters.rpc(request.Datacenter).call(preparedQueryExecuteRemote, request, signal),
  };
}

/** Returns the median distance in seconds by datacenter. */
function distances({ wan, ownMember }: QueryDatacentersDeps): ReadonlyMap<string, number> {
  const localCoordinate = wan.coordinateOf(ownMember);
  const measured = new Map<string, number[]>();
  for (const { member, info } of serverMembers(wan.pool)) {
    if (member.status === "left") continue;
    const other = wan.coordinateOf(member.name);
    const isKnown =
      localCoordinate !== undefined && localCoordinate !== null && other !== undefined && other !== null;
    const distance = isKnown ? distanceSeconds(localCoordinate, other) : Number.POSITIVE_INFINITY;
    measured.set(info.datacenter, [...(measured.get(info.datacenter) ?? []), distance]);
  }
  return new Map([...measured].map(([name, all]) => [name, median(all)]));
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => (a === b ? 0 : a - b))[Math.floor(values.length / 2)] ?? 0;
}
