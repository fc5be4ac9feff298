/** Prints the records of a snapshot, without an agent. */
import { parseExactJson } from "../../../lib/text/exact-json.ts";
import { snapshotMetaJson } from "../../../client/operator/snapshot-archive.ts";
import { SnapshotDecoder, type RecordJson } from "../../../client/operator/snapshot-records.ts";
import { redacted } from "../../../config/redact.ts";
import type { SettingValue } from "../../../config/settings.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";
import { CommandFailure, defineCommand, takeArgument } from "../../command.ts";
import { readSnapshotFile } from "./file.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";

/** Record types whose `Key` is a name, and which hold no secret of the cluster itself. */
const plainTypes: ReadonlySet<string> = new Set(["KVS", "Tombstone", "Index"]);

/** Redacts by field name. A record without a schema is hidden entirely, since its secrets cannot be located. */
function withoutSecrets({ name, json, hasSchema }: RecordJson): string {
  if (!hasSchema) return '"hidden"';
  if (plainTypes.has(name)) return json;
  const data = parseExactJson(json) as SettingValue;
  if (name !== "SystemMetadata") return stringifyExact(redacted("", data));
  const entry = data as { readonly Key: string; readonly Value: string };
  return stringifyExact({ ...entry, Value: redacted(entry.Key, entry.Value) });
}

const recordJson = (Type: string, json: string, Namespace: string | undefined): string =>
  `{"Data":${json},${JSON.stringify({ Type, Namespace }).slice(1)}`;

export const snapshotDecodeCommand = defineCommand({
  usage: "snapshot decode [options] FILE",
  writes: "nothing",
  about: `Prints the records of a snapshot as JSON, one per line.

    $ {program} snapshot decode backup.snap

FILE is one that "{program} snapshot save" wrote, or a state.bin of a server's own snapshots. Tokens,
private keys and records of unknown types are hidden unless -show-secrets is given. KV values are always
shown, in base64.

Other fields whose names suggest a credential are hidden too.`,
  flags: {
    format: {
      ...formatFlag,
      help: "Output format: pretty (the default) for one record per line, or json for one array.",
    },
    "show-secrets": boolFlag("Show tokens, private keys and other credentials."),
  },
  flagErrorLine: (message) => message,
  run: async ({ flags, host, args }) => {
    const file = takeArgument(args, "one", "FILE");
    const isJson = isJsonWanted(flags);

    let count = 0;
    const line = (name: string, json: string, namespace?: string): string => {
      count += 1;
      const text = recordJson(name, json, namespace);
      return isJson ? `${count === 1 ? "[" : ","}\n${text}` : `${text}\n`;
    };

    const decoder = new SnapshotDecoder();
    const dataOf = flags["show-secrets"] ? ({ json }: RecordJson): string => json : withoutSecrets;
    const print = (records: readonly RecordJson[]): void =>
      host.stdout.write(
        records.map((record) => line(record.name, dataOf(record), record.namespace)).join(""),
      );

    await readSnapshotFile(host, file, {
      isQuiet: host.stdout.isTerminal === true,
      onMeta: (text) => host.stdout.write(line("SnapshotHeader", snapshotMetaJson(text))),
      onState: async (chunk) => {
        print(decoder.push(chunk));
        // Backpressure: the output of a large snapshot must not pile up in memory.
        const problem = await host.flush();
        if (problem !== undefined) throw new CommandFailure(`Error writing the records: ${problem}`);
      },
      onEnd: () => decoder.end(),
    });
    if (isJson) host.stdout.write(count === 0 ? "[]\n" : "\n]\n");
    return 0;
  },
});
