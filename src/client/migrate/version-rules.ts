/** Rules for the releases that a migration skips. Source: Consul's "Upgrading specific versions", 1.8 to 1.16. */
import { consulBetween, peerVersions } from "./cluster-facts.ts";
import { describeMembers, type MigrationFacts, type Rule } from "./finding.ts";
import { legacySupportOf } from "./legacy-support.ts";

/** Tests whether an agent of this datacenter is older than a release series. */
export function hasAgentBefore({ lan }: MigrationFacts, before: string): boolean {
  return consulBetween(lan, { before }).length > 0;
}

export function hasServerBetween(
  { lan }: MigrationFacts,
  range: Parameters<typeof consulBetween>[1],
): boolean {
  return consulBetween(lan, range).some(({ isServer }) => isServer);
}

/** Selects warnings of the configuration by their text. A test keeps the patterns in step with the loader. */
function warningsLike({ config }: MigrationFacts, pattern: RegExp): readonly string[] {
  return (config?.warnings ?? []).filter((warning) => pattern.test(warning));
}

/** Up to 1.12, the HTTPS port turned on TLS for gRPC. From 1.13.2, an issued certificate needed `use_auto_cert`. */
function isGrpcTlsTiedToHttps({ lan, agent }: MigrationFacts): boolean {
  return consulBetween(lan, { before: "1.13" }).some(({ name }) => name === agent.name);
}

/** Value of the `acls` tag while a server cannot use policies. */
const legacyAclMode = "2";

/** Legacy tokens lose nothing only if every server is known to ignore their rules already. */
export function needsTokenConversion({ legacyTokens, peers, lan }: MigrationFacts): boolean {
  return legacyTokens.length > 0 && legacySupportOf(peerVersions(peers, lan)) !== "ignored";
}

/** Tests for a primary datacenter that honors legacy tokens. A secondary's snapshot may lack them. */
export function hasLegacyPrimary({ agent, remote }: MigrationFacts): boolean {
  return (
    agent.hasAcls &&
    consulBetween(remote, { before: "1.11" }).some(({ datacenter }) => datacenter === agent.primaryDatacenter)
  );
}

/** Returns the other datacenters with servers before 1.16, if this one is the primary for ACLs. */
export function oldSecondaries({ agent, remote }: MigrationFacts): readonly string[] {
  if (!agent.hasAcls || !["", agent.datacenter].includes(agent.primaryDatacenter)) return [];
  return [...new Set(consulBetween(remote, { before: "1.16" }).map(({ datacenter }) => datacenter))].sort();
}

