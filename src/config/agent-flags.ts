/** Flags of the `agent` command. Flags that set a key are generated from the key tables. */
import { unreachable } from "../lib/assert.ts";
import {
  listFlag,
  optionalBoolFlag,
  optionalFloatFlag,
  optionalIntFlag,
  optionalStringFlag,
  pairsFlag,
  readFlags,
  type Flag,
  type FlagTable,
  type FlagValues,
  type ReadFlags,
} from "../lib/go/flag-table.ts";
import { argumentHint } from "../lib/go/flag-hints.ts";
import { HelpRequestedError } from "../lib/go/flags.ts";
import { hidden } from "../lib/text/secret-text.ts";
import { allKeys, type KeyInfo } from "./keys/keys.ts";
import { ConfigError } from "./problems.ts";
import { withSetting, type SettingTree, type SettingValue } from "./settings.ts";
import type { ConfigFormat } from "./sources.ts";
import { redactJoin } from "./redact.ts";
import { renderHelp, type HelpPage } from "../lib/go/help-page.ts";

/** Keys that have a flag, by the flag's name. */
const keysByFlag: ReadonlyMap<string, KeyInfo> = new Map(
  allKeys.flatMap((key) => (key.flag === undefined ? [] : [[key.flag, key] as const])),
);

/** Durations stay strings here, so invalid ones are reported together with errors from files. */
function flagOf({ type, help }: KeyInfo): Flag<unknown> {
  // Backquotes are for the reference page.
  const text = help.replaceAll("`", "");
  switch (type) {
    case "bool":
      return optionalBoolFlag(text);
    case "int":
    case "uint":
      return optionalIntFlag(text);
    case "float":
      return optionalFloatFlag(text);
    case "strings":
      return listFlag(text);
    case "map":
      return pairsFlag(text);
    case "string":
    case "duration":
    case "object":
    case "objects":
    case "service":
    case "services":
    case "check":
    case "checks":
      return optionalStringFlag(text);
    default:
      return unreachable(type);
  }
}

/** Flags that set no key, or set one under an old name. */
const ownFlags = {
  "config-dir": listFlag(
    "Directory of configuration files. All .hcl and .json files are read in name order. May be given several times.",
  ),
  "config-file": listFlag("Configuration file. May be given several times."),
  "config-format": optionalStringFlag(
    "Reads configuration files in this format regardless of their extension: json or hcl.",
    "string",
  ),
  dev: optionalBoolFlag("Starts a single in-memory server, for development."),
  "dev-cluster": optionalIntFlag(
    "Starts this number of servers in one process, for testing. Each server's ports are 10 higher than the previous one's. Data is persisted only with -data-dir.",
  ),
  hcl: listFlag("Configuration fragment in HCL, applied last. May be given several times."),
  join: listFlag("Deprecated name of -retry-join."),
  "join-wan": listFlag("Deprecated name of -retry-join-wan."),
  "non-voting-server": optionalBoolFlag("Deprecated name of -read-replica."),
};

/** Every flag of the `agent` command. */
export const agentFlags: FlagTable = {
  ...Object.fromEntries([...keysByFlag].map(([name, key]) => [name, flagOf(key)])),
  ...ownFlags,
};

/** Parsed command line of the `agent` command. */
export interface AgentArgs {
  /** Set by `-h`. All other fields are then ignored. */
  readonly helpWanted: boolean;
  /** Files and directories in the order of the command line. */
  readonly configPaths: readonly string[];
  readonly configFormat: ConfigFormat | undefined;
  readonly devMode: boolean;
  /** Number of servers for `-dev-cluster`; 0 for a single agent. */
  readonly devClusterServers: number;
  /** Configuration fragments from `-hcl`. */
  readonly fragments: readonly string[];
  /** List values, merged before the files. */
  readonly lists: SettingTree;
  /** All other values, merged after the files. */
  readonly values: SettingTree;
  readonly warnings: readonly string[];
}

/** An empty command line, used to validate files. */
export const noArgs: AgentArgs = {
  helpWanted: false,
  configPaths: [],
  configFormat: undefined,
  devMode: false,
  devClusterServers: 0,
  fragments: [],
  lists: {},
  values: {},
  warnings: [],
};

