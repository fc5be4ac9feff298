/** Stamps the leader's commands with the cluster time and the author, for histories and the delays of queues. */
import { serverTokenKey } from "./acl/local-access.ts";
import type { ChangeStamp } from "../wire/kv/structs.ts";
import type { Caller, ServerContext } from "./context.ts";
import { kvHistoryLog } from "../state/kv/tables.ts";
import type { Scope } from "../state/store/scope.ts";
import { features } from "../wire/gossip/features.ts";
import { loginAccessor } from "../wire/acl/login-subjects.ts";
import type { maintenanceCause, RemovalCause } from "../domain/removal-causes.ts";

/** Reports whether the history must be discarded, and logs that it will be. */
export function announceDiscard(server: ServerContext, scope: Scope): boolean {
  const { timeMs, bytes } = kvHistoryLog.read(scope);
  const older = server.consensus.gate.findOlder(features.keyHistory);
  if (older === undefined || timeMs === 0) return false;
  server.log.warn("discarding the key history, because a Raft peer does not keep it", {
    server: older,
    bytes,
  });
  return true;
}

export interface Origin {
  readonly caller?: { readonly authorizer: Caller["authorizer"] | undefined } | undefined;
  readonly cause?: RemovalCause | typeof maintenanceCause | "login" | "invitation" | "replicated" | undefined;
  /** The provider's name for the caller of a login. */
  readonly subject?: string | undefined;
}

/** Without an authorizer, the leader itself is the author. Older servers ignore the stamp of a catalog command. */
export function changeStamp(
  server: Pick<ServerContext, "clock" | "expiryClock">,
  { caller, cause, subject }: Origin = {},
): ChangeStamp {
  const accessor = subject ? loginAccessor(subject) : (caller?.authorizer?.accessor ?? "");
  return {
    Time: server.expiryClock.nowMs(server.clock),
    AccessorID: accessor === serverTokenKey ? "" : accessor,
    Cause: cause ?? "",
  };
}

/** Returns the stamp of an ACL write; `undefined` while a peer would leave the write out of its timeline. */
export function aclStamp(
  server: Pick<ServerContext, "clock" | "consensus" | "expiryClock">,
  origin: Origin = {},
): ChangeStamp | undefined {
  if (!server.consensus.gate.has(features.fullActivity)) return undefined;
  return { ...changeStamp(server, origin), Inherits: true };
}
