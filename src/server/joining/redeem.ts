/** `Invitation.Redeem`: exchanges a use of an invitation for a node's tokens. */
import { tokenHash } from "../../acl/hashes.ts";
import * as codes from "../../domain/errors/codes.ts";
import { invitationCommand } from "../../fsm/joining/command.ts";
import { propose } from "../../fsm/propose.ts";
import { assert } from "../../lib/assert.ts";
import { isSameSecret } from "../../lib/bytes/same-secret.ts";
import { messageOf } from "../../lib/errors.ts";
import type { AuditTrail } from "../../ports/audit.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import { getNodeById } from "../../state/catalog/tables.ts";
import {
  findRepeatedUse,
  invitations,
  newUseProblem,
  takenNameText,
  unknownInvitationText,
  type JoinAttempt,
} from "../../state/joining/invitations.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { features } from "../../wire/gossip/features.ts";
import {
  InvitationCommand,
  invitationRedeem,
  type NodeTokens,
  type StoredInvitation,
} from "../../wire/joining/invitations.ts";
import { clusterJoin } from "../../wire/joining/methods.ts";
import type { JoinRequest } from "../../wire/joining/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import { AclTemplatedPolicy, AclToken } from "../../wire/structs/acl.ts";
import { freshId, isPrimary, isUuid } from "../acl/common.ts";
import { normalizeTemplatedPolicies } from "../acl/templated-policies.ts";
import { isInUse } from "../acl/token-writer.ts";
import { aclStamp, changeStamp } from "../change-stamp.ts";
import { endpoint, type AnyEndpoint, type ScopedContext, type ServerContext } from "../context.ts";
import { hashSecret } from "./secrets.ts";
import { endedReservation } from "./reservations.ts";
import { revokeTokens, tokensOfMachine } from "./tokens.ts";
import { machineLabels, parseMachineLabels, type TokenPurpose } from "../../domain/joining/machine-tokens.ts";

export const redeemEndpoint: AnyEndpoint = endpoint({
  method: invitationRedeem,
  ignoresToken: () => true,
  validate: (_server, request) => validateJoin(request),
  handle: async (server, request, { scope, job }) => {
    // Not audited, or anyone who reaches the RPC port could rotate the audit log's history away.
    if (!invitations.has(scope, request.ID)) throw joinRefusal(unknownInvitationText);
    const trail = beginAudit(server, request, job.address);
    try {
      await trail?.admitted;
      const tokens = await redeem({ server, scope }, request);
      trail?.end("200", undefined);
      return tokens;
    } catch (error) {
      trail?.end(error instanceof JoinRefusal ? "403" : "500", messageOf(error));
      throw error;
    }
  },
});

/** Bounds every field, so that malformed ones are never forwarded, hashed or audited. Throws `RpcError`. */
export function validateJoin({ ID, Secret, Role, Node, NodeID, MachineKey }: JoinRequest): void {
  if (!/^[\da-f]{12}$/u.test(ID) || Secret.length > 64 || !["client", "server"].includes(Role)) {
    throw joinRefusal(unknownInvitationText);
  }
  if (MachineKey.length < 32 || MachineKey.length > 256) {
    throw joinRefusal("the machine's key must have 32 to 256 characters");
  }
  if (NodeID.length > 36) throw joinRefusal("the node ID must be a UUID");
  const problem = nodeNameProblem(Node);
  if (problem !== undefined) throw joinRefusal(problem);
}

class JoinRefusal extends RpcError {}

export function joinRefusal(reason: string): RpcError {
  return new JoinRefusal(`${codes.joinRefused.text}: ${reason}`);
}

/** The name becomes a node identity, and part of a token's name. */
export function nodeNameProblem(name: string): string | undefined {
  return /^[a-z\d](?:[a-z\d_-]{0,126}[a-z\d])?$/u.test(name)
    ? undefined
    : 'a node name has up to 128 lower-case letters and digits, with "-" and "_" between them; set one with -node';
}

function beginAudit(
  { joining }: ServerContext,
  { ID, Role, Node }: JoinRequest,
  remoteAddress: string,
): AuditTrail | undefined {
  const audit = joining?.auditLog();
  const call = { operation: "Join", endpoint: `/${clusterJoin.name}` };
  if (audit?.wants(call) !== true) return undefined;
  const query = `invitation=${ID}&role=${Role}&node=${Node}`;
  return audit.begin({
    ...call,
    type: "RPCEvent",
    query,
    remoteAddress,
    userAgent: "",
    host: "",
    secret: "",
  });
}

