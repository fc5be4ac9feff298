import { isUnknownMethod } from "../../domain/errors/match.ts";
import type { RpcServer } from "../service.ts";

/**
 * Returns the servers that may have a method that `asked` lacks, and none for any other error. An older server stays in
 * the gossip pool while the cluster keeps it out of Raft, so its refusal does not speak for the cluster.
 */
export function findNewerServers(
  error: unknown,
  asked: RpcServer,
  servers: readonly RpcServer[],
): readonly RpcServer[] {
  if (!isUnknownMethod(error)) return [];
  return servers.filter(({ featureLevel = 0 }) => featureLevel > (asked.featureLevel ?? 0));
}
