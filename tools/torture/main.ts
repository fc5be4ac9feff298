/**
 * Injects faults into real servers and checks their clients' history for linearizability:
 *
 *     npm run torture -- [--minutes N | --seconds N] [--seed S] [--servers 1|3|5] [--acls on]
 *                        [--zones on] [--leases on] [--faults kill,pause,…] [--program PATH] [--folder PATH]
 *     npm run torture -- --judge FILE
 *
 * `--zones on` spreads the servers over three redundancy zones and makes the last one a read replica; the default is
 * then 6 servers. `--leases on` adds renewed and abandoned leases, and external checks that the servers share.
 *
 * `--health on` adds flapping checks, and judges their history and the minimum healthy share.
 * `--coordination on` adds fair locks, work queues and a counter.
 * `--agent on` sends part of the KV workload through a client agent.
 * `--consensus etcd` keeps the log in three etcd members, which are killed, paused, partitioned and compacted too.
 * `--backups on` runs snapshot agents too, and checks each backup against the history.
 * `--timing default` omits `raft_multiplier`, and `--timing fast` sets it to 1. Otherwise the seed chooses. The default
 * timing adds the fault `failover`: short outages of the leader under abandoned writes, and a pause during a restore.
 * `--faults restart,recover` adds rolling restarts and recoveries.
 * `--faults disks` fills the disks of all servers together.
 * `--storage on` adds the faults `damage`, `live-damage`, `wipe` and `sync`. The last needs strace.
 * `--federation on` instead freezes the servers of two datacenters, and checks that reads stay available.
 * `--mirrors on` instead checks a mirror between two clusters, under their faults and restores of the source.
 * `--workers on` instead runs `--jobs N` (20,000) through real queue workers, under restarts and token rotations.
 * N may be up to about 90,000.
 * `--restores on` instead kills servers at `--rounds N` (30) random moments of a restore, under writes.
 * `--porcupine on` instead has Porcupine judge `--histories N` (200) of transactions and trees, each with one fault,
 * and checks their change streams. It needs Go. `--stale-reads on` plants a bug that must fail it.
 * `--other-build PATH` runs each server on that build of Proconsul at every other start.
 * `--rounds N` ends the run early, after N faults.
 *
 * Exits 0 if the history is valid, 1 if it is not or a server crashed or did not recover, and 2 on a usage error. The
 * last line names the saved history.
 */
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tortureMirrors } from "./mirrors.ts";
import { tortureAvailability } from "./availability.ts";
import { etcdFaultNames } from "./etcd-faults.ts";
import { defaultFaultNames, faultNames, slowFaultNames, type FaultName } from "./faults.ts";
import { drawsDefaultTiming } from "../../sim/cluster/plan.ts";
import { parseHistory } from "../../sim/histories/history.ts";
import { checkHistory, type Verdict } from "../../sim/histories/check-history.ts";
import { buildJudge, judgeFile, type Verdict as PorcupineVerdict } from "./porcupine/judge.ts";
import { torturePorcupine } from "./porcupine/run.ts";
import { tortureWorkers } from "./queues/run.ts";
import { tortureRestores } from "./restores/run.ts";
import { torture } from "./run.ts";
import { storageFaultNames } from "./storage-faults.ts";

interface Options {
  readonly seconds: number;
  readonly rounds: number;
  readonly seed: number;
  readonly servers: number;
  readonly hasAcls: boolean;
  readonly hasZones: boolean;
  readonly hasLeases: boolean;
  readonly hasHealth: boolean;
  readonly hasCoordination: boolean;
  readonly hasClientAgent: boolean;
  readonly hasFederation: boolean;
  readonly hasMirrors: boolean;
  readonly hasRestores: boolean;
  readonly hasWorkers: boolean;
  readonly jobs: number;
  readonly hasPorcupine: boolean;
  readonly histories: number;
  readonly hasStaleReads: boolean;
  readonly hasEtcd: boolean;
  readonly hasBackups: boolean;
  readonly hasDefaultTiming: boolean;
  readonly faults: readonly FaultName[];
  readonly program: string | undefined;
  readonly otherBuild: string | undefined;
  readonly folder: string | undefined;
  readonly judge: string | undefined;
}

