/** Rules for a migration from any version of Consul. */
import {
  isReservedForServers,
  permissionsForName,
  type RequestedNames,
} from "../../domain/certificates/dns-names.ts";
import { absentMetrics } from "./absent-metrics.ts";
import { consulBetween } from "./cluster-facts.ts";
import { largeServiceInstances } from "./data-facts.ts";
import { describeMembers, type MigrationFacts, type Rule } from "./finding.ts";

/** Describes the DNS names that the queried agent or the checked files request. `describe` may return no text. */
function describeRequested(
  { agent, config }: MigrationFacts,
  describe: (name: string, request: RequestedNames) => readonly string[],
): readonly string[] {
  const requests = [agent.requestedNames, ...(config?.requestedNames ? [config.requestedNames] : [])];
  // The servers' domains decide, and a client's files need not repeat them.
  const domains = [...new Set(requests.flatMap((request) => request.domains))];
  const items = requests.flatMap((request) =>
    request.dnsNames.flatMap((name) => describe(name, { ...request, domains })),
  );
  return [...new Set(items)];
}

function describePermissions(name: string, request: RequestedNames): readonly string[] {
  if (isReservedForServers(name, request.domains)) return [];
  return permissionsForName(name, request).map(({ resource, subject, namespace }) => {
    const target = subject.includes("*") ? `every ${resource}` : subject;
    const scope = namespace === "" ? "" : ` in the namespace ${namespace}`;
    return `${request.key}: ${name} needs ${resource}:write on ${target}${scope}`;
  });
}

const blockers: readonly Omit<Rule, "Severity">[] = [
  {
    Code: "agents-too-old",
    Fact: "These agents are older than Consul 1.7.",
    Remedy: "Upgrade them to Consul 1.7 or newer first.",
    find: ({ lan, remote }) => describeMembers(consulBetween([...lan, ...remote], { before: "1.7" })),
  },
  {
    Code: "snapshot-refused",
    Fact: "Proconsul's servers would refuse this cluster's snapshot.",
    Remedy: 'Remove that data. "snapshot restore -skip-unknown-records" omits records of unknown types.',
    find: ({ replay }) => replay.refusals,
  },
  {
    Code: "records-lost",
    Fact: "These records would not survive unchanged.",
    Remedy: "Rewrite them without those fields, or delete them.",
    find: ({ replay }) =>
      replay.findings.map(
        ({ kind, key, outcome, paths }) => `${kind} ${key}: ${[outcome, paths.join(", ")].join(" ").trim()}`,
      ),
  },
  {
    Code: "config-invalid",
    Fact: "Proconsul would not start with this configuration.",
    Remedy: 'Correct it, and check it with "proconsul validate".',
    find: ({ config }) => config?.errors ?? [],
  },
  {
    Code: "servers-down",
    Fact: "These Raft peers are not alive, or the token cannot read their nodes.",
    Remedy: "Start or remove them. Replacing another server now could cost the quorum.",
    find: ({ peers, lan }) =>
      peers
        .map(({ Node }) => Node)
        .filter((node) => !lan.some(({ name, isAlive }) => isAlive && name === node)),
  },
  {
    Code: "segments-or-partitions",
    Fact: "These agents are in a network segment or an admin partition, which Proconsul does not support.",
    Remedy: "Move them to the default one. Use peering or WAN federation between networks.",
    find: ({ lan }) =>
      describeMembers(
        lan.filter(
          ({ tags }) => (tags["segment"] ?? "") !== "" || !["", "default"].includes(tags["ap"] ?? ""),
        ),
      ),
  },
  {
    Code: "network-areas",
    Fact: "The cluster has network areas, which Proconsul does not support.",
    Remedy: "Replace them with peering or WAN federation.",
    find: ({ data }) => data.networkAreaCount > 0,
  },
  {
    Code: "enterprise-entries",
    Fact: "These config entries use ExtAuthz, ExtProc or credential injection, which Proconsul does not support.",
    Remedy: "Do not switch while requests depend on them.",
    find: ({ data }) => data.enterpriseEntries,
  },
  {
    Code: "vault-login",
    Fact: "The CA logs in to Vault with alicloud, or gcp of type iam. Proconsul cannot sign that proof.",
    Remedy: "Use another auth method, or put the signed proof in Params.",
    find: ({ data }) => data.vault?.hasUnsupportedLogin === true,
  },
];

