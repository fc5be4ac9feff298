/** Asks the servers whether a configured machine can work with the credentials that it has. */
import { join } from "node:path";
import { ProconsulError } from "../../lib/errors.ts";
import { hostPort, type NetAddress } from "../../lib/net.ts";
import { callOnce } from "../../rpc/single-call.ts";
import { openJoinChannel } from "../../runtime/joining/channel.ts";
import { readKnownVoters } from "../../runtime/raft-store/known-voters.ts";
import { serverNameOf } from "../../runtime/tls/agent-tls.ts";
import { isTrustedSigner } from "../../runtime/tls/signing-authority.ts";
import { hashSecret } from "../../server/joining/secrets.ts";
import { clusterVerify } from "../../wire/joining/methods.ts";
import type { VerifyReply } from "../../wire/joining/structs.ts";
import { resolveServers } from "./enroll.ts";
import { isAgentRunning } from "./local-agent.ts";
import { foreignData, type LocalLog } from "./local-log.ts";
import { fileNames, readOptional, type Machine } from "./machine.ts";
import { loadWrittenConfig } from "./settings.ts";
import { effectiveGossipKey, effectiveTokens } from "./stored-secrets.ts";

const timeoutMs = 10_000;

export type Membership =
  | { readonly kind: "valid"; readonly reply: Response }
  | { readonly kind: "stale"; readonly cause: string; readonly lacksTokens?: true }
  /** No server responded, or only those of an earlier release. */
  | { readonly kind: "unknown" };

/** Reports whether the CAs accept what the machine signs. */
type SignerCheck = (authorities: readonly string[]) => boolean;
type Response = VerifyReply & { readonly server: NetAddress; readonly sourceAddress: string };

export const unconfirmedWarning = "Warning: no server has confirmed its tokens and its gossip key.";

export function rejoinAdvice({ host, previous }: Machine, cause: string): string {
  const flags = `${previous.bool("server") === true ? "-server " : ""}-node=${previous.text("node_name") ?? "NAME"}`;
  const ephemeral =
    previous.bool("server") === true ? "" : " For an ephemeral client, invite it with -ephemeral.";
  return `This machine needs an invitation for its name: ${cause}.\nRun "${host.programName} cluster invite ${flags}" on a server, and the printed "cluster join" here.${ephemeral}`;
}

function membershipOf(reply: Response, signsFor: SignerCheck): Membership {
  const { HasAgentToken, HasDNSToken, HasGossipKey, CAs } = reply;
  if (HasAgentToken && !signsFor(CAs ?? [])) {
    return { kind: "stale", cause: "the cluster does not trust its CA key" };
  }
  if (HasAgentToken && !HasGossipKey) {
    return { kind: "stale", cause: "its keyring does not use the cluster's gossip key" };
  }
  if (HasDNSToken) return { kind: "valid", reply };
  return {
    kind: "stale",
    cause: `the cluster does not know its ${HasAgentToken ? "DNS" : "agent"} token, or issued it for another use`,
    lacksTokens: true,
  };
}

/** Prefers servers with a leader, since those that are cut off together vouch for each other. */
export function judgeReplies(replies: readonly Response[], signsFor: SignerCheck): Membership {
  const led = replies.filter(({ HasLeader }) => HasLeader);
  const verdicts = (led.length > 0 ? led : replies).map((reply) => membershipOf(reply, signsFor));
  return verdicts.find(({ kind }) => kind === "valid") ?? verdicts[0] ?? { kind: "unknown" };
}

/** Sends the tokens only to servers that the machine's own CA file vouches for. Rejects for another cluster's log. */
export async function checkMembership(
  machine: Machine,
  log: LocalLog,
  addresses: readonly string[],
): Promise<Membership> {
  const { config } = loadWrittenConfig(machine);
  const authority = await readOptional(
    machine,
    config.tls.internalRpc.caFile || join(machine.configDir, fileNames.ca),
  );
  if (!authority) return { kind: "stale", cause: "its CA file is missing or empty" };

  const keyFile = config.settings.text("tls.internal_rpc.ca_key_file");
  const key = keyFile ? ((await readOptional(machine, keyFile)) ?? "") : undefined;
  const signsFor: SignerCheck = (trusted) => key === undefined || isTrustedSigner(key, authority, trusted);
  if (!signsFor([authority])) {
    return { kind: "stale", cause: `${keyFile} is missing, or matches no CA in its CA file` };
  }

  const trust = { authority, serverName: serverNameOf(config.datacenter, config.dns.domain) };
  const tokens = await effectiveTokens(machine);
  const request = {
    Node: config.nodeName,
    AgentToken: tokens.agent || (tokens.default ?? ""),
    DNSToken: tokens.dns || (tokens.default ?? ""),
    GossipKeyHash: hashSecret(await effectiveGossipKey(machine)),
  };
  const call = { method: clusterVerify, request, timeoutMs, signal: new AbortController().signal };

  const failures: string[] = [];
  const verify = async (server: NetAddress): Promise<readonly Response[]> => {
    try {
      const connection = await openJoinChannel(server, trust);
      return [
        {
          server,
          sourceAddress: connection.local.host,
          ...(await callOnce(connection, machine.host.clock, call)),
        },
      ];
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      failures.push(`${hostPort(server)}: ${error.message}`);
      return [];
    }
  };

  const own = hostPort(config.addresses.rpcAdvertise);
  const known = [...addresses, ...(readKnownVoters(machine.dataDir) ?? [])];
  const others = (await resolveServers([...new Set(known)], [])).filter((one) => hostPort(one) !== own);
  const replies = (await Promise.all(others.map(verify))).flat();

  // A server that is cut off still accepts its own credentials, so it comes last.
  const distrust = failures.find((text) => text.includes("x509"));
  if (replies.length === 0 && distrust !== undefined) {
    return { kind: "stale", cause: `its CA file does not verify the server at ${distrust}` };
  }
  if (replies.length === 0 && config.server && isAgentRunning(machine)) {
    replies.push(...(await verify(config.addresses.rpcAdvertise)));
  }

  const id = log.identity?.ClusterID ?? "";
  const ofCluster = replies.filter(({ ClusterID }) => id === "" || [id, ""].includes(ClusterID));
  if (ofCluster.length === 0 && replies.length > 0) throw foreignData(machine, log, replies[0]);
  return judgeReplies(ofCluster, signsFor);
}
