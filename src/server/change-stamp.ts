/** Stamps the leader's commands with the time and author that the key history and the activity log record. */
import { peerLevel } from "./mixed-cluster.ts";
import { serverTokenKey } from "./acl/local-access.ts";
import { featureLevels } from "../wire/gossip/agent-tags.ts";
import type { ChangeStamp } from "../wire/structs/kv.ts";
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

/** Returns `null` while a server keeps no history. Without an authorizer, the leader itself is the author. */
export function changeStamp(
  server: ServerContext,
  caller: Pick<Caller, "scope"> & Partial<Pick<Caller, "authorizer">>,
  Cause = "",
): ChangeStamp | null {
  if (!allServersKeepHistory(server)) {
    announceDiscard(server, caller.scope);
    return null;
  }
  return stampOf(server, caller.authorizer, Cause);
}

/** Stamps a catalog or config entry command, whatever the other servers run: older ones ignore the stamp. */
export function stampOf(
  { clock }: Pick<ServerContext, "clock">,
  authorizer?: Caller["authorizer"],
  Cause = "",
): ChangeStamp {
  const accessor = authorizer?.accessor ?? "";
  return { Time: clock.wallMs(), AccessorID: accessor === serverTokenKey ? "" : accessor, Cause };
}
