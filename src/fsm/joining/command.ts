/** Log command 50: creates, uses and deletes invitations. */
import { aclTokens } from "../../state/acl/tables.ts";
import { recordJoin } from "../../state/activity/record.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import {
  deleteInvitation,
  findRepeatedUse,
  invitations,
  invitationUses,
  newUseProblem,
  unknownInvitationText,
} from "../../state/joining/invitations.ts";
import { upsertEncoded } from "../../state/store/encoded-rows.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { features } from "../../wire/gossip/features.ts";
import {
  InvitationCommand,
  invitationLimits,
  type InvitationUse,
  type StoredInvitation,
} from "../../wire/joining/invitations.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import { commandType, notUnderstood, type Command } from "../command.ts";
import { recordToken } from "../../state/activity/acl-record.ts";

export const invitationCommand: Command<InvitationCommand, Refusal | undefined | typeof notUnderstood> = {
  type: commandType.invitation,
  codec: InvitationCommand,
  // The other operations need a stored invitation, which keeps older servers out. One that waits must not block them.
  feature: ({ Op, Replaces }) =>
    Op === "create" ? features.invitations : Replaces === "" ? undefined : features.nameReuse,
  isLong: (_scope, { Op }) => Op === "delete",
  apply: (store, index, command) => {
    const { Op, Invitation, Use } = command;
    recordLogUse(store, index, "invitation");
    if (command.Replaces !== "") recordLogUse(store, index, "name-reuse");
    if (Op === "create" && Invitation !== null) return create(store, index, Invitation);
    if (Op === "use" && Use !== null) return spend(store, index, { ...command, Use });
    return Op === "delete" ? deleteInvitation(store, index, command.ID) : notUnderstood;
  },
};

function create(scope: Scope, index: number, invitation: StoredInvitation): Refusal | undefined {
  if (invitations.scan(scope).size >= invitationLimits.count) {
    return new Refusal(`${invitationLimits.count} invitations exist; revoke some, or share one with -uses`);
  }
  if (invitations.has(scope, invitation.ID)) return new Refusal("the random ID is in use; try again");
  invitations.put(scope, index, invitation);
  return undefined;
}

function spend(
  scope: Scope,
  index: number,
  { Use, Tokens, Stamp, Replaces }: InvitationCommand & { readonly Use: InvitationUse },
): Refusal | undefined {
  const invitation = invitations.get(scope, Use.InvitationID);
  if (invitation === undefined) return new Refusal(unknownInvitationText);
  const repeated = findRepeatedUse(scope, Use);
  if (repeated !== undefined && (Replaces === "" || repeated.AgentAccessorID !== Replaces)) return undefined;
  const problem = newUseProblem(scope, invitation, { ...Use, Replaces });
  if (problem !== undefined) return new Refusal(problem);

  invitations.put(scope, index, { ...invitation, Used: invitation.Used + 1 });
  invitationUses.put(scope, index, Use);
  for (const token of Tokens ?? []) {
    const row = new Encoded(AclToken, encodeMsgpack(AclToken, token));
    const change = upsertEncoded(scope, aclTokens.table, { row, index });
    if (Stamp.Cause === "invitation") scope.withStamp({ stamp: Stamp }, () => recordToken(scope, change));
  }

  recordJoin(scope, Use.Node, {
    Index: index,
    Stamp: { ...Stamp, Inherits: undefined },
    note: `${invitation.Role}, invitation ${invitation.ID}`,
  });
  return undefined;
}
