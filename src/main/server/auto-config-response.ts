/** Builds the auto-config response for an authorized client. Source: Consul's AutoConfig endpoint. */
import type { Config } from "../../config/config.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { millisecondNs, renderDuration } from "../../lib/duration.ts";
import { messageOf } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { joinAddresses } from "../../wire/gossip/agent-tags.ts";
import { aclTokenSet } from "../../wire/rpc/acl-methods.ts";
import { connectCaRoots, connectCaSign } from "../../wire/rpc/connect-ca-methods.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import {
  AutoConfigResponse,
  PushedConfig,
  pushedCertificate,
  pushedRoots,
  type AutoConfigRequest,
} from "../../wire/structs/auto-config.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";

/** Sources of the pushed configuration. */
export interface ConfigurationDeps {
  readonly config: Config;
  readonly rpc: Rpc;
  readonly tls: AgentTls;
  readonly lan: GossipNode;
  /** Returns this server's token for its own RPCs. */
  readonly secret: () => string;
}

/** Rejects with `RpcError`. */
export async function configurationFor(
  deps: ConfigurationDeps,
  { Node: node, CSR: csr }: AutoConfigRequest,
): Promise<AutoConfigResponse> {
  const { config, rpc, tls, lan } = deps;
  const { datacenter, primaryDatacenter, gossip } = config;
  const { verifyOutgoing, verifyServerHostname, cipherSuites, minVersion } = tls.rules;
  const key = lan.primaryKey;

  const pushed = PushedConfig.make({
    Datacenter: datacenter,
    PrimaryDatacenter: primaryDatacenter,
    NodeName: node,
    ACL: await pushedAcl(deps, node),
    Gossip: {
      Encryption:
        key === undefined
          ? null
          : {
              Key: key.toBase64(),
              VerifyIncoming: gossip.verifyIncoming,
              VerifyOutgoing: gossip.verifyOutgoing,
            },
      RetryJoinLAN: joinAddresses(lan.members().filter(({ status }) => status === "alive")),
    },
    TLS: {
      VerifyOutgoing: verifyOutgoing,
      VerifyServerHostname: verifyServerHostname,
      CipherSuites: cipherSuites.join(","),
      // The message uses the legacy version names, such as `tls12`.
      MinVersion: minVersion === "TLS_AUTO" ? "" : minVersion.replace("TLSv", "tls").replace("_", ""),
    },
  });
  if (!config.connectEnabled) return AutoConfigResponse.make({ Config: pushed });

  // Sign with the client's token, so its permissions limit the names, as on every renewal.
  const Token = pushed.ACL?.Tokens?.Agent ?? "";
  const issued =
    csr === "" ? undefined : await rpc.call(connectCaSign, { Datacenter: datacenter, CSR: csr, Token });
  const roots = await rpc.call(connectCaRoots, DCSpecificRequest.make({ Datacenter: datacenter }));
  return AutoConfigResponse.make({
    Config: pushed,
    CARoots: pushedRoots(roots),
    Certificate: issued === undefined ? null : pushedCertificate(issued),
    ExtraCACertificates: [...tls.authorities],
  });
}

/** Returns this server's ACL settings, with a new agent token for the client. */
async function pushedAcl(deps: ConfigurationDeps, node: string): Promise<PushedConfig["ACL"]> {
  const { acl } = deps.config;
  const text = (ms: number): string => renderDuration(ms * millisecondNs);
  return {
    Enabled: acl.enabled,
    PolicyTTL: text(acl.policyTtlMs),
    RoleTTL: text(acl.roleTtlMs),
    TokenTTL: text(acl.tokenTtlMs),
    DownPolicy: acl.downPolicy,
    DefaultPolicy: acl.defaultPolicy,
    EnableKeyListPolicy: acl.keyListPolicy,
    EnableTokenPersistence: false,
    Tokens: acl.enabled ? { ...noTokens, Agent: await agentToken(deps, node) } : null,
  };
}

const noTokens = { InitialManagement: "", Replication: "", AgentRecovery: "", Default: "", Agent: "" };

/** Creates a local token with the node's identity. */
async function agentToken({ config, rpc, secret }: ConfigurationDeps, NodeName: string): Promise<string> {
  const { datacenter: Datacenter, primaryDatacenter, acl } = config;
  if (Datacenter !== primaryDatacenter && !acl.tokenReplication) {
    throw new RpcError(
      `Agent Auto Configuration requires local token usage to be enabled in this datacenter: ${Datacenter}`,
    );
  }
  const ACLToken = AclToken.make({
    Description: `Auto Config Token for Node ${quoteGo(NodeName)}`,
    Local: true,
    NodeIdentities: [{ NodeName, Datacenter }],
  });
  const request = { ACLToken, Create: true, RemoveName: false, Datacenter, Token: secret() };
  try {
    return (await rpc.call(aclTokenSet, request)).SecretID;
  } catch (error) {
    throw new RpcError(`Failed to generate an ACL token for node ${quoteGo(NodeName)}: ${messageOf(error)}`, {
      cause: error,
    });
  }
}
