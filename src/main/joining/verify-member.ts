/** Serves `Cluster.Verify`, with which a configured machine checks its credentials. */
import { aclNotFound } from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { parseMachineLabels, type TokenPurpose } from "../../domain/joining/machine-tokens.ts";
import { isUuid } from "../../server/acl/common.ts";
import { hashSecret } from "../../server/joining/secrets.ts";
import { joinAddresses } from "../../wire/gossip/agent-tags.ts";
import { VerifyReply, type VerifyRequest } from "../../wire/joining/structs.ts";
import { aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import { AclTokenGetRequest } from "../../wire/structs/acl-requests.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import { describeCluster, type JoiningDeps } from "./admission.ts";

/** Accepts any token that an operator has made or extended. */
function suits(token: AclToken, purpose: TokenPurpose, node: string): boolean {
  const label = parseMachineLabels(token);
  const isExtended = [token.Policies, token.Roles].some((links) => (links ?? []).length > 0);
  return label === undefined || isExtended || (label.purpose === purpose && label.node === node);
}

/** Finds a token without a leader, which the caller may be needed to elect. Only a leader reports one as missing. */
async function isKnown(
  { rpc, config }: JoiningDeps,
  member: VerifyRequest,
  purpose: TokenPurpose,
): Promise<boolean> {
  const TokenID = member[`${purpose}Token`];
  // Excludes the anonymous token.
  if (!isUuid(TokenID)) return false;
  for (const AllowStale of [true, false]) {
    const request = { Datacenter: config.datacenter, TokenID, TokenIDType: "secret", AllowStale };
    try {
      const { Token } = await rpc.call(aclTokenRead, AclTokenGetRequest.make(request));
      return Token !== null && suits(Token, purpose, member.Node);
    } catch (error) {
      if (!hasCode(error, aclNotFound)) throw error;
    }
  }
  return false;
}

/** Reveals only public facts to a caller without a valid token. */
export async function verifyMember(deps: JoiningDeps, request: VerifyRequest): Promise<VerifyReply> {
  const { lan, consensus } = deps;
  const { ClusterID, LastIndex, CAs } = describeCluster(deps);
  const HasLeader = consensus.status().leaderId !== undefined;
  if (!(await isKnown(deps, request, "Agent"))) return VerifyReply.make({ ClusterID, LastIndex, HasLeader });
  return {
    ClusterID,
    LastIndex,
    HasLeader,
    CAs,
    HasAgentToken: true,
    HasDNSToken: await isKnown(deps, request, "DNS"),
    HasGossipKey: request.GossipKeyHash === hashSecret((lan.primaryKey ?? new Uint8Array(0)).toBase64()),
    RetryJoin: joinAddresses(lan.members().filter(({ status }) => status === "alive")),
    ExternalLog: consensus.status().externalLog?.engine ?? "",
  };
}
