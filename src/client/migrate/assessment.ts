/** Judges a migration from Consul, and orders its steps. A pure function of the facts. */
import { consulBetween } from "./cluster-facts.ts";
import { clusterRules } from "./cluster-rules.ts";
import type { Finding, MigrationFacts } from "./finding.ts";
import {
  hasAgentBefore,
  hasLegacyPrimary,
  hasServerBetween,
  needsTokenConversion,
  oldSecondaries,
  versionRules,
} from "./version-rules.ts";

export interface Assessment {
  readonly Status: "passing" | "warning" | "critical";
  /** Most severe first. */
  readonly Findings: readonly Finding[];
  /** The two ways to migrate, each complete. */
  readonly Steps: { readonly Rolling: readonly string[]; readonly Snapshot: readonly string[] };
}

const severities = ["critical", "warning", "info"] as const;

export function assessMigration(facts: MigrationFacts): Assessment {
  const found = [...clusterRules, ...versionRules].flatMap(({ find, ...finding }) => {
    const result = find(facts);
    if (typeof result === "boolean") return result ? [{ ...finding, Items: [] }] : [];
    return result.length > 0 ? [{ ...finding, Items: result }] : [];
  });
  const Findings = severities.flatMap((severity) => found.filter(({ Severity }) => Severity === severity));
  const worst = Findings[0]?.Severity ?? "info";
  const first = present([
    needsTokenConversion(facts) && 'Convert the legacy tokens with "proconsul migrate tokens".',
    worst === "critical" && "Resolve what blocks the switch, and run this check again.",
    federationStep(facts),
  ]);
  return {
    Status: worst === "info" ? "passing" : worst,
    Findings,
    Steps: { Rolling: [...first, ...rollingSteps(facts)], Snapshot: [...first, ...snapshotSteps(facts)] },
  };
}

function present(steps: readonly (string | false)[]): readonly string[] {
  return steps.filter((step) => step !== false);
}

function federationStep(facts: MigrationFacts): string | false {
  const secondaries = oldSecondaries(facts);
  if (secondaries.length > 0) return `Migrate the secondary datacenters first: ${secondaries.join(", ")}.`;
  return (
    hasLegacyPrimary(facts) &&
    `Run this check in the primary datacenter, ${facts.agent.primaryDatacenter}, and convert its legacy tokens.`
  );
}

function rollingSteps(facts: MigrationFacts): readonly string[] {
  const { lan } = facts;
  const hasNewerClients = consulBetween(lan, { from: "1.19" }).some(({ isServer }) => !isServer);
  const clients =
    lan.some(({ isServer, isProconsul }) => !isServer && !isProconsul) &&
    "Replace the client agents: end Consul with SIGKILL, and start Proconsul with the same configuration and data " +
      `directory. On SIGTERM, a client leaves by default, which releases its locks.${envoyStep(facts)}`;
  return present([
    'Save a snapshot with "consul snapshot save", and keep it.',
    "session" in facts.replay.counts &&
      'Move the jobs of "consul lock" off each host before its turn: replacing their agent can end them.',
    hasNewerClients && clients,
    serverStep(facts),
    !hasNewerClients && clients,
    'Link "consul" to "proconsul" for your scripts.',
  ]);
}

function serverStep(facts: MigrationFacts): string | false {
  const replaced = new Set(facts.lan.filter(({ isProconsul }) => isProconsul).map(({ name }) => name));
  const names = facts.peers
    .filter(({ Node }) => !replaced.has(Node))
    .sort((a, b) => Number(a.Leader) - Number(b.Leader))
    .map(({ Node, Leader }) => (Leader ? `${Node} (the leader, last)` : Node));
  if (names.length === 0) return false;

  // With fewer voters, the others cannot keep the quorum, or the data, while one starts empty.
  const inPlace =
    facts.peers.filter(({ Voter }) => Voter).length >= 3
      ? "Without a spare host, stop Consul, move its raft directory aside, and start Proconsul there. " +
        "Continue only when GET /v1/agent/ready answers 200 on that host."
      : "Do not replace a server in place: this cluster has fewer than three voters.";

  return present([
    `Replace the servers one at a time: ${names.join(", ")}.`,
    "Join a Proconsul server, wait until it is a healthy voter, and have an old one leave.",
    facts.lan.some(({ tags }) => tags["bootstrap"] === "1") &&
      "Omit bootstrap and bootstrap_expect = 1 on the new servers, also on those that you replace in place.",
    inPlace,
    hasServerBetween(facts, { before: "1.15" })
      ? "Stopping the leader stalls requests until the others have elected a new one."
      : 'Before you stop the leader, run "consul operator raft transfer-leader", which shortens the stall of requests.',
    hasAgentBefore(facts, "1.16") &&
      "Use no new feature until the last one is replaced: old servers drop the fields that they do not know.",
  ]).join(" ");
}

function snapshotSteps(facts: MigrationFacts): readonly string[] {
  return present([
    'Stop the writers, save a snapshot with "consul snapshot save", and keep it.',
    "Stop the old servers for good, or give the new cluster its own gossip key. Otherwise a client that moves can " +
      "merge the two clusters: Consul's leader then takes over the new servers, and acknowledged writes are lost.",
    "Start the new servers on empty data directories, and wait for a leader.",
    facts.agent.hasAcls &&
      'Get a token for the restore: acl.tokens.initial_management, or else run "proconsul acl bootstrap".',
    'Load the snapshot into a new server with "proconsul snapshot restore".',
    facts.remote.length > 0 &&
      "Only then join them to the WAN. Secondary datacenters would replicate a primary's empty state.",
    `Start Proconsul on the clients, with the new servers in retry_join.${envoyStep(facts)} ` +
      "With a new gossip key, first set encrypt, and delete serf/local.keyring in their data directories.",
    "Start the writers again.",
    'Link "consul" to "proconsul" for your scripts.',
  ]);
}

function envoyStep(facts: MigrationFacts): string {
  return hasAgentBefore(facts, "1.16") && facts.data.proxies.length > 0 ? " Upgrade Envoy with each." : "";
}
