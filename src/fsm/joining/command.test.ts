import { expect, test } from "bun:test";
import { invitations, invitationUses } from "../../state/joining/invitations.ts";
import { StateStore } from "../../state/store/store.ts";
import {
  InvitationCommand,
  invitationLimits,
  InvitationUse,
  StoredInvitation,
} from "../../wire/joining/invitations.ts";
import { InstantConsensus } from "../../server/testing/kit.ts";
import { propose } from "../propose.ts";
import { stateMachine } from "../state-machine.ts";
import { invitationCommand } from "./command.ts";
import { tokenChanges } from "../../state/activity/acl-log.ts";
import { AclToken } from "../../wire/structs/acl.ts";

function open() {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const apply = async (command: Partial<InvitationCommand>): Promise<string> =>
    JSON.stringify(
      (await propose(consensus, invitationCommand, InvitationCommand.make(command))) ?? "applied",
    );
  return {
    store,
    apply,
    create: (ID: string, Node = "") =>
      apply({ Op: "create", Invitation: StoredInvitation.make({ ID, Node, Uses: 1 }) }),
    use: (Node: string, AgentAccessorID = "first") =>
      apply({ Op: "use", Use: InvitationUse.make({ InvitationID: "a", Node, AgentAccessorID }) }),
  };
}

test("invitations are unique and limited in number", async () => {
  const { create } = open();
  await create("0");
  expect(await create("0")).toContain("in use");
  for (let id = 1; id < invitationLimits.count; id++) await create(`${id}`);
  expect(await create("last")).toContain("invitations exist");
});

test("a use is checked again when it applies, and a repeat changes nothing", async () => {
  const { store, create, use } = open();
  expect(await use("web")).toContain("unknown");
  await create("a", "web");
  expect(await use("db")).toContain("is for the node");
  for (const accessor of ["first", "second"]) expect(await use("web", accessor)).toContain("applied");
  expect(await use("db")).toContain("used up");
  expect(invitations.all(store)).toMatchObject([{ Used: 1 }]);
  expect(invitationUses.all(store)).toMatchObject([{ AgentAccessorID: "first" }]);
});

test.each([
  ["invitation", [{ Operation: "create", ID: "agent", Stamp: { AccessorID: "inviter" } }]],
  ["", []],
])("a use with the cause '%s' lists its tokens only if the leader asks for it", async (Cause, entries) => {
  const { store, create, apply } = open();
  await create("a");
  await apply({
    Op: "use",
    Use: InvitationUse.make({ InvitationID: "a", Node: "web" }),
    Tokens: [AclToken.make({ AccessorID: "agent", SecretID: "secret" })],
    Stamp: { Time: 1, AccessorID: "inviter", Cause },
  });
  expect(tokenChanges.read(store).toArray()).toMatchObject(entries);
});
