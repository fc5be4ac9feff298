/** Answers joining machines, with the keys that only this server's configuration has. */
import type { Config } from "../../config/config.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import type { AuditLog } from "../../ports/audit.ts";
import type { Consensus } from "../../ports/consensus.ts";
import type { JoiningHost } from "../../ports/joining.ts";
import { systemSha256 } from "../../runtime/sha256.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { joinRefusal, validateJoin } from "../../server/joining/redeem.ts";
import { joinAddresses } from "../../wire/gossip/agent-tags.ts";
import { invitationRedeem } from "../../wire/joining/invitations.ts";
import type { ClusterDescription, JoinReply, JoinRequest } from "../../wire/joining/structs.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { decodePem } from "../../wire/x509/pem.ts";
import { splitPlainCertificates } from "../../lib/tls/pem.ts";

export interface JoiningDeps {
  readonly config: Config;
  readonly rpc: Rpc;
  readonly tls: AgentTls;
  readonly lan: GossipNode;
  readonly clock: Clock;
  readonly consensus: Pick<Consensus, "status">;
}

const domainOf = ({ dns }: Config): string => dns.domain.replace(/\.$/u, "");

/** The audit log opens after the RPC port, and is then passed to `attachAudit`. */
export function joiningHost({
  config,
  tls,
}: {
  readonly config: Config;
  readonly tls?: AgentTls | undefined;
}): JoiningHost & { readonly attachAudit: (audit: AuditLog) => void } {
  let attached: AuditLog | undefined;
  return {
    domain: domainOf(config),
    signsClients: config.connectEnabled && config.settings.bool("auto_encrypt.allow_tls") === true,
    caHash: () => {
      const block = decodePem(tls?.signingAuthority()?.certificatePem ?? "");
      if (block === undefined) return undefined;
      const hash = systemSha256();
      hash.update(block.bytes);
      return hash.hex();
    },
    attachAudit: (audit) => void (attached = audit),
    auditLog: () => {
      if (attached === undefined && (config.audit?.length ?? 0) > 0) {
        throw new RpcError("the leader has not opened its audit log yet");
      }
      return attached;
    },
  };
}

function certificatesOf({ authorities }: AgentTls): readonly string[] {
  return authorities.flatMap(splitPlainCertificates);
}

export function describeCluster({ tls, clock, consensus }: JoiningDeps): ClusterDescription {
  const { clusterId: ClusterID = "", lastIndex: LastIndex } = consensus.status();
  return { CAs: certificatesOf(tls), TimeMs: Math.round(clock.wallMs()), ClusterID, LastIndex };
}

/** Rejects with `RpcError`. `job` carries the machine's address to the leader's audit log. */
export async function admitMachine(
  { config, rpc, tls, lan, consensus }: JoiningDeps,
  request: JoinRequest,
  job: Job | undefined,
): Promise<JoinReply> {
  const { datacenter, acl } = config;
  // The call would be forwarded, and another datacenter's invitation would release this one's keys.
  if (request.Datacenter !== datacenter) {
    throw joinRefusal(`this server is in the datacenter "${datacenter}"`);
  }
  validateJoin(request);

  const CAKey = request.Role === "server" ? tls.signingAuthority()?.keyPem : "";
  if (CAKey === undefined) {
    throw new RpcError("this server has no CA key; set tls.internal_rpc.ca_key_file on it");
  }

  const tokens = await rpc.call({ ...invitationRedeem, ...(job && { job }) }, request);
  return {
    ...tokens,
    CAs: certificatesOf(tls),
    CAKey,
    GossipKey: lan.primaryKey === undefined ? "" : lan.primaryKey.toBase64(),
    RetryJoin: joinAddresses(lan.members().filter(({ status }) => status === "alive")),
    Datacenter: datacenter,
    PrimaryDatacenter: config.primaryDatacenter,
    Domain: domainOf(config),
    ACLDefaultPolicy: acl.defaultPolicy,
    ACLDownPolicy: acl.downPolicy,
    ACLKeyListPolicy: acl.keyListPolicy,
    ConnectEnabled: config.connectEnabled,
    RaftMultiplier: config.raft.multiplier ?? 0,
    ExternalLog: consensus.status().externalLog?.engine ?? "",
  };
}
