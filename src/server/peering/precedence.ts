/**
 * Orders two dialers with the same stream secret, such as a cluster and a copy from its snapshot.
 *
 * A refusal names the cluster of the open stream. The refused dialer repeats that name in later dials, so the order
 * survives an election on the accepting side.
 */
import * as codes from "../../domain/errors/codes.ts";
import { parseActiveCluster } from "../../domain/errors/match.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import type { DialerInfo } from "../../wire/peering/stream.ts";

/** Stands for all dialers that send no `DialerInfo`, as those of Consul. */
export const unknownDialer: DialerInfo = { ClusterID: "unknown", YieldsTo: null };
const yieldsToMax = 16;
/** Matches a cluster ID or a history ID. */
const idPattern = /^[\w/-]{1,128}$/u;

/** Takes a malformed ID for none, since refusals repeat it to other dialers. */
export function checkedDialer(given: DialerInfo): DialerInfo {
  return idPattern.test(given.ClusterID) ? given : { ...given, ClusterID: unknownDialer.ClusterID };
}

export function yieldsTo(holder: DialerInfo, dialer: DialerInfo): boolean {
  return holder.YieldsTo?.includes(dialer.ClusterID) === true;
}

/** Returns the error for a dial beside the live stream of `holder`. */
export function activeStreamError(holder: DialerInfo, dialer: DialerInfo): GrpcError {
  const { text } = codes.activePeeringStream;
  // A deposed leader is about to close its stream, and this status makes its successor retry within milliseconds.
  if (dialer.ClusterID !== unknownDialer.ClusterID && dialer.ClusterID === holder.ClusterID) {
    return new GrpcError("failedPrecondition", `${text}, from another server with this cluster ID`);
  }
  return new GrpcError("unknown", `${text}, from cluster ${holder.ClusterID}; one may be a restored copy`);
}

/** Returns the clusters that a dialer yields to after `error`. Keeps the earliest, among which is the original. */
export function withRefusal(clusters: readonly string[], error: unknown): readonly string[] {
  const holder = parseActiveCluster(error);
  if (holder === undefined || !idPattern.test(holder)) return clusters;
  return [...new Set([...clusters, holder])].slice(0, yieldsToMax);
}
