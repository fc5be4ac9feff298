import { failuresOf, timedOut, type SiteOutcome } from "../../../client/sites/ask-all.ts";
import { nameAffected } from "../../../client/sites/failing.ts";
import { findingsOf, severities, severityOf, valueOf, worstFirst } from "../../../client/sites/findings.ts";
import { refreshRollouts, type RolloutReading } from "../../../client/sites/rollout/list.ts";
import { summarizeRollouts, type RolloutSummary } from "../../../client/sites/rollout/summary.ts";
import type { Site } from "../../../client/sites/site.ts";
import {
  factNames,
  factOf,
  noLeader,
  siteStatuses,
  type Fact,
  type SiteStatus,
} from "../../../client/sites/status.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { defineCommand, takeArgument } from "../../command.ts";
import { renderTable } from "../../output/columns.ts";
import { formatFlag, isJsonWanted, jsonTime, printJson } from "../../output/format.ts";
import { sitesFlags, waitWithinMs } from "./flags.ts";
import { loadSites } from "./load.ts";
import { countOf, failuresJson, reportFailures, withSiteProgress } from "./report.ts";
import { renderRollouts } from "./status-rollouts.ts";

type Outcome = SiteOutcome<SiteStatus>;

export const sitesStatusCommand = defineCommand({
  usage: "sites status [options]",
  writes: "nothing",
  about: `Shows the health of all sites, worst first, and their unfinished and recent roll-outs.

    $ {program} sites status -sites=sites.hcl
    $ {program} sites status -label=region=eu -format=json

Tolerance is the number of servers that may still fail. Among sites of one status, those with unhealthy servers come
first. Failing counts checks, except those of instances and nodes in maintenance. Lag is that of the slowest mirror.
Certificate is the time until the next one expires, of the mesh's CA and the agent's own. One that needs an operator comes first.
"?" marks what could not be read, and "-" what a site does not have.

The token needs operator:read, agent:read, and read on all nodes and services. Roll-outs need read on the keys
_rollouts/PREFIX/.rollout and _rollouts/PREFIX/.history, and do not affect a status. The command ends within -timeout,
plus any name lookups.`,
  exitCodes: { 0: "all sites answered, healthy or not", 1: "a site did not answer, or an error" },
  flags: { ...sitesFlags, format: formatFlag },
  run: async (context) => {
    takeArgument(context.args, "none");
    const isJson = isJsonWanted(context.flags);
    const sites = await loadSites(context, "read");

    const readings = new Map<Site, Fact<RolloutReading>>();
    const alsoRead = async (site: Site, signal: AbortSignal): Promise<void> => {
      const fact = await factOf(site, refreshRollouts(site.client, { prefix: "" }, { signal }));
      if (!signal.aborted) readings.set(site, fact);
    };
    const outcomes = worstFirst(
      await withSiteProgress(context, { doing: "Asking", sites }, (options) =>
        siteStatuses(sites, { ...options, alsoRead, timeoutMs: waitWithinMs(options.timeoutMs) }),
      ),
    );

    const failures = failuresOf(outcomes);
    const bySite = outcomes.flatMap((outcome) => {
      if (outcome.kind === "failed") return [];
      const reason = outcome.value.leader === "" ? noLeader : timedOut;
      return [[outcome.site.name, readings.get(outcome.site) ?? { kind: "unknown", reason }] as const];
    });
    const rollouts = summarizeRollouts(new Map(bySite), context.flags.sites);

    if (isJson) {
      printJson(context, {
        Sites: outcomes.map(jsonOf),
        Rollouts: rolloutsJson(rollouts),
        Failed: failuresJson(failures),
      });
    } else context.out(renderStatus(outcomes, rollouts));
    return reportFailures(context, failures);
  },
});

const header = [
  "Site",
  "Status",
  "Leader",
  "Tolerance",
  "Version",
  "Failing",
  "Lag",
  "Certificate",
  "Backup",
];

function renderStatus(outcomes: readonly Outcome[], rollouts: RolloutSummary): string {
  const rows = outcomes.map((outcome) => [
    outcome.site.name,
    severityOf(outcome),
    ...(outcome.kind === "answered" ? cellsOf(outcome.value) : []),
  ]);

  // Failed sites are reported on stderr.
  const findings = outcomes.flatMap((outcome) => {
    if (outcome.kind === "failed") return [];
    const planned = nameAffected(valueOf(outcome.value.checks)?.affected ?? [], "maintenance");
    return [
      ...findingsOf(outcome).map(({ text }) => text),
      ...(planned === "" ? [] : [`in maintenance: ${planned}`]),
    ].map((text) => escapeInline(`${outcome.site.name}: ${text}`));
  });

  const counts = severities.flatMap((severity) => {
    const count = rows.filter((row) => row[1] === severity).length;
    return count === 0 ? [] : [`${count} ${severity}`];
  });
  const summary = `${countOf(rows.length, "site")}: ${counts.join(", ")}`;

  return [
    renderTable([header, ...rows], escapeInline),
    findings.join("\n"),
    ...renderRollouts(rollouts),
    summary,
  ]
    .filter((part) => part !== "")
    .join("\n\n");
}

