/** Tries this program on a cluster's data and configuration, before any server runs it. */
import { checkReplay, type ReplayReport } from "../../../client/snapshot/replay.ts";
import { listFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { takeArgument } from "../../command.ts";
import type { ConfigVerdict } from "../../host.ts";
import { loadLiveSnapshot, loadSnapshotFile } from "./state.ts";
import { defineVerdictCommand } from "../../verdict-command.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";
import { announced } from "../../output/progress.ts";

const findingsShownMax = 50;

function replayLines({ counts, refusals, findings }: ReplayReport): readonly string[] {
  const more = findings.length - findingsShownMax;
  return [
    ...Object.entries(counts).map(([kind, count]) => `  ${kind}: ${count}`),
    ...refusals.map((reason) => `Refused: ${reason}`),
    ...findings.slice(0, findingsShownMax).map(({ kind, key, outcome, paths }) => {
      const label = outcome === "dropped" ? "Dropped" : "Changed";
      return `${label}: ${kind} ${key}${paths.length === 0 ? "" : `: ${paths.join(", ")}`}`;
    }),
    ...(more > 0 ? [`${more} more; -format=json lists all`] : []),
  ];
}

function configLines(verdict: ConfigVerdict | undefined): readonly string[] {
  if (verdict === undefined) return [];
  if (verdict.kind === "invalid") return [`Invalid configuration: ${verdict.problem}`];
  return [...verdict.warnings.map((warning) => `Warning: ${warning}`), "The configuration is valid."];
}

export const upgradeCheckCommand = defineVerdictCommand({
  usage: "operator upgrade check [options] [FILE]",
  writes: "nothing",
  about: `Checks that this program can take over a cluster's data.

    $ {program} operator upgrade check
    $ {program} operator upgrade check -config-dir=/etc/proconsul.d backup.snap

Run it with the new program before you upgrade the first server. It restores a snapshot into this program's
state machine, saves it again, and reports what was refused, dropped or changed. Without FILE, it takes the
snapshot from the cluster, which with ACLs requires acl:write. It changes nothing.`,
  exitCodes: {
    0: "all data is kept",
    1: "data would be lost or refused, or the configuration is invalid",
    2: "error",
  },
  flags: {
    ...clientFlags,
    ...serverFlags,
    "config-dir": listFlag("Also validate the agent configuration in this directory. May be repeated."),
    "config-file": listFlag("Also validate this agent configuration file. May be repeated."),
    format: formatFlag,
  },
  run: async (context) => {
    const { flags, host } = context;
    const file = takeArgument(context.args, "at-most-one", "FILE");
    const isJson = isJsonWanted(flags);

    const { index, state } =
      context.args.length === 0
        ? await loadLiveSnapshot(host, await connect(context), staleOption(flags))
        : await loadSnapshotFile(host, file);

    const tools = await host.loadSnapshotTools();
    const report = announced(host, "Step 1 of 4: checking the records", (progress) =>
      checkReplay(state, (given) => {
        progress.announce("Step 2 of 4: restoring the snapshot");
        const store = tools.load(given);
        progress.announce("Step 3 of 4: saving the state");
        const saved = store.save();
        progress.announce("Step 4 of 4: comparing");
        return saved;
      }),
    );

    const paths = [...flags["config-dir"], ...flags["config-file"]];
    const config = paths.length === 0 ? undefined : await host.config.validate(paths, "");
    const isSafe = report.refusals.length + report.findings.length === 0 && config?.kind !== "invalid";
    const program = `Proconsul ${host.build.version}`;

    if (isJson) {
      const Findings = report.findings.map(({ kind, key, outcome, paths: Fields }) => ({
        Kind: kind,
        Key: key,
        Outcome: outcome,
        Fields,
      }));
      const Config =
        config &&
        (config.kind === "valid"
          ? { Valid: true, Warnings: config.warnings }
          : { Valid: false, Error: config.problem });

      const shown = {
        Safe: isSafe,
        Version: host.build.version,
        Index: index,
        Counts: report.counts,
        Refusals: report.refusals,
        Findings,
        Config,
      };
      context.out(JSON.stringify(shown, null, 2));
      return isSafe;
    }

    context.out(`Replayed the snapshot at index ${index} with ${program}:`);
    for (const line of replayLines(report)) context.out(context.inline(line));
    for (const line of configLines(config)) context.out(line);
    context.out(isSafe ? `${program} keeps all of this data.` : "Do not upgrade before this is resolved.");
    return isSafe;
  },
});