export const versionRules: readonly Rule[] = [
  {
    Code: "legacy-tokens",
    Severity: "critical",
    Fact: "The legacy ACL tokens with these accessor IDs would stop working.",
    Remedy: 'Convert them with "proconsul migrate tokens". They keep their secrets.',
    find: (facts) => needsTokenConversion(facts) && facts.legacyTokens,
  },
  {
    Code: "legacy-tokens-ignored",
    Severity: "info",
    Fact: "The tokens with these accessor IDs have legacy rules, which this cluster ignores, as Proconsul does.",
    Remedy: "",
    find: (facts) => !needsTokenConversion(facts) && facts.legacyTokens,
  },
  {
    Code: "legacy-tokens-unchecked",
    Severity: "warning",
    Fact: "The primary datacenter may have legacy ACL tokens that this one does not replicate.",
    Remedy: 'List them with "proconsul migrate tokens -dry-run".',
    find: hasLegacyPrimary,
  },
  {
    Code: "raft-protocol",
    Severity: "critical",
    Fact: "These servers use a Raft protocol before 3.",
    Remedy: "Set raft_protocol = 3 and restart them first, or migrate by snapshot.",
    find: ({ lan }) => describeMembers(lan.filter(({ tags }) => Number(tags["raft_vsn"]) < 3)),
  },
  {
    Code: "legacy-acl-mode",
    Severity: "critical",
    Fact: "The ACL system of these servers is still in legacy mode.",
    Remedy:
      "They leave it once all servers here and in the primary datacenter run Consul 1.4 or newer with ACLs.",
    find: ({ lan }) =>
      describeMembers(lan.filter(({ isServer, tags }) => isServer && tags["acls"] === legacyAclMode)),
  },
  {
    Code: "secondaries-first",
    Severity: "critical",
    Fact: "These datacenters would stop replicating policies, because a new primary rewrites global-management.",
    Remedy: "Migrate them before this one.",
    find: oldSecondaries,
  },
  {
    Code: "experimental-peerings",
    Severity: "critical",
    Fact: "These peerings of Consul 1.13 are incompatible with later versions.",
    Remedy: "Delete them, and create them again after the switch.",
    find: (facts) => hasServerBetween(facts, { before: "1.14" }) && facts.data.peerings,
  },
  {
    Code: "config-meaning",
    Severity: "critical",
    Fact: "These settings would change their meaning, and with it who has access.",
    Remedy: "Remove the conflicts.",
    find: (facts) => [
      ...(hasAgentBefore(facts, "1.12")
        ? warningsLike(facts, /^verify_incoming_\w+ = false overrides/u)
        : []),
      ...(hasAgentBefore(facts, "1.11")
        ? warningsLike(facts, /^acl_\w+ (?:overrides|enables ACLs despite)/u)
        : []),
    ],
  },
  {
    Code: "grpc-becomes-tls",
    Severity: "warning",
    Fact: "The agent's gRPC port is plaintext now, and would serve TLS. Its proxies would lose their connection.",
    Remedy:
      "Give Envoy the CA, or add ports.grpc_tls = -1 at the switch. Consul before 1.14 rejects that key.",
    find: (facts) =>
      isGrpcTlsTiedToHttps(facts) &&
      !facts.agent.hasHttpsPort &&
      warningsLike(facts, /^ports\.grpc \(\d+\) serves TLS/u).length > 0,
  },
  {
    Code: "envoy-selects-tls",
    Severity: "warning",
    Fact: 'The gRPC port would also offer TLS. If "connect envoy" selects it, a new proxy needs the CA of the mesh.',
    Remedy: "To keep plaintext, pass -grpc-addr without https://, or add ports.grpc_tls = -1 at the switch.",
    find: (facts) =>
      !isGrpcTlsTiedToHttps(facts) && warningsLike(facts, /^ports\.grpc \(\d+\) accepts both/u).length > 0,
  },
  {
    Code: "grpc-becomes-plaintext",
    Severity: "critical",
    Fact: "The agent's gRPC port serves TLS now, and would serve plaintext.",
    Remedy: "Add tls.grpc.use_auto_cert = true at the switch. Consul before 1.13.2 rejects that key.",
    find: (facts) =>
      hasAgentBefore(facts, "1.13") &&
      warningsLike(facts, /^ports\.grpc \(\d+\) serves plaintext/u).length > 0,
  },
  {
    Code: "no-way-back",
    Severity: "warning",
    Fact: "Below Consul 1.16, the only way back is a snapshot from before the switch, which loses later writes.",
    Remedy: "",
    find: (facts) => hasServerBetween(facts, { before: "1.16" }),
  },
  {
    Code: "snapshot-unreadable",
    Severity: "warning",
    Fact: "A server before Consul 1.9 cannot read a Proconsul leader's snapshot. If it falls that far behind, it never catches up.",
    Remedy: 'If it logs "Unrecognized msg type", replace it next. Consul would not start again on its data.',
    find: (facts) => hasServerBetween(facts, { before: "1.9" }),
  },
  {
    Code: "old-federation",
    Severity: "warning",
    Fact: "These federated servers are older than Consul 1.9, and cannot replicate newer config entries.",
    Remedy:
      "Until all datacenters are done, change intentions only by ID, and write no newer kinds of config entries.",
    find: ({ lan, remote }) =>
      remote.length > 0 &&
      describeMembers(
        consulBetween([...lan, ...remote], { before: "1.9" }).filter(({ isServer }) => isServer),
      ),
  },
  {
    Code: "acl-version-8",
    Severity: "warning",
    Fact: "acl_enforce_version_8 = false loses its effect: rules for nodes, agents and sessions are enforced.",
    Remedy: "Add those rules to your policies first.",
    find: ({ agent }) => agent.hasAcls && agent.skipsVersion8Acls,
  },
  {
    Code: "namespaced-intentions",
    Severity: "warning",
    Fact: "These intentions name a namespace, and are dropped, as in Consul 1.9.",
    Remedy: "",
    find: ({ data }) => data.namespacedIntentions,
  },
  {
    Code: "central-service-config",
    Severity: "warning",
    Fact: "enable_central_service_config defaults to true, so proxy-defaults and service-defaults apply to sidecars.",
    Remedy: "Review those entries, or set it to false.",
    find: (facts) => hasAgentBefore(facts, "1.9") && facts.data.hasDefaults,
  },
  {
    Code: "envoy-version",
    Severity: "warning",
    Fact: "If these proxies are Envoy, they need version 1.26 or newer, and xDS v3.",
    Remedy: 'Upgrade Envoy with each client agent, and bootstrap it again with "proconsul connect envoy".',
    find: (facts) => hasAgentBefore(facts, "1.16") && facts.data.proxies,
  },
  {
    Code: "envoy-escape-hatches",
    Severity: "warning",
    Fact: "These have raw Envoy configuration, which may be written for xDS v2.",
    Remedy: "Rewrite their envoy_*_json settings for xDS v3.",
    find: (facts) => hasAgentBefore(facts, "1.11") && facts.data.escapeHatches,
  },
  {
    Code: "envoy-grpc-ca",
    Severity: "warning",
    Fact: '"connect envoy" has its own CA setting for gRPC.',
    Remedy: "If the agents serve gRPC over TLS, pass -grpc-ca-file.",
    find: (facts) =>
      hasAgentBefore(facts, "1.14") && facts.agent.hasGrpcPort && facts.data.proxies.length > 0,
  },
  {
    Code: "vault-policy",
    Severity: "warning",
    Fact: "The CA tunes its intermediate mount in Vault.",
    Remedy: 'Grant "update" on sys/mounts/<intermediate PKI path>/tune in its Vault policy.',
    find: (facts) => hasServerBetween(facts, { before: "1.14" }) && facts.data.vault !== undefined,
  },
  {
    Code: "nomad-mesh",
    Severity: "warning",
    Fact: "Nomad 1.4.3 and older cannot use the service mesh of Consul 1.14 and newer, nor Proconsul's.",
    Remedy: "Upgrade Nomad first.",
    find: (facts) => hasAgentBefore(facts, "1.14") && facts.data.hasNomad && facts.data.proxies.length > 0,
  },
  {
    Code: "lambda-meta",
    Severity: "warning",
    Fact: "These entries configure AWS Lambda in Meta, which has no effect any more.",
    Remedy: "Use the Envoy extension builtin/aws/lambda.",
    find: (facts) => hasAgentBefore(facts, "1.15") && facts.data.lambdaEntries,
  },
  {
    Code: "peer-overrides",
    Severity: "warning",
    Fact: "Upstream overrides without Peer no longer apply to a peer's service of that name.",
    Remedy: "Add overrides with Peer to these entries.",
    find: (facts) =>
      hasAgentBefore(facts, "1.16") && facts.data.peerings.length > 0 && facts.data.overridesWithoutPeer,
  },
  {
    Code: "mesh-default",
    Severity: "info",
    Fact: "The service mesh and peering are on by default, and servers listen for gRPC over TLS on port 8503.",
    Remedy: "To keep them off, set connect.enabled and peering.enabled to false, and ports.grpc_tls to -1.",
    find: (facts) =>
      hasServerBetween(facts, { before: "1.14" }) && facts.agent.isServer && facts.agent.isMeshDisabled,
  },
  {
    Code: "intentions-converted",
    Severity: "info",
    Fact: "The intentions become service-intentions entries once the last old server is gone. They keep their IDs.",
    Remedy: "Until then they stay in force, but a Proconsul leader refuses to change them.",
    find: ({ data }) => data.legacyIntentionCount > 0,
  },
  {
    Code: "mesh-health-denied",
    Severity: "info",
    Fact: "Without service:read, /v1/health/connect/ and /v1/health/ingress/ answer 403 instead of an empty list.",
    Remedy: "",
    find: (facts) => hasAgentBefore(facts, "1.16") && facts.agent.hasAcls && facts.data.proxies.length > 0,
  },
  {
    Code: "http-metrics",
    Severity: "info",
    Fact: "The metrics consul.http.* no longer exist.",
    Remedy: "Use consul.api.http.",
    find: (facts) => hasAgentBefore(facts, "1.13"),
  },
];
