/** Turns the earlier values of a prefix on or off, or lists the rules. */
import {
  kvHistoryRules,
  kvKeep,
  type KvHistoryRule,
  type KvKeepOptions,
} from "../../../client/kv/history-rules.ts";
import { StatusError, UnsupportedError } from "../../../client/http/errors.ts";
import { defaultHistoryRule } from "../../../domain/kv-history-defaults.ts";
import { optionalDurationFlag, optionalUintFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

const flags = {
  ...clientFlags,
  ...serverFlags,
  format: formatFlag,
  "max-age": optionalDurationFlag(
    "Time for which a replaced value is kept; 0s for no limit. Default: unchanged, at first 720h.",
  ),
  versions: optionalUintFlag(
    "Earlier values per key, up to 1,000. 0 erases them. Default: unchanged, at first 10.",
  ),
};

type Context = CommandContext<typeof flags>;
type Plan = KvKeepOptions & { readonly versions: number };

function keptOf({ MaxVersions, ListsChanges }: KvHistoryRule): string {
  if (MaxVersions > 0) return `${MaxVersions} ${MaxVersions === 1 ? "value" : "values"}`;
  return ListsChanges ? "changes only" : "nothing";
}

/** An agent that lacks the route reports only an unknown path. */
function explainOlderAgent(error: unknown): never {
  if (!(error instanceof StatusError) || error.status !== 404) throw error;
  throw new UnsupportedError(
    "this agent runs Consul or an earlier release. Upgrade it, or use an upgraded agent",
  );
}

async function listRules(context: Context): Promise<void> {
  const rules = await orFail(
    kvHistoryRules(await connect(context), staleOption(context.flags)).catch(explainOlderAgent),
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

/** Takes omitted limits from the rule that applies to `prefix`, since the defaults could drop its values. */
function planRule({ flags: given }: Context, prefix: string, rules: readonly KvHistoryRule[]): Plan {
  // The rules are sorted, so the last match is the longest.
  const current = rules.findLast(({ Prefix }) => prefix.startsWith(Prefix));
  const versions = Number(given.versions ?? (current?.MaxVersions || defaultHistoryRule.MaxVersions));
  // The limits of a mere list of changes do not suit values, nor the reverse.
  const base = (current?.MaxVersions === 0) === (versions === 0) ? current : undefined;
  return {
    prefix,
    versions,
    maxAge: given["max-age"] === undefined ? base?.MaxAge : `${given["max-age"]}ns`,
    maxBytes: base?.Prefix === prefix ? base.MaxBytes : undefined,
  };
}

async function setRule(context: Context, prefix: string): Promise<void> {
  const subject = prefix === "" ? "all keys" : `keys with prefix: ${prefix}`;
  const describe = (reason: string): string => `Error! Did not change the history of ${subject}: ${reason}`;
  const client = await connect(context);
  const rules = await orFail(kvHistoryRules(client).catch(explainOlderAgent), describe);
  const plan = planRule(context, prefix, rules);
  await orFail(kvKeep(client, plan).catch(explainOlderAgent), describe);

  const { versions } = plan;
  context.out(
    versions === 0
      ? `Success! Erased the earlier values, and keeping none, of ${subject}`
      : `Success! Keeping ${versions} earlier ${versions === 1 ? "value" : "values"} of ${subject}`,
  );
  for (const rule of rules) {
    if (rule.Prefix === prefix || !rule.Prefix.startsWith(prefix) || rule.MaxVersions === versions) continue;
    context.out(`Except under ${JSON.stringify(rule.Prefix)}, whose own rule keeps ${keptOf(rule)}`);
  }
}

export const kvKeepCommand = defineCommand({
  usage: "kv keep [options] [PREFIX]",
  writes: "cluster",
  about: `Keeps the replaced and deleted values of the keys with a prefix, for differences and reverts.

    $ {program} kv keep redis/
    $ {program} kv keep -versions=50 -max-age=2160h redis/
    $ {program} kv keep -versions=0 redis/
    $ {program} kv keep

Every reader of these keys, and every backup, then gets those values.

By default, the history lists who changed a key and when, and keeps no value. -versions=0 returns a prefix to that,
and erases its earlier values. The prefix "" stands for all keys. The rule with the longest prefix applies, in every
namespace. A limit that you omit stays as it is for the prefix. Without a prefix, lists the rules.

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
