/** Ends the reservation of a name once its node has registered, or its machine was removed. */
import { pause } from "../../lib/async/pause.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import { getNode } from "../../state/catalog/tables.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { invitationUses, isReserving, type JoinAttempt } from "../../state/joining/invitations.ts";
import type { Scope } from "../../state/store/scope.ts";
import { features } from "../../wire/gossip/features.ts";
import type { InvitationUse } from "../../wire/joining/invitations.ts";
import type { RootContext, ScopedContext } from "../context.ts";
import { markerPrefix, syncMarkers } from "./markers.ts";

const prefix = `${markerPrefix}registered/`;
/** A round reads every use, and each join triggers one. A pause in proportion bounds their share of the CPU. */
const pacing = { uses: 100, pauseMs: 20 };

function isMarked(scope: Scope, { Node, AgentAccessorID }: InvitationUse): boolean {
  return getSystemMetadata(scope, prefix + Node) === AgentAccessorID;
}

/** Ignores a catalog entry from before the invitation's use, which belongs to the replaced machine. */
function isRegistered(scope: Scope, { Node, AgentAccessorID }: InvitationUse): boolean {
  const node = getNode(scope, Node);
  return (
    node !== undefined &&
    node.ModifyIndex > (aclTokens.table.get(scope, AgentAccessorID)?.get("CreateIndex") ?? 0)
  );
}

/** Records the registrations, since the catalog forgets a node that leaves. */
export async function markRegistrations(
  context: RootContext,
  scope: Scope,
  signal?: AbortSignal,
): Promise<void> {
  const nowMs = context.clock.wallMs();
  const all = invitationUses.all(scope);
  const uses = all.filter(
    (use) => isReserving(use, nowMs) && (isMarked(context.store, use) || isRegistered(scope, use)),
  );
  await syncMarkers(context, prefix, new Map(uses.map((use) => [prefix + use.Node, use.AgentAccessorID])));
  if (all.length >= pacing.uses) {
    await pause(context.clock, Math.floor(all.length / pacing.uses) * pacing.pauseMs, signal);
  }
}

/** Returns the `AgentAccessorID` of a use whose reservation the attempt may override, or "". */
export function endedReservation({ server, scope }: ScopedContext, { Node, Time }: JoinAttempt): string {
  const use = invitationUses.get(scope, Node);
  if (use === undefined || !isReserving(use, Time) || !server.consensus.gate.has(features.nameReuse)) {
    return "";
  }
  return isMarked(scope, use) || !aclTokens.table.has(scope, use.AgentAccessorID) ? use.AgentAccessorID : "";
}
