/**
 * Prepared query failover: tries other datacenters and peers in turn when no local instance is healthy.
 *
 * The `NearestN` datacenters come first, then the named ones, without repeats. Unknown datacenters are skipped and not
 * counted. Source: Consul's queryFailover.
 */
import { foldNamespace } from "../../domain/namespaces.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type {
  PreparedQuery,
  PreparedQueryExecuteRemoteRequest,
  PreparedQueryExecuteRequest,
  PreparedQueryExecuteResponse,
  QueryFailoverTarget,
} from "../../wire/structs/prepared-query.ts";

export interface FailoverDeps {
  readonly log: Log;
  readonly ownDatacenter: string;
  /** The other datacenters, the nearest first. */
  readonly others: readonly string[];
  /** Runs a query in the request's datacenter. Rejects with a `ProconsulError`. */
  execute(request: PreparedQueryExecuteRemoteRequest): Promise<PreparedQueryExecuteResponse>;
}

export interface FailoverRequest {
  readonly query: PreparedQuery;
  readonly request: PreparedQueryExecuteRequest;
  /** The empty local result. */
  readonly reply: PreparedQueryExecuteResponse;
}

/** Returns the failover targets in order. */
export function failoverTargets(
  { Service: { Failover: failover } }: PreparedQuery,
  others: readonly string[],
): readonly QueryFailoverTarget[] {
  const nearest = others.slice(0, Math.max(0, failover.NearestN));
  const named =
    (failover.Datacenters ?? []).length > 0
      ? (failover.Datacenters ?? []).map((Datacenter) => ({
          Datacenter,
          Peer: "",
          Namespace: "",
          Partition: "",
        }))
      : (failover.Targets ?? []);
  return [
    ...nearest.map((Datacenter) => ({ Datacenter, Peer: "", Namespace: "", Partition: "" })),
    ...named.filter(({ Datacenter, Peer, Namespace }) => {
      if (Datacenter !== "" && !others.includes(Datacenter)) return false;
      return Peer !== "" || Namespace !== "" || (Datacenter !== "" && !nearest.includes(Datacenter));
    }),
  ];
}

/** Returns the first non-empty response, or else the last. `Failovers` counts the targets tried. */
export async function failOver(
  deps: FailoverDeps,
  { query, request, reply }: FailoverRequest,
): Promise<PreparedQueryExecuteResponse> {
  let found: PreparedQueryExecuteResponse = { ...reply, Nodes: null };
  let count = 0;
  for (const target of failoverTargets(query, deps.others)) {
    count += 1;
    const { QueryIDOrName: _, Source: _source, Agent: _agent, ...options } = request;
    const Namespace = target.Namespace || (target.Peer === "" ? query.Service.Namespace : "");
    const remote: PreparedQueryExecuteRemoteRequest = {
      ...options,
      Datacenter: (target.Peer === "" && target.Datacenter) || deps.ownDatacenter,
      Query: { ...query, Service: { ...query.Service, Peer: target.Peer, Namespace } },
    };
    try {
      found = await deps.execute(remote);
      if (foldNamespace(found.Namespace) !== foldNamespace(Namespace))
        throw new RpcError("its servers do not know namespaces, and answered for the default one");
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      deps.log.warn("Failed querying for service in datacenter", {
        service: query.Service.Service,
        peerName: target.Peer,
        datacenter: remote.Datacenter,
        error: error.message,
      });
      found = { ...found, Nodes: null };
    }
    if ((found.Nodes ?? []).length > 0) break;
  }
  return { ...found, Failovers: count };
}
