/** `operator recover`: inspects stopped servers, plans a recovery from their logs and applies it. */
import type { Reader } from "../../../client/json/reader.ts";
import { parseUserJson } from "../../../client/json/user-json.ts";
import { boolFlag, listFlag, mapFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { parseHostPort } from "../../../lib/net.ts";
import { decodeTextFile } from "../../../lib/text/text-file.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { confirm } from "../../confirm.ts";
import type { CliHost } from "../../host.ts";
import {
  addressesToProbe,
  checkApplicable,
  planRecovery,
  recoveryFiles,
  sourceOf,
  toRecoveryPlan,
  type RecoveryPlan,
} from "../../recovery/plan.ts";
import { toNamedReport, type NamedReport, type StoppedServer } from "../../recovery/report.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";
import { withProgress } from "../../output/progress.ts";

const probeTimeoutMs = 2_000;
const ignoreFlag = listFlag(
  "RPC address that accepts connections, but not as a server of this cluster. May be given several times.",
);

type Output = Pick<CommandContext, "out" | "table" | "inline">;

export const recoverInspectCommand = defineCommand({
  usage: "operator recover inspect [options] DATA-DIR",
  writes: "nothing",
  about: `Shows the ID, last log entry, snapshot and Raft configuration of a stopped server.

    $ {program} operator recover inspect -format=json /var/lib/proconsul > server1.json

Changes nothing.

Reads a copy of the log and snapshots in the temporary directory, which needs that much space.`,
  flags: { format: formatFlag },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const report = await inspect(context.host, takeArgument(context.args, "one", "DATA-DIR"));
    if (isJson) context.out(JSON.stringify(report, null, 2));
    else printReport(context, report);
    return 0;
  },
});

export const recoverPlanCommand = defineCommand({
  usage: "operator recover plan [options] DATA-DIR|REPORT...",
  writes: "nothing",
  about: `Compares the surviving servers, names the newest log and states what may be lost.

    $ {program} operator recover plan -format=json -lost=10.0.0.2:8300 -lost=10.0.0.3:8300 server1.json > plan.json

Changes nothing. With -format=json it prints the plan for "apply", and the explanation goes to stderr.

Reports and plans may be UTF-8 or UTF-16, as PowerShell writes them.`,
  flags: {
    format: formatFlag,
    lost: listFlag("Name, ID or RPC address of a server whose data is gone. May be given several times."),
    address: mapFlag("New RPC address of a survivor, as ID=HOST:PORT. May be given several times."),
    "ignore-address": ignoreFlag,
  },
  run: async (context) => {
    const { host, flags, args } = context;
    const isJson = isJsonWanted(flags);
    if (args.length === 0) throw new CommandFailure("Missing DATA-DIR or REPORT argument");
    const reports: NamedReport[] = [];
    for (const path of args) reports.push(await loadReport(host, path));
    const plan = await orRefuse(() => planRecovery({ reports, lost: flags.lost, addresses: flags.address }));
    await requireStopped(host, addressesToProbe(plan), flags["ignore-address"]);
    for (const line of explain(plan)) (isJson ? context.err : context.out)(context.inline(line));
    if (isJson) context.out(JSON.stringify(plan, null, 2));
    else context.out('\nSave the plan with -format=json, and run "operator recover apply" on each survivor.');
    return 0;
  },
});

export const recoverApplyCommand = defineCommand({
  usage: "operator recover apply [options] -plan=FILE DATA-DIR",
  writes: "cluster",
  about: `Prepares a stopped server for a recovery: copies its raft directory, and writes raft/peers.json.

    $ {program} operator recover apply -plan=plan.json /var/lib/proconsul

Apply the same plan to all survivors before you start any of them.`,
  flags: {
    plan: stringFlag('File from "operator recover plan -format=json". Required.', { valueName: "file" }),
    yes: boolFlag("Does not ask for confirmation."),
    "ignore-address": ignoreFlag,
  },
  run: async (context) => {
    const { host, flags, out } = context;
    const path = takeArgument(context.args, "one", "DATA-DIR");
    if (flags.plan === "") throw new CommandFailure("Missing the required -plan flag");

    const plan = await readJson(host, flags.plan, toRecoveryPlan);
    using server = await openServer(host, path);
    const { ID, Pending } = server.report;
    await orRefuse(() => checkApplicable(plan, server.report));
    if (Pending === plan.ID) {
      out(`Plan ${plan.ID} is already applied here. It takes effect at the next start.`);
      return 0;
    }

    await requireStopped(host, addressesToProbe(plan, ID), flags["ignore-address"]);
    for (const line of explain(plan)) out(context.inline(line));
    out(
      ID === sourceOf(plan).ID
        ? "\nThis server keeps its log, and becomes the only voter until the others have caught up."
        : "\nThis server's state will be replaced by that of the newest log.",
    );
    if (!flags.yes) await confirm(host);

    const stamp = new Date(host.clock.wallMs()).toISOString().replaceAll(/[-:.]/gu, "");
    const copy = await orFail(
      withProgress(host, "Copying the raft directory", () => server.backUp(`raft.before-recovery-${stamp}`)),
      (reason) => `Error copying: ${reason}`,
    );
    out(`Saved a copy of the raft directory: ${copy}`);

    await orFail(server.schedule(recoveryFiles(plan)), (reason) => `Error applying the plan: ${reason}`);
    out("Wrote raft/peers.json. Start the survivors once the plan is applied to all of them.");
    return 0;
  },
});

