/** The tables of invitations and their uses. See docs/internals/cluster-id.md. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { features } from "../../wire/gossip/features.ts";
import { InvitationUse, StoredInvitation, invitationRecords } from "../../wire/joining/invitations.ts";
import { getNode } from "../catalog/tables.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";

/**
 * A use reserves its name for at most this long, so that the agent can start. Afterwards the catalog and gossip decide.
 */
const reservationMs = 3_600_000;

const added = {
  level: features.invitations.level,
  kind: "invitations",
  remedy: 'Revoke the invitations. "proconsul cluster invite -list" lists them.',
};

export const invitations = new Table<StoredInvitation>({
  name: "invitations",
  level: "cluster",
  hasNoLastIndex: true,
  key: ({ ID }) => ID,
  added: { ...added, recordName: "Invitation", clause: "an invitation exists" },
  record: { type: invitationRecords.invitation, codec: StoredInvitation },
});

export const invitationUses = new Table<InvitationUse, "byInvitation">({
  name: "invitation-uses",
  level: "cluster",
  hasNoLastIndex: true,
  key: ({ Node }) => foldName(Node),
  groups: { byInvitation: ({ InvitationID }) => InvitationID },
  added: { ...added, recordName: "InvitationUse", clause: "an invitation has recorded a use" },
  record: { type: invitationRecords.use, codec: InvitationUse },
});

export type JoinAttempt = Pick<InvitationUse, "InvitationID" | "Node" | "KeyHash" | "Time">;

export const unknownInvitationText = "the invitation is unknown, revoked or expired";

export function takenNameText(node: string, { Role, Ephemeral }: StoredInvitation): string {
  return `the node name "${node}" is taken; choose another with -node=NAME. Only if that machine is gone, replace it and revoke its tokens with "cluster invite ${Role === "server" ? "-server " : ""}${Ephemeral ? "-ephemeral " : ""}-node=${shellWord(node)}"`;
}

/** Returns the stored use that an attempt repeats. */
export function findRepeatedUse(
  scope: Scope,
  { InvitationID, Node, KeyHash }: JoinAttempt,
): InvitationUse | undefined {
  const use = invitationUses.get(scope, foldName(Node));
  return use?.InvitationID === InvitationID && use.KeyHash === KeyHash && use.Node === Node ? use : undefined;
}

export function isReserving({ Time }: InvitationUse, nowMs: number): boolean {
  return nowMs < Time + reservationMs;
}

/** Returns the reason to refuse a new use. */
export function newUseProblem(
  scope: Scope,
  invitation: StoredInvitation,
  { Node, Time, Replaces }: JoinAttempt & { readonly Replaces: string },
): string | undefined {
  if (invitation.Used >= invitation.Uses) return "the invitation is used up";
  // ACL rules distinguish case, so another spelling would get another identity.
  if (invitation.Node !== "") {
    return invitation.Node === Node ? undefined : `the invitation is for the node "${invitation.Node}"`;
  }
  const earlier = invitationUses.get(scope, foldName(Node));
  const isReserved =
    earlier !== undefined && isReserving(earlier, Time) && earlier.AgentAccessorID !== Replaces;
  return isReserved || getNode(scope, Node) !== undefined ? takenNameText(Node, invitation) : undefined;
}

export function* deleteInvitation(scope: Scope, index: number, id: string): SlicedWork<undefined> {
  invitations.delete(scope, index, id);
  for (const { Node } of invitationUses.list(scope, "byInvitation", id)) {
    invitationUses.delete(scope, index, foldName(Node));
    yield;
  }
  return undefined;
}
