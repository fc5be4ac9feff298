/** Turns the earlier values of a prefix on or off, or lists the rules. */
import { kvHistoryRules, kvKeep, type KvHistoryRule } from "../../../client/kv/history-rules.ts";
import { defaultHistoryRule } from "../../../domain/kv-history-defaults.ts";
import { optionalDurationFlag, optionalUintFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

const flags = {
  ...clientFlags,
  ...serverFlags,
  format: formatFlag,
  "max-age": optionalDurationFlag("Time for which a replaced value is kept; 0s for no limit. Default: 720h."),
  versions: optionalUintFlag("Earlier values per key, up to 1,000. 0 erases them. Default: 10."),
};

type Context = CommandContext<typeof flags>;

function keptOf({ MaxVersions, ListsChanges }: KvHistoryRule): string {
  if (MaxVersions > 0) return `${MaxVersions} ${MaxVersions === 1 ? "value" : "values"}`;
  return ListsChanges ? "changes only" : "nothing";
}

async function listRules(context: Context): Promise<void> {
  const rules = await orFail(
    kvHistoryRules(await connect(context), staleOption(context.flags)),
    (reason) => `Error! Did not list the rules: ${reason}`,
  );
  if (isJsonWanted(context.flags)) return printJson(context, rules);
  context.table([
    ["Prefix", "Keeps", "Max Age", "Max Bytes"],
    ...rules.map((rule) => [
      JSON.stringify(rule.Prefix),
      keptOf(rule),
      rule.MaxAge === "0s" ? "-" : rule.MaxAge,
      rule.MaxBytes === 0 ? "-" : String(rule.MaxBytes),
    ]),
  ]);
}

async function setRule(context: Context, prefix: string): Promise<void> {
  const versions = Number(context.flags.versions ?? defaultHistoryRule.MaxVersions);
  const ageNs = context.flags["max-age"];
  const subject = prefix === "" ? "all keys" : `keys with prefix: ${prefix}`;
  await orFail(
    kvKeep(await connect(context), {
      prefix,
      versions,
      maxAge: ageNs === undefined ? undefined : `${ageNs}ns`,
    }),
    (reason) => `Error! Did not change the history of ${subject}: ${reason}`,
  );
  context.out(
    versions === 0
      ? `Success! Erased the earlier values, and keeping none, of ${subject}`
      : `Success! Keeping ${versions} earlier ${versions === 1 ? "value" : "values"} of ${subject}`,
  );
}

export const kvKeepCommand = defineCommand({
  usage: "kv keep [options] [PREFIX]",
  about: `Keeps the replaced and deleted values of the keys with a prefix, for differences and reverts. Every reader of
these keys, and every backup, then gets those values.

    $ {program} kv keep redis/
    $ {program} kv keep -versions=50 -max-age=2160h redis/
    $ {program} kv keep -versions=0 redis/
    $ {program} kv keep

By default, the history lists who changed a key and when, and keeps no value. -versions=0 returns a prefix to that,
and erases its earlier values. The prefix "" stands for all keys. The rule with the longest prefix applies, in every
namespace. Without a prefix, lists the rules.

Requires Proconsul servers, and with ACLs operator:write, or operator:read to list.`,
  flags,
  run: async (context) => {
    isJsonWanted(context.flags);
    const prefix = takeArgument(context.args, "at-most-one").replace(/^\//u, "");
    if (context.args.length > 0) await setRule(context, prefix);
    else if ((context.flags.versions ?? context.flags["max-age"]) === undefined) await listRules(context);
    else throw new CommandFailure('Error! Missing PREFIX argument. Use "" for all keys');
    return 0;
  },
});