const flags = [
  "minutes",
  "seconds",
  "rounds",
  "seed",
  "servers",
  "acls",
  "zones",
  "leases",
  "health",
  "coordination",
  "agent",
  "federation",
  "mirrors",
  "restores",
  "workers",
  "jobs",
  "porcupine",
  "histories",
  "stale-reads",
  "consensus",
  "backups",
  "storage",
  "timing",
  "faults",
  "program",
  "other-build",
  "folder",
  "judge",
];
const timeFlags = ["minutes", "seconds", "rounds"];
/** These runs have clusters of their own, and take only their flags and `runFlags`. */
const separateRuns: Readonly<Record<string, readonly string[]>> = {
  federation: timeFlags,
  mirrors: timeFlags,
  restores: ["rounds"],
  workers: ["jobs"],
  porcupine: ["histories", "timing", "faults", "stale-reads", "judge"],
};
const runFlags = ["seed", "program", "folder"];
const shownMax = 20;

function checkSeparateRun(name: string | undefined, given: readonly string[]): void {
  if (name === undefined) {
    if (given.includes("jobs")) throw new Error("--jobs needs --workers on");
    for (const flag of ["histories", "stale-reads"])
      if (given.includes(flag)) throw new Error(`--${flag} needs --porcupine on`);
    return;
  }
  const allowed = new Set([name, ...runFlags, ...(separateRuns[name] ?? [])]);
  const other = given.find((flag) => !allowed.has(flag));
  if (other !== undefined) throw new Error(`--${other} does not apply to --${name}`);
}

/** The seed chooses, unless an option needs one timing. Another program may lack early elections, as etcd does. */
function parseTiming(given: ReadonlyMap<string, string>, seed: number): boolean {
  const needsDefault = given.get("faults")?.split(",").includes("failover") === true;
  const isDrawn = !given.has("program") && given.get("consensus") !== "etcd" && drawsDefaultTiming(seed);
  const timing = given.get("timing") ?? (needsDefault || isDrawn ? "default" : "fast");

  if (timing !== "default" && timing !== "fast") throw new Error("--timing is default or fast");
  if (needsDefault && timing === "fast") throw new Error("the fault failover needs --timing default");
  return timing === "default";
}

function parsePorcupineFaults(text: string | undefined, hasDefaultTiming: boolean): readonly FaultName[] {
  const standard = hasDefaultTiming
    ? "failover,kill,failover,pause,failover,partition"
    : "kill,pause,partition";
  return (text ?? standard).split(",").map((name) => {
    const known = defaultFaultNames.find((one) => one === name);
    if (known === undefined) throw new Error(`--porcupine takes the faults ${defaultFaultNames.join(",")}`);
    return known;
  });
}

