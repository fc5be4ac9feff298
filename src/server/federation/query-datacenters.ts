/**
 * Routes prepared queries to other datacenters, through any alive server of each.
 *
 * Datacenters are sorted by the median distance of their servers, then by name. Unknown distances sort last. Source:
 * Consul's router.
 */
import { distanceSeconds } from "../../domain/round-trip.ts";
import { noPathToDatacenter } from "../../wire/rpc/error-text.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { ServerInfo } from "../../wire/gossip/agent-tags.ts";
import type {
  PreparedQueryExecuteRemoteRequest,
  PreparedQueryExecuteResponse,
} from "../../wire/structs/prepared-query.ts";
import type { QueryDatacenters } from "../context.ts";
import type { WanPool } from "./datacenter-maps.ts";
import { serverMembers } from "../known-servers.ts";

/** Calls PreparedQuery.ExecuteRemote of a server. Rejects with a `ProconsulError`. */
export type RemoteQuery = (
  server: ServerInfo,
  request: PreparedQueryExecuteRemoteRequest,
) => Promise<PreparedQueryExecuteResponse>;

export interface QueryDatacentersDeps {
  readonly wan: WanPool;
  readonly ownDatacenter: string;
  /** This server's name in the WAN pool. */
  readonly ownMember: string;
  readonly call: RemoteQuery;
  /** Uniform integer below `limit`. */
  readonly random: (limit: number) => number;
}

export function queryDatacenters(deps: QueryDatacentersDeps): QueryDatacenters {
  const { wan, ownDatacenter, call, random } = deps;
  return {
    byDistance: () =>
      [...distances(deps)]
        .filter(([name]) => name !== ownDatacenter)
        .sort(([a, near], [b, far]) => (near === far ? (a < b ? -1 : 1) : near - far))
        .map(([name]) => name),
    execute: async (request) => {
      const alive = serverMembers(wan.pool).filter(
        ({ member, info }) => member.status === "alive" && info.datacenter === request.Datacenter,
      );
      const chosen = alive[random(Math.max(1, alive.length))];
      if (chosen === undefined) throw new RpcError(noPathToDatacenter);
      return call(chosen.info, request);
    },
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
