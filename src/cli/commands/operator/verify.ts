import { StatusError } from "../../../client/http/errors.ts";
import { verifyServers, type Verification } from "../../../client/operator/verify.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { withProgress } from "../../output/progress.ts";

type Comparison = Verification["Servers"][number];

/** Exit code 1 means that the command itself failed. */
const exitCodes: Readonly<Record<string, number>> = { passing: 0, warning: 2, critical: 3 };

function explainFailure(reason: string, error: Error): string {
  const isConsul = error instanceof StatusError && (error.status === 404 || error.status === 501);
  const hint = isConsul ? "\nThe agent and the leader must run Proconsul." : "";
  return `Error verifying the servers: ${reason}${hint}`;
}

export const verifyCommand = defineCommand({
  usage: "operator verify [options]",
  writes: "nothing",
  about: `Compares the log and the state of every server with the leader's, and names the tables that differ.

    $ {program} operator verify

The servers keep serving meanwhile, and no data is changed or repaired. States are compared only between servers of the same release. Servers can agree and still have lost writes, which "{program} operator diagnose" reports. With ACLs enabled, requires operator:write.`,
  exitCodes: {
    0: "all servers hold the same data",
    1: "the leader could not be queried",
    2: "no difference was found, but a server could not be compared",
    3: "servers hold different data",
  },
  flags: { ...clientFlags, datacenter: serverFlags.datacenter, format: formatFlag },
  run: async (context) => {
    takeArgument(context.args, "none");
    const isJson = isJsonWanted(context.flags);
    const client = await connect(context);
    const result = await orFail(
      withProgress(context.host, "Comparing the servers", () => verifyServers(client)),
      explainFailure,
    );
    if (isJson) printJson(context, result);
    else print(context, result);
    return exitCodes[result.Status] ?? 1;
  },
});

function print(
  { out, table, inline }: Pick<CommandContext, "out" | "table" | "inline">,
  result: Verification,
): void {
  const { Status, Leader, Index, Tables, Records, Servers } = result;
  out(inline(`The leader ${Leader} has ${Records} records in ${Tables} tables at index ${Index}.`));
  if (Servers.length === 0) return out("There is no other server to compare with.");
  out("");
  table([
    ["Node", "Log", "State"],
    ...Servers.map((one) => [one.Name, describeLog(one), describeState(one, Index)]),
  ]);
  out("");
  for (const one of Servers) for (const line of describeTables(one, Leader)) out(inline(line));
  if (Status === "critical") {
    out('The servers hold different data. "proconsul operator diagnose" says what to do.');
  } else if (Status === "warning") out("No difference was found, but not every server was compared.");
  else out("All servers hold the same data.");
}

function describeTables({ Name, StateDifferences, LogDiffersFrom }: Comparison, leader: string): string[] {
  const lines = StateDifferences.filter(({ IsOptional }) => !IsOptional).map(
    ({ Table, Records, OwnRecords }) =>
      Records === OwnRecords
        ? `The table ${Table} differs between ${Name} and ${leader} in the content of its records.`
        : `The table ${Table} differs, with ${Records} ${Records === 1 ? "record" : "records"} on ${Name} and ${OwnRecords} on ${leader}.`,
  );
  const optional = StateDifferences.filter(({ IsOptional }) => IsOptional).map(({ Table }) => Table);
  if (optional.length === 0) return lines;
  const fact = `these tables differ between ${Name} and ${leader}, which alone is no mismatch: ${optional.join(", ")}`;
  const isMismatch = lines.length > 0 || LogDiffersFrom !== 0;
  return [
    ...lines,
    `Note: ${fact}.${isMismatch ? "" : " This is normal if the cluster has had older servers."}`,
  ];
}

function describeLog({
  LogDiffersFrom: from,
  LogDiffersThrough: through,
  LogEqualThrough,
}: Comparison): string {
  if (from === 0) return LogEqualThrough === 0 ? "not compared" : `equal through ${LogEqualThrough}`;
  return from === through ? `differs at ${from}` : `differs between ${from} and ${through}`;
}

function describeState({ StateIndex, StateDifferences, Error: error }: Comparison, index: number): string {
  if (StateIndex !== index) return `not compared: ${error || "it has loaded a snapshot meanwhile"}`;
  return StateDifferences.some(({ IsOptional }) => !IsOptional) ? "differs" : "equal";
}
