/** Lists and compares the versions of a key, or lists deleted keys. */
import type { HttpClient } from "../../../client/http/http-client.ts";
import {
  kvAllDeletedKeys,
  kvVersion,
  kvVersions,
  type KvChange,
  type KvVersion,
} from "../../../client/kv/history.ts";
import { boolFlag, optionalUintFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { connectForList } from "../../list-client.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { printable } from "../health/check-output.ts";
import { diffVersions, versionTime } from "./diff.ts";
import { unkeptAdvice } from "./unkept.ts";
import { writeValue } from "../../output/terminal.ts";
import { formatFlag, isJsonWanted, jsonTime, printJson } from "../../output/format.ts";
import { withProgress } from "../../output/progress.ts";

const flags = {
  ...clientFlags,
  ...tenancyFlags,
  format: formatFlag,
  ...serverFlags,
  deleted: boolFlag("List the deleted keys that start with the prefix."),
  diff: boolFlag(
    "Show each change as a unified diff. With -version, compare that version with the current one.",
  ),
  to: optionalUintFlag(
    "Version to compare with instead of the current one, together with -diff and -version.",
  ),
  version: optionalUintFlag("Print the value of this version."),
};

type Context = CommandContext<typeof flags>;

const explain = (reason: string): string => `Error querying Consul agent: ${reason}`;
const heads = ["Operation", "Time", "By", "Size"];
const notRecorded: Readonly<Record<string, string>> = {
  changes: 'Earlier values of this key are not kept. "kv keep" turns that on.',
  off: "The history is turned off for this key.",
  "mixed-cluster": "No history is recorded until all servers run a current Proconsul.",
};

const leftoversNotice =
  'Some earlier values are still stored, and "kv purge" removes them. To keep further ones, run "kv keep".';

const isValueKept = ({ Deleted, ValueOmitted }: KvVersion): boolean => !Deleted && !ValueOmitted;

function cells(change: KvChange): readonly string[] {
  const size = change.ValueOmitted ? "not kept" : String(change.Size);
  return [change.Operation, versionTime(change), printable(change.Author || change.AccessorID) || "-", size];
}

function versionJson(version: KvVersion, { withValue }: { readonly withValue: boolean }): object {
  return {
    ...version,
    Time: jsonTime(version.Time),
    Value: withValue ? version.Value.toBase64() : undefined,
  };
}

async function listDeleted(context: Context, client: HttpClient, prefix: string): Promise<void> {
  const { found: keys } = await orFail(
    withProgress(context.host, "Listing deleted keys", () =>
      kvAllDeletedKeys(client, prefix, { ...staleOption(context.flags), all: true }),
    ),
    explain,
  );
  if (isJsonWanted(context.flags)) {
    return printJson(
      context,
      keys.map((one) => ({ ...one, Time: jsonTime(one.Time), ExpiresAt: jsonTime(one.ExpiresAt) })),
    );
  }
  if (keys.length === 0) return context.err(`No deleted keys with prefix: ${prefix}`);
  const rows = keys.map((one) => [one.Key, String(one.LastVersion), ...cells(one)]);
  context.table([["Key", "Last Version", ...heads], ...rows]);
}

function missingVersion(key: string, version: bigint): CommandFailure {
  return new CommandFailure(`Error! Key ${key} has no version ${version}`);
}

function unkeptVersion({ host }: Context, { Key, Version }: KvChange): CommandFailure {
  return new CommandFailure(
    `Error! The value of version ${Version} of ${Key} was not kept. ${unkeptAdvice(host)}`,
  );
}

async function printValue(context: Context, client: HttpClient, Key: string): Promise<void> {
  const { version = 0n } = context.flags;
  const wanted = { Key, Version: Number(version) };
  const found = await orFail(kvVersion(client, wanted, staleOption(context.flags)), explain);
  if (found === undefined) {
    const listed = await orFail(kvVersions(client, Key, staleOption(context.flags)), explain);
    const unkept = listed.found.find(({ Version }) => Version === wanted.Version);
    throw unkept === undefined ? missingVersion(Key, version) : unkeptVersion(context, unkept);
  }
  if (found.Deleted) throw new CommandFailure(`Error! Version ${version} of ${Key} is a deletion`);
  if (isJsonWanted(context.flags)) return printJson(context, versionJson(found, { withValue: true }));
  writeValue(context.host.stdout, found.Value);
  context.host.stdout.write("\n");
}

function printDiffs(context: Context, key: string, versions: readonly KvVersion[]): void {
  const { version, to } = context.flags;
  const numbered = (wanted: bigint): KvVersion => {
    const found = versions.find(({ Version }) => Version === Number(wanted));
    if (found === undefined) throw missingVersion(key, wanted);
    if (found.ValueOmitted) throw unkeptVersion(context, found);
    return found;
  };
  const changes =
    version === undefined
      ? versions.map((after, at) => ({ before: versions[at + 1], after }))
      : [{ before: numbered(version), after: numbered(to ?? BigInt(versions[0]?.Version ?? 0)) }];
  const diffs = changes.map(({ before, after }) => ({
    Key: key,
    FromVersion: before?.Version ?? 0,
    ToVersion: after.Version,
    Diff: diffVersions(before, after).join("\n"),
  }));
  if (isJsonWanted(context.flags)) printJson(context, diffs);
  else context.out(diffs.map(({ Diff }) => Diff).join("\n\n"));
}

/** Adds the values, which come in a list of their own that lacks the other versions. */
async function withValues(
  { flags: given }: Context,
  client: HttpClient,
  { key, versions }: { readonly key: string; readonly versions: readonly KvVersion[] },
): Promise<readonly KvVersion[]> {
  const options = { ...staleOption(given), withValues: true };
  const { found } = await orFail(kvVersions(client, key, options), explain);
  return versions.map(
    (one) => found.find(({ Version }) => Version === one.Version) ?? { ...one, ValueOmitted: !one.Deleted },
  );
}

async function listVersions(context: Context, client: HttpClient, key: string): Promise<void> {
  const { diff } = context.flags;
  const { found, recording } = await orFail(kvVersions(client, key, staleOption(context.flags)), explain);
  const hasLeftovers = recording === "changes" && found.slice(1).some(isValueKept);
  const notice = hasLeftovers ? leftoversNotice : notRecorded[recording];
  if (notice !== undefined) context.err(notice);
  if (found.length === 0) throw new CommandFailure(`Error! No key or history exists at: ${key}`);
  if (diff) printDiffs(context, key, await withValues(context, client, { key, versions: found }));
  else if (isJsonWanted(context.flags)) {
    printJson(
      context,
      found.map((one) => versionJson(one, { withValue: false })),
    );
  } else context.table([["Version", ...heads], ...found.map((one) => [String(one.Version), ...cells(one)])]);
}

export const kvHistoryCommand = defineCommand({
  usage: "kv history [options] KEY_OR_PREFIX",
  writes: "nothing",
  about: `Lists the versions of a key, newest first, with the time of each change and the name or accessor ID of the
token that made it.

    $ {program} kv history redis/config
    $ {program} kv history -diff redis/config
    $ {program} kv history -version=41 redis/config
    $ {program} kv history -deleted redis/

Requires Proconsul servers. Earlier values, and so differences, need a rule from "{program} kv keep".`,
  flags,
  run: async (context) => {
    isJsonWanted(context.flags);
    const { deleted, diff, version, to } = context.flags;
    const key = takeArgument(context.args, "at-most-one").replace(/^\//u, "");
    if (key === "" && !deleted) throw new CommandFailure("Error! Missing KEY argument");
    if (deleted && (diff || version !== undefined)) {
      throw new CommandFailure("Cannot specify -deleted with -diff or -version!");
    }
    if (to !== undefined && (!diff || version === undefined)) {
      throw new CommandFailure("Cannot specify -to without -diff and -version!");
    }
    const client = await connectForList(context);
    const show = deleted ? listDeleted : version !== undefined && !diff ? printValue : listVersions;
    await show(context, client, key);
    return 0;
  },
});
