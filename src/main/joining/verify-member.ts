/** Serves `Cluster.Verify`, with which a configured machine checks its credentials. */
import { aclNotFound } from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { toBase64 } from "../../lib/bytes/base64.ts";
import { isUuid } from "../../server/acl/common.ts";
import { hashSecret } from "../../server/joining/secrets.ts";
import { joinAddresses } from "../../wire/gossip/agent-tags.ts";
import { VerifyReply, type VerifyRequest } from "../../wire/joining/structs.ts";
import { aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import { AclTokenGetRequest } from "../../wire/structs/acl-requests.ts";
import type { JoiningDeps } from "./admission.ts";

/** Finds a token without a leader, which the caller may be needed to elect. Only a leader reports one as missing. */
async function isKnown({ rpc, config }: JoiningDeps, TokenID: string): Promise<boolean> {
  // Excludes the anonymous token.
  if (!isUuid(TokenID)) return false;
  for (const AllowStale of [true, false]) {
    const request = { Datacenter: config.datacenter, TokenID, TokenIDType: "secret", AllowStale };
    try {
      await rpc.call(aclTokenRead, AclTokenGetRequest.make(request));
      return true;
    } catch (error) {
      if (!hasCode(error, aclNotFound)) throw error;
    }
  }
  return false;
}

/** Reveals only the public cluster ID to a caller without a valid token. */
export async function verifyMember(deps: JoiningDeps, request: VerifyRequest): Promise<VerifyReply> {
  const { lan, consensus } = deps;
  const { clusterId: ClusterID = "", lastIndex: LastIndex } = consensus.status();
  if (!(await isKnown(deps, request.AgentToken))) return VerifyReply.make({ ClusterID, LastIndex });
  return {
    ClusterID,
    LastIndex,
    HasAgentToken: true,
    HasDNSToken: await isKnown(deps, request.DNSToken),
    HasGossipKey: request.GossipKeyHash === hashSecret(toBase64(lan.primaryKey ?? new Uint8Array(0))),
    RetryJoin: joinAddresses(lan.members().filter(({ status }) => status === "alive")),
  };
}