/** Throws on a usage error. */
function parseOptions(argv: readonly string[]): Options {
  const given = new Map<string, string>();
  for (let at = 0; at < argv.length; at += 2) {
    const flag = argv[at]?.replace(/^--/, "") ?? "";
    const value = argv[at + 1];
    if (!flags.includes(flag)) throw new Error(`unknown: ${argv[at]}; known: --${flags.join(" --")}`);
    if (value === undefined) throw new Error(`--${flag} needs a value`);
    given.set(flag, value);
  }
  const number = (flag: string, otherwise: number): number => {
    const value = Number(given.get(flag) ?? otherwise);
    if (!(value >= 0)) throw new Error(`--${flag} is a number`);
    return value;
  };
  const isOn = (flag: string): boolean => {
    const value = given.get(flag) ?? "off";
    if (value !== "on" && value !== "off") throw new Error(`--${flag} is on or off`);
    return value === "on";
  };
  const separate = Object.keys(separateRuns).find(isOn);
  checkSeparateRun(separate, [...given.keys()]);
  const servers = number("servers", isOn("zones") || separate !== undefined ? 6 : 3);
  if (isOn("zones") && servers < 4) throw new Error("--zones needs at least 4 servers");
  const consensus = given.get("consensus") ?? "raft";
  if (consensus !== "raft" && consensus !== "etcd") throw new Error("--consensus is raft or etcd");
  const seed = number("seed", Math.floor(Math.random() * 1_000_000));
  const hasDefaultTiming = parseTiming(given, seed);
  const unfit: readonly string[] =
    consensus === "etcd" ? ["disk", "failover", ...slowFaultNames] : etcdFaultNames;
  const fits = (name: string): boolean => !unfit.includes(name) && (hasDefaultTiming || name !== "failover");
  const names = given.get("faults")?.split(",") ?? [...defaultFaultNames, ...etcdFaultNames].filter(fits);
  const faults = [...names, ...(isOn("storage") ? storageFaultNames : [])].map((name) => {
    const known = faultNames.find((one) => one === name);
    if (known === undefined) throw new Error(`unknown fault ${name}; known: ${faultNames.join(",")}`);
    if (!fits(name)) throw new Error(`the fault ${name} does not apply to --consensus ${consensus}`);
    return known;
  });
  const histories = number("histories", 200);
  if (!Number.isInteger(histories) || histories < 1) throw new Error("--histories is a positive integer");
  return {
    seconds: given.has("seconds") ? number("seconds", 0) : number("minutes", 1) * 60,
    rounds: number("rounds", isOn("restores") ? 30 : Infinity),
    seed,
    servers,
    hasAcls: isOn("acls"),
    hasZones: isOn("zones"),
    hasLeases: isOn("leases"),
    hasHealth: isOn("health"),
    hasCoordination: isOn("coordination"),
    hasClientAgent: isOn("agent"),
    hasFederation: isOn("federation"),
    hasMirrors: isOn("mirrors"),
    hasRestores: isOn("restores"),
    hasWorkers: isOn("workers"),
    jobs: number("jobs", 20_000),
    hasPorcupine: isOn("porcupine"),
    histories,
    hasStaleReads: isOn("stale-reads"),
    hasEtcd: consensus === "etcd",
    hasBackups: isOn("backups"),
    hasDefaultTiming,
    faults: isOn("porcupine") ? parsePorcupineFaults(given.get("faults"), hasDefaultTiming) : faults,
    program: given.get("program"),
    otherBuild: given.get("other-build"),
    folder: given.get("folder"),
    judge: given.get("judge"),
  };
}

function renderCounts(rows: readonly (readonly [string, number])[]): string {
  return rows.map(([name, count]) => `${name}: ${count}`).join(", ");
}

/** Prints the verdict. Returns true if the history is valid. */
function print(verdict: Verdict): boolean {
  const rows = Object.entries(verdict.counts).toSorted(([a], [b]) => a.localeCompare(b));
  console.log(renderCounts(rows));
  for (const text of verdict.leaseReads.slice(0, shownMax)) console.log(`stale within a lease: ${text}`);
  for (const text of verdict.undecided.slice(0, shownMax)) console.log(`UNDECIDED ${text}`);
  for (const text of verdict.violations.slice(0, shownMax)) console.log(`VIOLATION ${text}`);
  const { violations, undecided, leaseReads, keyCount } = verdict;
  console.log(
    `${keyCount} keys: ${violations.length} violations, ${undecided.length} undecided, ` +
      `${leaseReads.length} default reads by a deposed leader within its lease (documented)`,
  );
  return violations.length === 0 && undecided.length === 0;
}

function printPorcupine({ failures, counts }: PorcupineVerdict, path: string): boolean {
  for (const text of failures.slice(0, shownMax)) console.log(text);
  console.log(renderCounts(Object.entries(counts)));
  const isGood = failures.length === 0;
  console.log(`${isGood ? "good" : "BAD"}; judge again: npm run torture -- --porcupine on --judge ${path}`);
  return isGood;
}

async function judgeAgain(path: string, { hasPorcupine }: Options): Promise<boolean> {
  if (!hasPorcupine) return print(checkHistory(parseHistory(readFileSync(path, "utf8"))));
  using judge = buildJudge();
  return printPorcupine(await judgeFile(judge.program, path), path);
}