const warnings: readonly Omit<Rule, "Severity">[] = [
  {
    Code: "agents-unchecked",
    Fact: "The versions of these agents are unknown.",
    Remedy: "Check them yourself, or use a token that can read every node.",
    find: ({ lan, remote, unlisted, data }) => {
      const known = new Set(lan.map(({ name }) => name.toLowerCase()));
      return [
        ...data.agentNodes.filter((node) => !known.has(node.toLowerCase())),
        ...describeMembers([...lan, ...remote].filter(({ version }) => version === "")),
        ...Object.entries(unlisted)
          .filter(([, count]) => count > 0)
          .map(([pool, count]) => `unlisted ${pool.toUpperCase()} members: ${count}`),
      ];
    },
  },
  {
    Code: "wan-unchecked",
    Fact: "The servers of these datacenters are unknown. Their versions decide the order of the migration.",
    Remedy: "Run this check against a server, with a token that can read every node.",
    find: ({ agent, remote, datacenters }) =>
      datacenters.filter((name) => ![agent, ...remote].some(({ datacenter }) => datacenter === name)),
  },
  {
    Code: "answers-incomplete",
    Fact: "The agent did not report these facts, so the check may have missed a problem.",
    Remedy: "Run it again, directly against a server.",
    find: ({ agent, peers, lan, datacenters }) => [
      ...agent.missingFields,
      ...(peers.some(({ Leader }) => Leader) ? [] : ["the Raft leader"]),
      ...(datacenters.length > 0 ? [] : ["the datacenters"]),
      ...lan
        .filter(({ name, tags }) => peers.some(({ Node }) => Node === name) && tags["raft_vsn"] === undefined)
        .map(({ name }) => `the Raft protocol of ${name}`),
    ],
  },
  {
    Code: "records-unchecked",
    Fact: "Proconsul cannot decode these records, so they were not checked, and may lose their effect.",
    Remedy: "Rehearse the switch with a snapshot, and compare the records of these types.",
    find: ({ data }) => data.unreadable,
  },
  {
    Code: "agents-filter-at-servers",
    Fact: "Agents of Consul 1.19 and newer can return critical instances once a Proconsul server answers them.",
    Remedy: "Replace such clients before the servers, and send no queries to such servers meanwhile.",
    find: ({ lan, remote }) => describeMembers(consulBetween([...lan, ...remote], { from: "1.19" })),
  },
  {
    Code: "agents-untested",
    Fact: "Agents of Consul 1.17 and newer were never run with Proconsul.",
    Remedy: "Rehearse the switch. If your data has fields that Consul 1.16 lacks, migrate by snapshot.",
    find: ({ lan, remote }) => describeMembers(consulBetween([...lan, ...remote], { from: "1.17" })),
  },
  {
    Code: "large-services",
    Fact: `These services have ${largeServiceInstances} or more instances. On each change, Consul's servers send the whole list to every Proconsul agent that watches one.`,
    Remedy:
      "Replace the servers before the agents that watch them. If the clients must go first, keep that phase short, or migrate by snapshot.",
    find: ({ lan, data }) =>
      lan.some(({ isServer, isProconsul }) => isServer && !isProconsul) && data.largeServices,
  },
  {
    Code: "climbing-keys",
    Fact: 'These keys have a segment "." or "..". They stay usable, but Proconsul refuses to create such keys.',
    Remedy: "If their writer needs that, set http_config.reject_kv_path_traversal = false.",
    find: ({ data }) => data.climbingKeys,
  },
  {
    Code: "auto-join-unsupported",
    Fact: "The agent uses these auto-join providers, which Proconsul does not support.",
    Remedy: "Give addresses or a DNS name instead.",
    find: ({ agent }) => agent.unsupportedProviders,
  },
  {
    Code: "circonus",
    Fact: "The agent sends metrics to Circonus, which Proconsul does not support.",
    Remedy: "Use Prometheus, StatsD or DogStatsD.",
    find: ({ agent }) => agent.usesCirconus,
  },
  {
    Code: "certificates-refused",
    Fact: "Proconsul would refuse these certificates, even if Consul accepts them.",
    Remedy: 'Reissue them before the switch, and run "proconsul validate" on each host.',
    find: ({ config }) => config?.refusals ?? [],
  },
  {
    Code: "bootstrap-flag",
    Fact: "These have bootstrap or bootstrap_expect = 1, although the cluster has several voters. Without its Raft log, such a server can start a second, empty cluster.",
    Remedy:
      "Remove the setting from their files and start commands before you replace them. A running server reports it until it restarts.",
    find: ({ agent, config, lan, peers }) => {
      if (peers.filter(({ Voter }) => Voter).length < 2) return false;
      const flagged = lan.filter(({ isServer, tags }) => isServer && tags["bootstrap"] === "1");
      const names = new Set([...flagged.map(({ name }) => name), ...(agent.bootstraps ? [agent.name] : [])]);
      return [...names, ...(config?.bootstraps === true ? ["the checked configuration"] : [])];
    },
  },
  {
    Code: "dns-san-reserved",
    Fact: "These names are reserved for servers. Proconsul's servers issue no certificate to a client that requests one, even if it still runs Consul.",
    Remedy: "Remove them, and restart those clients, before you replace the first server.",
    find: (facts) =>
      describeRequested(facts, (name, { key, domains }) =>
        isReservedForServers(name, domains) ? [`${key}: ${name}`] : [],
      ),
  },
  {
    Code: "dns-san-permissions",
    Fact: "Proconsul's servers issue a certificate with these names only if the client's agent token has a further permission.",
    Remedy: "Grant it, or remove the names, before you replace the first server.",
    find: (facts) => facts.agent.hasAcls && describeRequested(facts, describePermissions),
  },
  {
    Code: "ipv4-only",
    Fact: "These listeners accept only IPv4. Consul also accepts IPv6 at 0.0.0.0.",
    Remedy:
      'If clients connect over IPv6, also to ::1, write "::" in client_addr or addresses. It serves both families.',
    find: ({ agent, config }) => [...new Set([...agent.ipv4Wildcards, ...(config?.ipv4Wildcards ?? [])])],
  },
  {
    Code: "tls-checks",
    Fact: "These checks use TLS, or may. They turn critical if the target's certificate has a key usage without digitalSignature, even with tls_skip_verify.",
    Remedy:
      'Inspect each target with "openssl s_client -connect HOST:PORT | openssl x509 -noout -ext keyUsage". The manual lists rarer cases under "Certificates that Consul accepts".',
    find: ({ data }) => data.tlsChecks,
  },
  {
    Code: "config-warnings",
    Fact: "The configuration works, with warnings.",
    Remedy: "",
    // Every server with bootstrap_expect gets that warning, from Consul too.
    find: ({ config }) => config?.warnings.filter((text) => !text.startsWith("bootstrap_expect > 0")) ?? [],
  },
];

