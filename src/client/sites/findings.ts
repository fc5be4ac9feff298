/** Judges a site's status: its problems, and how bad the worst one is. */
import type { SiteOutcome } from "./ask-all.ts";
import { nameAffected } from "./failing.ts";
import { factNames, noLeader, type Fact, type MirrorSummary, type SiteStatus } from "./status.ts";
import { restoreWarningMs } from "../../domain/mirrors.ts";

/** Worst first. A site is "unknown" if nothing is wrong with the parts that could be read, but some could not. */
export const severities = ["unreachable", "leaderless", "critical", "warning", "unknown", "passing"] as const;
export type Severity = (typeof severities)[number];

export interface Finding {
  readonly severity: Exclude<Severity, "passing">;
  /** May hold text from the site. */
  readonly text: string;
}

/** Greater failure tolerances rank alike. */
const toleranceMax = 9;

const rankOf = (severity: Severity): number => severities.indexOf(severity);

/** Lists a site's problems, worst first. */
export function findingsOf(outcome: SiteOutcome<SiteStatus>): readonly Finding[] {
  if (outcome.kind === "failed") return [{ severity: "unreachable", text: outcome.reason }];
  const status = outcome.value;
  return [...problemsOf(status), ...gapsOf(status)].sort((a, b) => rankOf(a.severity) - rankOf(b.severity));
}

export function severityOf(outcome: SiteOutcome<SiteStatus>): Severity {
  return findingsOf(outcome)[0]?.severity ?? "passing";
}

/**
 * Returns a site's place, lowest first. Within a severity, the cluster's own health decides: a site with unhealthy
 * servers comes first, and the earlier the fewer servers it may still lose.
 */
export function siteRankOf(outcome: SiteOutcome<SiteStatus>): number {
  const servers = outcome.kind === "answered" ? valueOf(outcome.value.servers) : undefined;
  const tolerance =
    servers === undefined || servers.unhealthy.length === 0 ? Infinity : servers.failureTolerance;
  return rankOf(severityOf(outcome)) * (toleranceMax + 1) + Math.max(0, Math.min(tolerance, toleranceMax));
}

/** Equal sites keep their order. */
export function worstFirst(outcomes: readonly SiteOutcome<SiteStatus>[]): readonly SiteOutcome<SiteStatus>[] {
  return outcomes
    .map((outcome) => ({ outcome, rank: siteRankOf(outcome) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ outcome }) => outcome);
}

export function valueOf<Value>(fact: Fact<Value>): Value | undefined {
  return fact.kind === "known" ? fact.value : undefined;
}

const certificateNames = {
  root: "the mesh's root certificate",
  signer: "the mesh's signing certificate",
  agent: "the agent's certificate",
  leaf: "a leaf certificate",
} as const;

function* problemsOf(status: SiteStatus): Generator<Finding> {
  const { atMs, leader } = status;
  if (leader === "") yield { severity: "leaderless", text: noLeader };

  const { unhealthy = [], failureTolerance = 0 } = valueOf(status.servers) ?? {};
  const checks = valueOf(status.checks);
  if (unhealthy.length > 0) {
    const text = `unhealthy servers: ${unhealthy.join(", ")}`;
    const isDown = checks?.affected.some(
      (one) => one.kind === "node" && one.status === "critical" && unhealthy.includes(one.name),
    );
    yield { severity: failureTolerance === 0 || isDown === true ? "critical" : "warning", text };
  }

  for (const severity of ["critical", "warning"] as const) {
    if (checks === undefined || checks[severity] === 0) continue;
    const counted = `${checks[severity]} ${severity} ${checks[severity] === 1 ? "check" : "checks"}`;
    yield { severity, text: `${counted}: ${nameAffected(checks.affected, severity)}` };
  }

  for (const mirror of valueOf(status.mirrors) ?? []) yield* problemsOfMirror(mirror, atMs);

  const certificate = valueOf(status.certificate);
  if (certificate !== undefined && certificate.health !== "passing") {
    const name = certificateNames[certificate.kind];
    yield certificate.endMs <= atMs
      ? { severity: "critical", text: `${name} has expired` }
      : { severity: "warning", text: `${name} expires soon` };
  }

  const backup = valueOf(status.backup);
  if (backup !== undefined && atMs - backup.atMs > backup.maxAgeMs) {
    yield { severity: "warning", text: "the backup is overdue" };
  }
}

/** Spares a mirror that only reconnects. */
const lagMsMax = 60_000;

function* problemsOfMirror(
  { name, state, lagMs, error, restoredAtMs }: MirrorSummary,
  atMs: number,
): Generator<Finding> {
  const subject = `the mirror ${name}`;
  if (state === "stopped") yield { severity: "critical", text: `${subject} has stopped before a deletion` };
  else if (state === "paused") yield { severity: "warning", text: `${subject} is paused` };
  else if (state === "failing") yield { severity: "warning", text: `${subject} is failing: ${error}` };
  else if (lagMs > lagMsMax) yield { severity: "warning", text: `${subject} lags behind its source` };
  if (atMs - restoredAtMs < restoreWarningMs) {
    yield { severity: "warning", text: `${subject} follows a source that was restored from a snapshot` };
  }
}

/** Names the parts that could not be read, those with the same reason together. */
function* gapsOf(status: SiteStatus): Generator<Finding> {
  if (valueOf(status.checks)?.isFiltered === true) {
    yield { severity: "unknown", text: "ACLs may hide checks from the token" };
  }
  const byReason = new Map<string, readonly string[]>();
  for (const name of factNames) {
    const fact = status[name];
    if (fact.kind === "unknown" && (fact.reason !== noLeader || status.leader !== "")) {
      byReason.set(fact.reason, [...(byReason.get(fact.reason) ?? []), name]);
    }
  }
  for (const [reason, names] of byReason) {
    yield { severity: "unknown", text: `${names.join(", ")} unknown: ${reason}` };
  }
}
