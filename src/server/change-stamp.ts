/** Stamps the leader's commands with the time and author that the key history and the activity log record. */
import { serverTokenKey } from "./acl/local-access.ts";
import { featureLevels } from "../wire/gossip/agent-tags.ts";
import type { ChangeStamp } from "../wire/structs/kv.ts";
import type { Caller, ServerContext } from "./context.ts";
import { findOlderServer } from "./mixed-cluster.ts";
import { kvHistoryLog } from "../state/kv/tables.ts";
import type { Scope } from "../state/store/scope.ts";

type Cluster = Pick<ServerContext, "consensus" | "pool" | "settings">;

/** Listing the members costs too much for each write. */
const recheckMs = 1000;

/** Names a server below a feature level. Only Raft peers count: a stray gossip member must not discard a history. */
export function findOlderPeer({ consensus, pool, settings }: Cluster, level: number): string | undefined {
  const ids = new Set(consensus.status().servers.map(({ id }) => id));
  const members = () => pool.members().filter(({ tags }) => ids.has(tags["id"] ?? ""));
  return findOlderServer({ pool: { members }, settings }, level);
}

function olderPeer(cluster: ServerContext): string | undefined {
  const atMs = cluster.clock.monotonicMs();
  const last = cluster.olderPeerCheck;
  if (atMs - last.atMs < recheckMs) return last.older;
  last.older = findOlderPeer(cluster, featureLevels.addedFields);
  last.atMs = atMs;
  return last.older;
}

/** A peer that gossip does not know yet is assumed to keep the history, so that a restart loses nothing. */
export function allServersKeepHistory(server: ServerContext): boolean {
  return olderPeer(server) === undefined;
}

/** Reports whether the history must be discarded, and logs that it will be. */
export function announceDiscard(server: ServerContext, scope: Scope): boolean {
  const { timeMs, bytes } = kvHistoryLog.read(scope);
  const older = olderPeer(server);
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