const notes: readonly Omit<Rule, "Severity">[] = [
  {
    Code: "matches-absent-key",
    Fact: 'The operator "matches" is false for an absent key or claim. In Consul it is true.',
    Remedy: "Review your binding rules and service subsets.",
    find: ({ replay }) => "acl-binding-rule" in replay.counts || "service-resolver" in replay.counts,
  },
  {
    Code: "lock-exit-code",
    Fact: 'A job runs under "consul lock". In Proconsul, that command fails if its job fails or the lock is lost.',
    Remedy: "Pass -child-exit-code=false where a script must go on.",
    find: ({ data }) => data.hasLockCommand,
  },
  {
    Code: "semaphore-delay",
    Fact: 'With "proconsul lock -n", the slot of a lost holder of these semaphores stays empty for its lock delay.',
    Remedy: "",
    find: ({ data }) => data.semaphores,
  },
  {
    Code: "escape-hatch-errors",
    Fact: "These have raw Envoy configuration. A proxy gets no updates while a listener or cluster in it is invalid.",
    Remedy: "Look for errors in the log of the first Proconsul client.",
    find: ({ data }) => data.escapeHatches,
  },
  {
    Code: "check-tokens",
    Fact: "A check without a token falls back to its service's. A new instance stays out of the catalog while a check's token is refused.",
    Remedy: 'Repair the checks that your agents log as "blocked by ACLs".',
    find: ({ agent }) => agent.hasAcls,
  },
  {
    Code: "blocked-keys",
    Fact: "These entries of block_endpoints also block Proconsul's own routes to those keys, such as locks and queues.",
    Remedy: "",
    find: ({ agent }) => agent.blockedKeys,
  },
  {
    Code: "catalog-permissions",
    Fact: "Catalog writes also need permission on the service, check or node that they replace.",
    Remedy: "",
    find: ({ agent }) => agent.hasAcls,
  },
  {
    Code: "dns-san-unchecked",
    Fact: "The servers issue the certificates of clients, and Proconsul's refuse some names in dns_san and dns_sans. This check sees only those of one agent.",
    Remedy: "Also run it with the configuration of each kind of client.",
    find: ({ agent }) => agent.certifiesClients,
  },
  {
    Code: "config-unchecked",
    Fact: "No configuration files were checked.",
    Remedy: 'Pass -config-dir, or run "proconsul validate" on each host.',
    find: ({ config }) => config === undefined,
  },
  {
    Code: "config-needs-flags",
    Fact: "The configuration files are valid only with these flags. The check used the running agent's values.",
    Remedy: "Start Proconsul with the same flags as Consul.",
    find: ({ config }) => config?.flags ?? [],
  },
  {
    Code: "metrics-absent",
    Fact: "These metrics do not exist, so alerts on them never fire.",
    Remedy: "Review your alerts and dashboards.",
    find: () =>
      absentMetrics.map(
        ({ names, replacement }) =>
          `${names.join(", ")}: ${replacement === undefined ? "no replacement" : `use ${replacement}`}`,
      ),
  },
];

export const clusterRules: readonly Rule[] = [
  ...blockers.map((rule): Rule => ({ ...rule, Severity: "critical" })),
  ...warnings.map((rule): Rule => ({ ...rule, Severity: "warning" })),
  ...notes.map((rule): Rule => ({ ...rule, Severity: "info" })),
];