function describeSize(options: Options): string {
  const timing = options.hasDefaultTiming ? "default timing" : "raft_multiplier 1";
  if (options.hasPorcupine) return `${options.histories} histories, ${timing}`;
  if (options.hasRestores) return `${options.rounds} restores`;
  if (options.hasWorkers) return `${options.jobs} jobs`;
  const size = `${options.servers} servers, ${options.seconds} s`;
  return options.hasMirrors || options.hasFederation ? size : `${size}, ${timing}`;
}

async function main(options: Options): Promise<boolean> {
  if (options.judge !== undefined) return judgeAgain(options.judge, options);
  const folder = options.folder ?? mkdtempSync(join(tmpdir(), "proconsul-torture-"));
  console.log(`seed ${options.seed}, ${describeSize(options)}`);
  const startMs = performance.now();
  const say = (line: string): void =>
    console.log(`${((performance.now() - startMs) / 1_000).toFixed(1).padStart(7)} s  ${line}`);
  const ending = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.on(name, () => {
      say(`${name}: ending early, with the servers and networks of this run`);
      ending.abort();
    });
  }
  if (options.hasPorcupine) {
    const verdict = await torturePorcupine({ ...options, folder, say, signal: ending.signal });
    return printPorcupine(verdict, join(folder, "history-N.json"));
  }
  if (options.hasRestores) return tortureRestores({ ...options, folder, say, signal: ending.signal });
  if (options.hasWorkers) return tortureWorkers({ ...options, folder, say, signal: ending.signal });
  if (options.hasMirrors) return tortureMirrors({ ...options, folder, say, signal: ending.signal });
  if (options.hasFederation) return tortureAvailability({ ...options, folder, say, signal: ending.signal });
  const {
    history,
    path,
    rights: permissions,
    health,
    coordination,
    backups,
    storage,
    failovers,
    crashes,
    notRecovered,
  } = await torture({
    ...options,
    folder,
    say,
    signal: ending.signal,
  });
  if (notRecovered !== undefined) console.log(`NOT RECOVERED ${notRecovered}`);
  for (const text of crashes.slice(0, shownMax)) console.log(`CRASH ${text}`);
  for (const text of failovers?.failures.slice(0, shownMax) ?? []) console.log(text);
  if (failovers !== undefined) console.log(renderCounts(Object.entries(failovers.counts)));
  if (storage !== undefined) console.log(renderCounts(Object.entries(storage)));
  for (const text of permissions.violations.slice(0, shownMax)) console.log(`VIOLATION ${text}`);
  if (options.hasAcls)
    console.log(
      `${permissions.useCount} uses of limited tokens: ${permissions.violations.length} violations`,
    );
  for (const text of health?.violations.slice(0, shownMax) ?? []) console.log(`VIOLATION ${text}`);
  if (health !== undefined)
    console.log(`${health.seenCount} health transitions watched: ${health.violations.length} violations`);
  for (const text of backups?.violations.slice(0, shownMax) ?? []) console.log(`VIOLATION ${text}`);
  if (backups !== undefined) console.log(`${backups.count} backups: ${backups.violations.length} violations`);
  for (const text of coordination?.violations.slice(0, shownMax) ?? []) console.log(`VIOLATION ${text}`);
  if (coordination !== undefined) console.log(renderCounts(Object.entries(coordination.counts)));
  const isGood =
    print(checkHistory(history)) &&
    notRecovered === undefined &&
    crashes.length === 0 &&
    permissions.violations.length === 0 &&
    !failovers?.failures.length &&
    !coordination?.violations.length &&
    !health?.violations.length &&
    !backups?.violations.length;
  console.log(`${isGood ? "good" : "BAD"}; judge again: npm run torture -- --judge ${path}`);
  return isGood;
}

let options: Options;
try {
  options = parseOptions(process.argv.slice(2));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(2);
}
process.exit((await main(options)) ? 0 : 1);