async function redeem(context: ScopedContext, request: JoinRequest): Promise<NodeTokens> {
  const { server, scope } = context;
  const invitation = authenticate(context, request);
  const { ID: InvitationID, Node, MachineKey } = request;
  const attempt = {
    InvitationID,
    Node,
    KeyHash: hashSecret(MachineKey),
    Time: Math.round(server.clock.wallMs()),
  };

  const earlier = findRepeatedUse(scope, attempt)?.AgentAccessorID;
  // A removed ephemeral client returns like a new one.
  const mayReturn = invitation.Ephemeral && server.consensus.gate.has(features.nameReuse);
  if (earlier === undefined || (mayReturn && !aclTokens.table.has(scope, earlier))) {
    const claim = {
      ...attempt,
      Replaces: earlier ?? (invitation.Node === "" ? endedReservation(context, attempt) : ""),
    };
    const problem = newUseProblem(scope, invitation, claim) ?? memberProblem(context, invitation, request);
    if (problem !== undefined) throw joinRefusal(problem);
    await spend(context, invitation, claim);
  }

  const use = findRepeatedUse(scope, attempt);
  if (use === undefined) throw joinRefusal(unknownInvitationText);
  const tokenOf = (accessor: string): AclToken => {
    const token = aclTokens.get(scope, accessor);
    // A later token may have the accessor ID of a deleted one.
    if (token?.CreateTime !== exactOfMs(use.Time)) throw joinRefusal("a token of this node was deleted");
    return token;
  };
  const agent = tokenOf(use.AgentAccessorID);
  const dns = tokenOf(use.DNSAccessorID);

  // Also on a repeat: the leader may have failed between the two entries.
  const replaced = tokensOfMachine(context, Node).filter(
    ({ token, isEphemeral }) =>
      token.CreateIndex < agent.CreateIndex && (invitation.Node !== "" || isEphemeral),
  );
  await revokeTokens(server, replaced);
  return { AgentToken: agent.SecretID, DNSToken: dns.SecretID };
}

/** Reveals nothing to a caller without the secret. */
function authenticate({ server, scope }: ScopedContext, { ID, Secret, Role }: JoinRequest): StoredInvitation {
  const invitation = invitations.get(scope, ID);
  const hash = hashSecret(Secret);
  if (invitation?.Datacenter !== server.settings.datacenter || !isSameSecret(hash, invitation.SecretHash)) {
    throw joinRefusal(unknownInvitationText);
  }
  if (server.clock.wallMs() >= invitation.ExpiresAt) throw joinRefusal("the invitation has expired");
  if (Role !== invitation.Role) throw joinRefusal(`the invitation is for a ${invitation.Role}`);
  return invitation;
}

function memberProblem(
  { server, scope }: ScopedContext,
  invitation: StoredInvitation,
  { Node, NodeID }: JoinRequest,
): string | undefined {
  const owner = isUuid(NodeID) ? getNodeById(scope, NodeID) : undefined;
  if (owner !== undefined && foldName(owner.Node) !== foldName(Node)) {
    return "another node has this node ID; use an empty data directory";
  }
  const isMember = server.pool
    .members()
    .some(({ name, status }) => status !== "left" && foldName(name) === foldName(Node));
  return isMember && invitation.Node === "" ? takenNameText(Node, invitation) : undefined;
}

async function spend(
  { server, scope }: ScopedContext,
  { ID, Datacenter, AccessorID, Ephemeral }: StoredInvitation,
  { Replaces, ...attempt }: JoinAttempt & { readonly Replaces: string },
): Promise<void> {
  const { Node, Time } = attempt;
  const newId = (): string => freshId(server, (id) => isInUse(scope, id));
  const newToken = (purpose: TokenPurpose, grants: Partial<AclToken>): AclToken => {
    const given = AclToken.make({
      ...grants,
      AccessorID: newId(),
      SecretID: newId(),
      ...machineLabels(purpose, Node, { ID, Ephemeral }),
      Local: !isPrimary(server),
      CreateTime: exactOfMs(Time),
    });
    const token = { ...given, TemplatedPolicies: normalizeTemplatedPolicies(given, undefined) };
    assert(parseMachineLabels(token)?.node === Node, "a removal finds the tokens of a join");
    return { ...token, Hash: tokenHash(token) };
  };

  const agent = newToken("Agent", { NodeIdentities: [{ NodeName: Node, Datacenter }] });
  const dns = newToken("DNS", {
    TemplatedPolicies: [AclTemplatedPolicy.make({ TemplateName: "builtin/dns" })],
  });

  const command = InvitationCommand.make({
    Op: "use",
    Use: { ...attempt, AgentAccessorID: agent.AccessorID, DNSAccessorID: dns.AccessorID },
    Tokens: [agent, dns],
    Replaces,
    Stamp: { ...(aclStamp(server, { cause: "invitation" }) ?? changeStamp(server)), AccessorID },
  });
  const outcome = await propose(server.consensus, invitationCommand, command);
  if (outcome instanceof Refusal) throw joinRefusal(outcome.text);
}
