/**
 * `bun sim/cluster/main.ts [--seed N] [--count K] [--acls] [--zones] [--leases]`, or `npm run sim -- cluster …`: runs K
 * seeds starting at N. `--acls` enables ACLs for all of them, `--zones` redundancy zones, a read replica and upgrades,
 * and `--leases` leases and external checks. Without `--seed`, the regression seeds in `../seeds.json` run first.
 * `--health` adds flapping checks, and judges their history and the minimum healthy share.
 *
 * `--coordination` adds fair locks, work queues and a counter.
 * `--expiry` writes keys with a TTL, and checks that none expires early.
 * `--sessions` renews and abandons sessions with a TTL, and checks when they end.
 * `--backups` takes backups during the faults, and compares each with the state at its index.
 * `--pauses` adds long commands, which pause at each step.
 * `--storage` damages logs and snapshots, fails syncs and wipes servers.
 *
 * A failing seed is rerun with its event log printed, and the exit code is 1.
 */
import { parseArgs } from "node:util";
import seedFile from "../seeds.json" with { type: "json" };
import { runClusterSeed, type ClusterRunOptions } from "./run.ts";
import type { ClusterVerdict } from "./verdict.ts";

const logLinesMax = 600;

/** Runs the command and returns the exit code. */
export function runCluster(args: readonly string[]): number {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string" },
      count: { type: "string", default: "100" },
      "keep-going": { type: "boolean", default: false },
      log: { type: "boolean", default: false },
      backups: { type: "boolean", default: false },
      storage: { type: "boolean", default: false },
      pauses: { type: "boolean", default: false },
      zones: { type: "boolean", default: false },
      leases: { type: "boolean", default: false },
      health: { type: "boolean", default: false },
      coordination: { type: "boolean", default: false },
      expiry: { type: "boolean", default: false },
      sessions: { type: "boolean", default: false },
      acls: { type: "boolean", default: false },
    },
  });
  const [first = 0, count = 0] = [values.seed ?? "1", values.count].map(Number);
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1) {
    console.error(
      "usage: sim cluster [--seed N] [--count K] " +
        "[--keep-going] [--log] [--acls] [--zones] [--leases] [--health] [--backups] [--storage] " +
        "[--coordination] [--expiry] [--sessions] [--pauses]",
    );
    return 2;
  }
  const startedMs = performance.now();
  const access = {
    ...(values.acls ? { hasAcls: true } : {}),
    hasZones: values.zones,
    hasLeases: values.leases,
    hasHealth: values.health,
    hasCoordination: values.coordination,
    hasExpiry: values.expiry,
    hasSessions: values.sessions,
    hasPauses: values.pauses,
    hasBackups: values.backups,
    hasStorageFaults: values.storage,
  };
  const verdicts: ClusterVerdict[] = [];
  // Regression seeds, unless `--seed` is given.
  const regressionSeeds = values.seed === undefined ? seedFile.cluster.map(({ seed }) => seed) : [];
  for (const seed of [...regressionSeeds, ...Array.from({ length: count }, (_, at) => first + at)]) {
    const verdict = runClusterSeed(seed, {
      ...access,
      ...(values.log ? { log: (line: string): void => console.log(line) } : {}),
    });
    verdicts.push(verdict);
    if (verdict.failure === undefined) continue;
    if (!values["keep-going"]) {
      explain(verdict, access);
      break;
    }
    console.log(`FAILED seed ${seed}: ${verdict.failure.slice(0, 600)}`);
  }
  report(verdicts, (performance.now() - startedMs) / 1_000);
  return verdicts.some(({ failure }) => failure !== undefined) ? 1 : 0;
}

function report(verdicts: readonly ClusterVerdict[], seconds: number): void {
  const sum = (of: (verdict: ClusterVerdict) => number): number =>
    verdicts.reduce((total, verdict) => total + of(verdict), 0);
  const failed = verdicts.filter(({ failure }) => failure !== undefined).length;
  const tally = (field: "faults" | "damage" | "coordination" | "sessions" | "corrections"): string =>
    [...new Set(verdicts.flatMap((one) => Object.keys(one[field])))]
      .toSorted()
      .map((kind) => `${sum((one) => one[field][kind] ?? 0)} ${kind}`)
      .join(", ");
  console.log(
    `cluster: ${verdicts.length} seeds, ${failed} failed, in ${seconds.toFixed(1)} s (${(seconds / verdicts.length).toFixed(2)} s each)`,
  );
  console.log(
    `  ${(sum((one) => one.simulatedMs) / 3_600_000).toFixed(2)} simulated hours, ${sum((one) => one.eventCount)} events, ` +
      `${sum((one) => one.operationCount)} operations judged, ${sum((one) => one.appliedCount)} commands applied, ` +
      `${sum((one) => one.digestCount)} states compared, ${sum((one) => one.leaderCount)} leaderships, ` +
      `${sum((one) => one.earlyElectionCount)} early elections, ` +
      `${sum((one) => one.backupCount)} backups restored, ` +
      `${sum((one) => one.demotionCount)} demotions, ${sum((one) => one.renewalCount)} lease renewals, ${sum((one) => one.watchCount)} watches answered, ` +
      `${sum((one) => one.transitionCount)} health transitions watched, ` +
      `${sum((one) => one.aclCheckCount)} uses of limited tokens, ${sum((one) => one.leaseReadCount)} reads within a lease, slowest recovery ${Math.max(...verdicts.map(({ healMs }) => healMs))} ms`,
  );
  console.log(`  faults: ${tally("faults")}`);
  console.log(`  abandoned writes: ${tally("corrections")}`);
  if (tally("coordination") !== "") console.log(`  coordination: ${tally("coordination")}`);
  if (tally("sessions") !== "") console.log(`  sessions: ${tally("sessions")}`);
  if (tally("damage") !== "") console.log(`  damage: ${tally("damage")}`);
}

function explain({ seed, plan, failure }: ClusterVerdict, access: ClusterRunOptions): void {
  const lines: string[] = [];
  runClusterSeed(seed, { ...access, log: (line) => lines.push(line) });
  if (lines.length > logLinesMax) console.log(`… ${lines.length - logLinesMax} earlier lines left out`);
  for (const line of lines.slice(-logLinesMax)) console.log(line);
  console.log(`plan ${JSON.stringify(plan)}`);
  console.log(`FAILED seed ${seed}: ${failure}`);
  const flags = {
    acls: access.hasAcls,
    zones: access.hasZones,
    leases: access.hasLeases,
    health: access.hasHealth,
    coordination: access.hasCoordination,
    expiry: access.hasExpiry,
    sessions: access.hasSessions,
    pauses: access.hasPauses,
    backups: access.hasBackups,
    storage: access.hasStorageFaults,
  };
  const given = Object.entries(flags).flatMap(([name, isSet]) => (isSet === true ? [` --${name}`] : []));
  console.log(`again: npm run sim -- cluster --seed ${seed} --count 1${given.join("")}`);
}

if (import.meta.main) process.exitCode = runCluster(process.argv.slice(2));
