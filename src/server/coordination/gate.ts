import type { Proposer } from "../../fsm/propose.ts";
import { appliedFeatures, replayLevels, type LoggedFeature } from "../../state/cluster/log-use.ts";
import type { Scope } from "../../state/store/scope.ts";
import { coordinationFeature } from "../../wire/rpc/coordination-methods.ts";
import type { ScopedContext } from "../context.ts";

/** Throws `RpcError` while a server could not apply the coordination commands. */
export function requireCoordination({ server, scope }: ScopedContext): void {
  requireReplay({ consensus: server.consensus, scope }, "coordination", coordinationFeature);
}

/** Throws `RpcError`, which names `subject`, while a server could not apply the commands of a feature. */
export function requireReplay(
  { consensus, scope }: { readonly consensus: Proposer; readonly scope: Scope },
  feature: LoggedFeature,
  subject: { readonly noun: string; readonly name: string },
): void {
  // Listing the members costs too much for each write. While the log has one, no older server becomes a peer.
  if (appliedFeatures.read(scope.unwatched("a write does not block")).has(feature)) return;
  consensus.admitField?.({ ...subject, since: "proconsul", level: replayLevels[feature] });
}