function readFormat(text: string | undefined): ConfigFormat | undefined {
  if (text === undefined || text === "") return undefined;
  if (text === "json" || text === "hcl") return text;
  throw new ConfigError("config: -config-format must be either 'hcl' or 'json'");
}

/** Maps deprecated flags to their current keys. Warns about the same two flags as Consul. */
function migrateDeprecatedFlags(
  values: AgentFlagValues,
  lists: SettingTree,
): { lists: SettingTree; warnings: readonly string[] } {
  let result = lists;
  const warnings: string[] = [];
  for (const [flag, today, key] of [
    ["join", "retry-join", "retry_join"],
    ["join-wan", "retry-join-wan", "retry_join_wan"],
  ] as const) {
    if (values[flag].length === 0) continue;
    result = withSetting(result, key, [...(values[today] as readonly string[]), ...values[flag]]);
    warnings.push(`The flag '-${flag}' is deprecated. Use the '-${today}' flag instead.`);
  }
  return { lists: result, warnings };
}

type AgentFlagValues = FlagValues<typeof ownFlags> & FlagValues<FlagTable>;

/**
 * Parses the arguments after `agent`. Throws `FlagError` for an invalid flag
 * and `ConfigError` for positional arguments.
 */
export function parseAgentArgs(argv: readonly string[]): AgentArgs {
  let read: ReadFlags<FlagTable>;
  try {
    read = readFlags(agentFlags, argv);
  } catch (error) {
    if (error instanceof HelpRequestedError) return { ...noArgs, helpWanted: true };
    throw error;
  }

  const { uses, rest } = read;
  const flags = read.values as AgentFlagValues;
  // An unquoted "provider=… password=…" ends up here, so redact it.
  if (rest.length > 0) {
    const problem = `Unexpected extra arguments: [${redactJoin(withoutSecretFlags(rest).join(" "))}]`;
    const hint = argumentHint({ table: agentFlags, argv, rest });
    throw new ConfigError(hint === undefined ? problem : `${problem}\n${hint}`);
  }

  let lists: SettingTree = {};
  let values: SettingTree = {};
  for (const name of new Set(uses.map(([used]) => used))) {
    const key = keysByFlag.get(name);
    if (key === undefined) continue;
    const value = flags[name] as SettingValue;
    // Nested lists are merged with the values, as in Consul.
    if (key.type === "strings" && !key.path.includes(".")) lists = withSetting(lists, key.path, value);
    else values = withSetting(values, key.path, value);
  }
  const nonVoting = flags["non-voting-server"];
  if (nonVoting !== undefined) values = withSetting(values, "read_replica", nonVoting);

  return {
    helpWanted: false,
    configPaths: uses.flatMap(([name, text]) => (/^config-(?:dir|file)$/u.test(name) ? [text] : [])),
    configFormat: readFormat(flags["config-format"]),
    devMode: flags.dev ?? false,
    devClusterServers: flags["dev-cluster"] ?? 0,
    fragments: flags.hcl,
    values,
    ...migrateDeprecatedFlags(flags, lists),
  };
}

export const agentPage: HelpPage = {
  usage: "agent [options]",
  about: `Runs an agent until it is interrupted.

    $ {program} agent -dev
    $ {program} agent -config-dir=/etc/proconsul.d

An agent is one node of a cluster: a client, or with -server one of the servers that keep the state.`,
  flags: agentFlags,
  exitCodes: { 0: "graceful leave", 1: "failure, or shutdown without a graceful leave" },
};

/** The help page of `agent -help`. */
export function agentHelp(): string {
  return renderHelp(agentPage, "proconsul");
}

/** Hides the values of the flags that may hold secrets. One stray word turns all later flags into arguments. */
function withoutSecretFlags(words: readonly string[]): readonly string[] {
  return words.map((word, at) =>
    /^--?(?:encrypt|hcl)$/u.test(words[at - 1] ?? "")
      ? hidden
      : word.replace(/^(--?(?:encrypt|hcl)=).*/su, `$1${hidden}`),
  );
}