function openServer(host: CliHost, path: string): Promise<StoppedServer> {
  const opening = withProgress(host, "Reading the data directory", () => host.openStoppedServer(path));
  return orFail(opening, (reason) => `Error reading ${path}: ${reason}`);
}

async function inspect(host: CliHost, path: string): Promise<NamedReport> {
  using server = await openServer(host, path);
  return server.report;
}

async function loadReport(host: CliHost, path: string): Promise<NamedReport> {
  const isDirectory = await host.files.exists(`${path}/.`);
  return isDirectory ? inspect(host, path) : readJson(host, path, toNamedReport);
}

function readJson<T extends { readonly ID: string }>(
  host: CliHost,
  path: string,
  read: Reader<T>,
): Promise<T> {
  const load = async (): Promise<T> => {
    const value = read(parseUserJson(decodeTextFile(await host.files.read(path))));
    if (value.ID === "") throw new CommandFailure(`Error reading ${path}: it has no ID`);
    return value;
  };
  return orFail(load(), (reason) => `Error reading ${path}: ${reason}`);
}

function orRefuse<T>(step: () => T): Promise<T> {
  return orFail(Promise.try(step), (reason) => `Refused: ${reason}`);
}

/** A running server may be part of the old quorum, or its leader. */
async function requireStopped(
  host: CliHost,
  addresses: readonly string[],
  ignored: readonly string[],
): Promise<void> {
  const probes = addresses.map(async (address) => {
    const to = ignored.includes(address) ? undefined : parseHostPort(address);
    return to !== undefined && (await host.canConnect(to, probeTimeoutMs)) ? [address] : [];
  });
  const running = (await Promise.all(probes)).flat();
  if (running.length === 0) return;
  throw new CommandFailure(
    `Refused: a server is still running at ${running.join(", ")}, and recovering beside it would split the cluster. ` +
      'Run "operator diagnose" there. If the quorum is lost, stop it and include its current report in the plan.',
  );
}

function printReport({ out, table }: Output, report: NamedReport): void {
  const nameOf = (id: string): string => report.Servers.find(({ ID }) => ID === id)?.Name ?? "-";
  table([
    ["ID", report.ID],
    ["Node", nameOf(report.ID)],
    ["Term", String(report.Term)],
    ["Last entry", `index ${report.LastIndex}, term ${report.LastTerm}`],
    ["Snapshot", report.SnapshotIndex === 0 ? "none" : `index ${report.SnapshotIndex}`],
    ...(report.Pending === "" ? [] : [["Pending recovery", report.Pending]]),
  ]);
  out("");
  table([
    ["Member", "Address", "Voter", "Node"],
    ...report.Configuration.map((one) => [one.ID, one.Address, String(one.Voter), nameOf(one.ID)]),
  ]);
  out(
    report.Pending === ""
      ? '\nTo recover, save each survivor\'s report with -format=json, and pass them all to "operator recover plan".'
      : "\nThe pending recovery takes effect when this server starts.",
  );
}

function explain(plan: RecoveryPlan): readonly string[] {
  const source = sourceOf(plan);
  const voters = source.Configuration.filter(({ Voter }) => Voter);
  const survivingCount = voters.filter(({ ID }) => plan.Survivors.some((one) => one.ID === ID)).length;
  return [
    `Plan ${plan.ID}`,
    ...plan.Survivors.map(
      (one) =>
        `  ${one === source ? "keep   " : "replace"}  ${one.ID}  ${one.Address}  last entry ${one.LastIndex} of term ${one.LastTerm}`,
    ),
    ...plan.Lost.map(({ ID, Address }) => `  lost     ${ID}  ${Address}`),
    `The newest log is on ${source.Address}. It has every acknowledged write that any survivor has.`,
    describeLoss(source.LastIndex, voters.length - survivingCount, survivingCount),
    "Entries of that log that were never acknowledged take effect too.",
    ...(2 * survivingCount > voters.length
      ? ["The survivors are a quorum. Starting them unchanged should elect a leader without a recovery."]
      : []),
  ];
}

/**
 * Every acknowledged write is on a majority, so it is on a survivor unless the lost voters could form one. Half of the
 * voters can: a configuration with one voter more or less takes effect when the leader appends it (Ongaro 2014, §4.1).
 */
function describeLoss(lastIndex: number, lostCount: number, survivingCount: number): string {
  if (lostCount < survivingCount) return "No acknowledged write is lost: the lost voters were not a quorum.";
  const reason =
    lostCount > survivingCount
      ? "the lost voters were a quorum, and could acknowledge writes by themselves"
      : "the lost voters were half of all, and became a quorum if their leader added or removed a voter";
  return `Writes after index ${lastIndex} may be lost: ${reason}.`;
}
