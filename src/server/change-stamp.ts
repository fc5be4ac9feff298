/** Stamps the leader's commands with the cluster time and the author, for histories and the delays of queues. */
import { peerLevel } from "./mixed-cluster.ts";
import { serverTokenKey } from "./acl/local-access.ts";
import { featureLevels } from "../wire/gossip/agent-tags.ts";
import type { ChangeStamp } from "../wire/kv/structs.ts";
import type { Caller, ServerContext } from "./context.ts";
import { kvHistoryLog } from "../state/kv/tables.ts";
import type { Scope } from "../state/store/scope.ts";

/** A peer that gossip does not know yet is assumed to keep the history, so that a restart loses nothing. */
export function allServersKeepHistory(server: ServerContext): boolean {
  return peerLevel(server).supports(featureLevels.addedFields);
}

/** Reports whether the history must be discarded, and logs that it will be. */
export function announceDiscard(server: ServerContext, scope: Scope): boolean {
  const { timeMs, bytes } = kvHistoryLog.read(scope);
  const older = peerLevel(server).findBelow(featureLevels.addedFields);
  if (older === undefined || timeMs === 0) return false;
  server.log.warn("discarding the key history, because a Raft peer does not keep it", {
    server: older,
    bytes,
  });
  return true;
}

/** Without an authorizer, the leader itself is the author. Older servers ignore the stamp of a catalog command. */
export function changeStamp(
  server: Pick<ServerContext, "clock" | "expiryClock">,
  { caller }: { readonly caller?: { readonly authorizer: Caller["authorizer"] | undefined } } = {},
): ChangeStamp {
  const accessor = caller?.authorizer?.accessor ?? "";
  return {
    Time: server.expiryClock.nowMs(server.clock),
    AccessorID: accessor === serverTokenKey ? "" : accessor,
    Cause: "",
  };
}
