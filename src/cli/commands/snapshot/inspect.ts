/** Shows what a snapshot holds, without an agent. */
import { SnapshotStatsReader } from "../../../client/operator/snapshot-stats.ts";
import { defineCommand, takeArgument } from "../../command.ts";
import { boolFlag, intFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { readSnapshotFile } from "./file.ts";
import { renderSnapshot, type SnapshotReport } from "./text.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";

export const snapshotInspectCommand = defineCommand({
  usage: "snapshot inspect [options] FILE",
  writes: "nothing",
  about: `Shows the record types in a snapshot file, and their sizes.

    $ {program} snapshot inspect backup.snap
    $ {program} snapshot inspect -kvdetails -kvdepth=3 backup.snap

FILE is one that "{program} snapshot save" wrote, or a state.bin of a server's own snapshots.`,
  flags: {
    kvdetails: boolFlag("Show the size of each KV prefix."),
    kvdepth: intFlag("With -kvdetails: number of path segments that form a prefix.", 2),
    kvfilter: stringFlag("With -kvdetails: only keys that start with this."),
    format: formatFlag,
  },
  flagErrorLine: (message) => message,
  run: async (context) => {
    const { flags, host } = context;
    const file = takeArgument(context.args, "one", "FILE");

    const stats = new SnapshotStatsReader(
      flags.kvdetails ? { depth: flags.kvdepth, prefix: flags.kvfilter } : undefined,
    );
    const meta = await readSnapshotFile(host, file, {
      onState: (chunk) => stats.push(chunk),
      onEnd: () => stats.end(),
    });
    const unknown = stats.unknownRecords();
    if (unknown !== undefined) context.err(`Warning: ${unknown}.`);

    const total = (sums: readonly { readonly Sum: number }[]): number =>
      sums.reduce((sum, one) => sum + one.Sum, 0);
    const byKey = stats.byKey();
    const report: SnapshotReport = {
      Meta: meta,
      Stats: stats.byType(),
      StatsKV: byKey.length === 0 ? null : byKey,
      TotalSize: total(stats.byType()),
      TotalSizeKV: total(byKey),
    };

    const isJson = isJsonWanted(
      flags,
      `Error outputting enhanced snapshot data: Unknown format: ${flags.format}`,
    );
    context.out(isJson ? JSON.stringify(report, null, 3) : renderSnapshot(report, context.inline));
    return 0;
  },
});