function cellsOf({
  atMs,
  leader,
  servers,
  version,
  checks,
  mirrors,
  certificate,
  backup,
}: SiteStatus): readonly string[] {
  return [
    leader === "" ? "none" : valueOf(servers)?.leaderName || leader,
    cellOf(servers, ({ failureTolerance }) => String(failureTolerance)),
    cellOf(version, (text) => text),
    cellOf(checks, ({ critical, warning, isFiltered }) => `${critical + warning}${isFiltered ? "+?" : ""}`),
    cellOf(mirrors, (all) => all[0] && renderSpan(all.reduce((most, { lagMs }) => Math.max(most, lagMs), 0))),
    cellOf(certificate, (one) => one && (one.endMs <= atMs ? "expired" : renderSpan(one.endMs - atMs))),
    cellOf(backup, (one) => (one === undefined ? "never" : `${renderSpan(atMs - one.atMs)} ago`)),
  ];
}

function cellOf<Value>(fact: Fact<Value>, render: (value: Value) => string | undefined): string {
  if (fact.kind === "known") return render(fact.value) || "-";
  return fact.kind === "unknown" ? "?" : "-";
}

/** "45s", "90m", "47h", "200d". */
function renderSpan(ms: number): string {
  const units = [
    ["d", 86_400_000],
    ["h", 3_600_000],
    ["m", 60_000],
  ] as const;
  const [unit, unitMs] = units.find(([, size]) => ms >= 2 * size) ?? ["s", 1_000];
  return `${Math.floor(Math.max(0, ms) / unitMs)}${unit}`;
}

function rolloutsJson({ unfinished, recent, unknown }: RolloutSummary): object {
  const Unknown = unknown.map(({ sites, reason }) => ({ Sites: sites, Error: reason }));
  return { Unfinished: unfinished, Recent: recent, Unknown };
}

function jsonOf(outcome: Outcome): object {
  const { name, address, wave, labels } = outcome.site;
  return {
    Site: name,
    Address: address,
    Wave: wave,
    Labels: labels,
    Status: severityOf(outcome),
    Findings: findingsOf(outcome).map(({ severity, text }) => ({ Severity: severity, Text: text })),
    ...(outcome.kind === "answered" && factsJson(outcome.value)),
  };
}

/** A part is `null` if the site has none, or if `Unknown` has the reason why it could not be read. */
function factsJson(status: SiteStatus): object {
  const render = <Value>(fact: Fact<Value | undefined>, to: (value: Value) => unknown): unknown =>
    fact.kind === "known" && fact.value !== undefined ? to(fact.value) : null;
  const unknown = factNames.flatMap((name) => {
    const fact = status[name];
    return fact.kind === "unknown" ? [[name.charAt(0).toUpperCase() + name.slice(1), fact.reason]] : [];
  });

  return {
    Leader: status.leader,
    Servers: render(status.servers, ({ leaderName, count, unhealthy, failureTolerance }) => ({
      Leader: leaderName,
      Count: count,
      Unhealthy: unhealthy,
      FailureTolerance: failureTolerance,
    })),
    Version: valueOf(status.version) ?? null,
    Checks: render(status.checks, ({ critical, warning, affected, isFiltered }) => ({
      Critical: critical,
      Warning: warning,
      Filtered: isFiltered,
      Affected: affected.map((one) => ({
        Kind: one.kind,
        Name: one.name,
        Status: one.status,
        Count: one.count,
      })),
    })),
    Mirrors: render(status.mirrors, (all) =>
      all.map(({ name, state, lagMs, error }) => ({
        Name: name,
        State: state,
        LagSeconds: lagMs / 1_000,
        LastError: error,
      })),
    ),
    Certificate: render(status.certificate, ({ kind, endMs }) => ({
      Kind: kind,
      ExpiresAt: jsonTime(endMs),
    })),
    Backup: render(status.backup, ({ atMs }) => ({ VerifiedAt: jsonTime(atMs) })),
    Unknown: Object.fromEntries(unknown),
  };
}
