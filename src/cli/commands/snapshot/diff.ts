/** Compares two snapshots, or a snapshot with the cluster. */
import { diffStates } from "../../../client/snapshot/diff.ts";
import { itemKinds } from "../../../client/snapshot/items.ts";
import { anyNamespace, foldNamespace } from "../../../domain/namespaces.ts";
import { boolFlag, listFlag } from "../../../lib/go/flag-table.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";
import { clientFlags, connect, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure } from "../../command.ts";
import { differenceLines, showDifference } from "./diff-text.ts";
import { decodeItems, loadLiveSnapshot, loadSnapshotFile, parseKinds, parsePrefixes } from "./state.ts";
import { defineVerdictCommand } from "../../verdict-command.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";
import { announced } from "../../output/progress.ts";

export const snapshotDiffCommand = defineVerdictCommand({
  usage: "snapshot diff [options] OLD [NEW]",
  writes: "nothing",
  about: `Lists what was added (+), removed (-) or changed (~) between two snapshots, by kind and key.

    $ {program} snapshot diff monday.snap tuesday.snap
    $ {program} snapshot diff -prefix=app/ -show-values monday.snap

Without NEW, compares with the cluster, which with ACLs requires acl:write.

Raft indexes, tombstones and network coordinates do not count. Compares all namespaces, unless -namespace selects one.`,
  exitCodes: { 0: "nothing differs", 1: "something differs", 2: "error" },
  flags: {
    ...clientFlags,
    ...tenancyFlags,
    ...serverFlags,
    kind: listFlag(
      "Compare only this kind, such as kv, config, intentions, acl or catalog. May be repeated.",
    ),
    prefix: listFlag("Compare only the KV keys that start with this. May be repeated."),
    "show-values": boolFlag("Show the values of fields and of KV keys. Tokens and private keys stay hidden."),
    "show-secrets": boolFlag("Show all values, including tokens, private keys and other credentials."),
    format: formatFlag,
  },
  run: async (context) => {
    const { flags, host, args } = context;
    const [oldFile, newFile] = args;
    if (oldFile === undefined) throw new CommandFailure("Missing OLD argument");
    if (args.length > 2) throw new CommandFailure(`Too many arguments (expected 1 or 2, got ${args.length})`);
    const isJson = isJsonWanted(flags);
    const selection = { kinds: parseKinds(flags.kind, itemKinds), prefixes: parsePrefixes(flags.prefix) };

    const old = await loadSnapshotFile(host, oldFile);
    const now =
      newFile === undefined
        ? await loadLiveSnapshot(host, await connect(context), staleOption(flags))
        : await loadSnapshotFile(host, newFile);

    const disclosure = flags["show-secrets"] ? "secrets" : flags["show-values"] ? "values" : "names";
    const namespace = foldNamespace(flags.namespace ?? anyNamespace);
    const [before, after] = [
      await decodeItems(host, old, namespace),
      await decodeItems(host, now, namespace),
    ];
    const shown = announced(host, "Comparing", () =>
      diffStates(before, after, selection).map((difference) => showDifference(difference, disclosure)),
    );

    if (isJson) {
      context.out(stringifyExact({ OldIndex: old.index, NewIndex: now.index, Differences: shown }, 2));
    } else for (const line of shown.flatMap(differenceLines)) context.out(context.inline(line));
    return shown.length === 0;
  },
});
