/** Reports what a switch from Consul means for a running cluster. Sends only GET requests. */
import { legacyTokensOf } from "../../../client/acl/legacy-tokens.ts";
import { agentSelf } from "../../../client/agent/agent.ts";
import { agentMembers } from "../../../client/agent/members.ts";
import { catalogDatacenters } from "../../../client/catalog/catalog.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { assessMigration } from "../../../client/migrate/assessment.ts";
import { agentFactsOf, memberFactsOf } from "../../../client/migrate/cluster-facts.ts";
import { accessIdsOf, dataFactsOf } from "../../../client/migrate/data-facts.ts";
import type { MigrationFacts } from "../../../client/migrate/finding.ts";
import { redactorOf, type Redactor } from "../../../client/migrate/redactor.ts";
import { raftConfiguration } from "../../../client/operator/operator.ts";
import { eachRecord, itemsOf } from "../../../client/snapshot/items.ts";
import { checkReplay } from "../../../client/snapshot/replay.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode, isDenial } from "../../../domain/errors/match.ts";
import { listFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { isDialFailure } from "../../help/no-agent.ts";
import type { CliHost } from "../../host.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";
import { announced, withProgress } from "../../output/progress.ts";
import { receiveSnapshot } from "../snapshot/state.ts";
import { validateConfig } from "./check-config.ts";
import { reportLines, reportOf } from "./check-report.ts";

/** Exit code 1 means that the command itself failed. */
const exitCodes = { passing: 0, warning: 2, critical: 3 } as const;

function hintFor(reason: string): string {
  if (isDenial(reason)) {
    return "\nThe check reads a snapshot, so it needs a management token. Pass one with -token-file or CONSUL_HTTP_TOKEN.";
  }
  // Replaces the general advice to start an agent, which would be checked in place of the cluster.
  if (isDialFailure(reason)) {
    return "\nName a running Consul server with CONSUL_HTTP_ADDR. With TLS, give its https:// address, and set CONSUL_CACERT.";
  }
  return hasCode(reason, codes.noLeader, codes.noServers)
    ? "\nThe cluster has no leader, or this agent cannot reach it. Repair that before you migrate."
    : "";
}

function explainFailure(reason: string): string {
  return `Error checking the cluster: ${reason}${hintFor(reason)}`;
}

async function readAgents(
  client: HttpClient,
): Promise<Pick<MigrationFacts, "agent" | "lan" | "remote" | "peers" | "unlisted" | "datacenters">> {
  // Comes first: without a leader, this fails with that reason, while the agent's own routes may deny the token.
  const { servers: peers } = await raftConfiguration(client);
  const agent = agentFactsOf(await agentSelf(client));
  const lan = await agentMembers(client, { segment: "_all" });
  const wan = agent.isServer ? await agentMembers(client, { wan: true }) : [];
  return {
    agent,
    peers,
    lan: memberFactsOf(lan),
    remote: memberFactsOf(wan).filter(({ datacenter }) => datacenter !== agent.datacenter),
    // Consul before 1.11 does not say that ACLs have filtered a list.
    unlisted: { lan: agent.poolSizes.lan - lan.length, wan: agent.poolSizes.wan - wan.length },
    datacenters: await catalogDatacenters(client),
  };
}

async function gatherFacts(
  host: CliHost,
  client: HttpClient,
  paths: readonly string[],
): Promise<{
  readonly facts: MigrationFacts;
  readonly index: number;
  readonly redact: Redactor;
}> {
  const agents = await withProgress(host, "Reading the members and Raft peers", () => readAgents(client));
  const { index, state } = await receiveSnapshot(host, client);
  const tools = await host.loadSnapshotTools();
  const config = await validateConfig(host.config, paths, agents.agent.flagSettings);

  return announced(host, "Restoring the snapshot into memory", (progress) => {
    const replay = checkReplay(state, (given) => {
      const saved = tools.load(given).save();
      progress.announce("Comparing the records");
      return saved;
    });

    progress.announce("Looking for features in use");
    const items = itemsOf(eachRecord(state));
    const legacyTokens = legacyTokensOf(state).map(({ accessor }) => accessor || "(no accessor ID)");
    const facts: MigrationFacts = { ...agents, replay, data: dataFactsOf(items), legacyTokens, config };
    return { facts, index, redact: redactorOf(state, accessIdsOf(items)) };
  });
}

export const migrateCheckCommand = defineCommand({
  usage: "migrate check [options]",
  writes: "nothing",
  about: `Checks whether a running cluster of Consul 1.7 or newer can switch to Proconsul.

    $ {program} migrate check -config-dir=/etc/consul.d

Prints what blocks the switch, what will change, and the steps in order. It reads the members, the Raft peers,
the agent's settings and a snapshot, which it restores into memory to find records that would not survive. It
changes nothing, and prints no secret. With ACLs, it needs a management token. Run it against a server of
each datacenter.

It needs about 100 MB of memory, plus 5 to 15 times the uncompressed size of the data. If the server lacks that
much, run it on another host, with -http-addr.`,
  exitCodes: {
    0: "nothing blocks the switch",
    1: "the cluster could not be checked",
    2: "nothing blocks the switch, but there are warnings",
    3: "something blocks the switch",
  },
  flags: {
    ...clientFlags,
    "config-dir": listFlag("Also validate the agent configuration in this directory. May be repeated."),
    "config-file": listFlag("Also validate this agent configuration file. May be repeated."),
    format: formatFlag,
  },
  run: async (context) => {
    const { flags, host } = context;
    takeArgument(context.args, "none");
    const isJson = isJsonWanted(flags);
    const paths = [...flags["config-dir"], ...flags["config-file"]];
    const client = await connect(context);
    const { facts, index, redact } = await orFail(gatherFacts(host, client, paths), explainFailure);
    const report = reportOf(facts, assessMigration(facts), index);
    if (isJson) context.out(redact(JSON.stringify(report, null, 2)));
    else for (const line of reportLines(report)) context.out(context.inline(redact(line)));
    return exitCodes[report.Status];
  },
});
