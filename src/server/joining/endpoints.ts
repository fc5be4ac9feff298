/** The `Invitation.*` endpoints. They work on a short disk, since a new server may be the remedy. */
import * as codes from "../../domain/errors/codes.ts";
import { invitationCommand } from "../../fsm/joining/command.ts";
import { propose } from "../../fsm/propose.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { invitations } from "../../state/joining/invitations.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { renderInvitation, type InvitationText } from "../../domain/joining/invitation-text.ts";
import {
  InvitationCommand,
  invitationCreate,
  invitationLimits,
  invitationList,
  invitationRevoke,
} from "../../wire/joining/invitations.ts";
import type { JoinRole } from "../../wire/joining/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { hasLocalTokens } from "../acl/common.ts";
import { changeStamp } from "../change-stamp.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "../context.ts";
import { serverMembers } from "../known-servers.ts";
import { nodeNameProblem, redeemEndpoint } from "./redeem.ts";
import { hashSecret, randomHex } from "./secrets.ts";
import { removeEndpoint } from "./remove.ts";

const hourMs = 3_600_000;

const invalid = (reason: string): RpcError => new RpcError(`${codes.invalidInvitation.text}: ${reason}`);

const create = endpoint({
  method: invitationCreate,
  handle: async (server, { Server, Node, Uses, TTL, Ephemeral }, caller) => {
    const ttlMs = TTL === 0 ? hourMs : Math.floor(TTL / millisecondNs);
    if (ttlMs < 1 || ttlMs > invitationLimits.ttlHours * hourMs) {
      throw invalid(`the TTL must be from 1ms to ${invitationLimits.ttlHours}h`);
    }
    if (Uses < 0 || Uses > invitationLimits.uses) {
      throw invalid(`the uses must be from 1 to ${invitationLimits.uses}`);
    }
    if (Node !== "" && Uses > 1) throw invalid("an invitation for a node name has one use");
    if (Server && Ephemeral) throw invalid("only clients can be ephemeral");
    const problem = Node === "" ? undefined : nodeNameProblem(Node);
    if (problem !== undefined) throw invalid(problem);

    const role: JoinRole = Server ? "server" : "client";
    const text = newInvitationText(server, role);
    const { AccessorID } = changeStamp(server, { caller });
    const ExpiresAt = Math.round(server.clock.wallMs()) + ttlMs;
    const terms = {
      ID: text.id,
      Role: role,
      Node,
      Uses: Uses || 1,
      Used: 0,
      ExpiresAt,
      AccessorID,
      Ephemeral,
    };

    const Invitation = { ...terms, Datacenter: text.datacenter, SecretHash: hashSecret(text.secret) };
    const outcome = await propose(
      server.consensus,
      invitationCommand,
      InvitationCommand.make({ Op: "create", Invitation }),
    );
    if (outcome instanceof Refusal) throw invalid(outcome.text);

    const live = serverMembers(server.pool).filter(({ member }) => member.status === "alive");
    return {
      ...terms,
      Invitation: renderInvitation(text),
      Addresses: live.map(({ address }) => address).sort(),
    };
  },
});

/** Throws `RpcError`, with the remedy, if a join could not work. */
function newInvitationText(server: ServerContext, role: JoinRole): InvitationText {
  const { access, joining, settings } = server;
  if (access === undefined) throw invalid("ACLs are disabled; set acl.enabled on all servers");
  if (!hasLocalTokens(server)) {
    throw invalid("this datacenter cannot create tokens; set acl.enable_token_replication");
  }
  const caHash = joining?.caHash();
  if (joining === undefined || caHash === undefined) {
    throw invalid(
      `the leader ${settings.nodeName} has no CA key; set up TLS with tls.internal_rpc.ca_key_file on all servers`,
    );
  }
  if (role === "client" && !joining.signsClients) {
    throw invalid(
      "a client would get no certificate; set auto_encrypt.allow_tls and connect.enabled on all servers",
    );
  }
  const id = randomHex(server).slice(0, 12);
  const secret = randomHex(server);
  return { role, datacenter: settings.datacenter, domain: joining.domain, caHash, id, secret };
}

const list = endpoint({
  method: invitationList,
  handle: async ({ consensus, clock }, _request, { scope }) => {
    await consensus.verifyLeader();
    const valid = invitations.all(scope).filter(({ ExpiresAt }) => ExpiresAt > clock.wallMs());
    const shown = valid.map(({ SecretHash: _hash, Datacenter: _datacenter, ...terms }) => terms);
    return { Invitations: shown.sort((a, b) => a.ExpiresAt - b.ExpiresAt) };
  },
});

const revoke = endpoint({
  method: invitationRevoke,
  handle: async ({ consensus }, { ID }, { scope }) => {
    if (!invitations.has(scope, ID)) throw new RpcError(codes.noInvitation.text);
    await propose(consensus, invitationCommand, InvitationCommand.make({ Op: "delete", ID }));
    return true;
  },
});

export const invitationEndpoints: readonly AnyEndpoint[] = [
  create,
  list,
  revoke,
  redeemEndpoint,
  removeEndpoint,
];
