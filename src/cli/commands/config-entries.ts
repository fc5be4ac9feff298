/** `config read`, `config write`, `config list` and `config delete`. */
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import {
  deleteEntry,
  listEntries,
  entryKeyOf,
  readEntry,
  writeEntry,
  type EntryKey,
} from "../../client/mesh/config-entries.ts";
import { parseEntry } from "../../client/mesh/entry-parser.ts";
import { decodeEntry } from "../../client/mesh/wildcard-reads.ts";
import { readOwnToken } from "../../client/acl/tokens.ts";
import { unlessStatusError } from "../../client/http/errors.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { escapeInline } from "../../lib/text/characters.ts";
import { parseUserJson } from "../../client/json/user-json.ts";
import type { JsonRecord } from "../../client/json/shape.ts";
import { DecodeError } from "../../lib/errors.ts";
import { boolFlag, intFlag, stringFlag } from "../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, staleOption, tenancyFlags } from "../client-flags.ts";
import { connectForList } from "../list-client.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../command.ts";
import { fileSource, loadTextSource, parseSource, sourceName } from "../data-source.ts";
import { formatFlag, printJson, isJsonWanted, jsonOnlyFormatFlag } from "../output/format.ts";
import { readEntryOwner, warnOfDeletion, warnOfOwner, withStoredOwner } from "./config-sync/by-hand.ts";
import { wildcardProblems, type WildcardProblem } from "./intention/wildcards.ts";
import { memberText, requireSameNamespace } from "../file-flags.ts";

const common = { ...clientFlags, ...serverFlags, ...tenancyFlags };
const casFlags = {
  cas: boolFlag("Use check-and-set; requires -modify-index."),
  "modify-index": intFlag("Expected ModifyIndex of the entry. Implies -cas."),
};

const isCasWanted = ({ flags, isGiven }: CommandContext<typeof casFlags>): boolean =>
  isGiven("cas") ? flags.cas : isGiven("modify-index");

function needKind(kind: string): void {
  if (kind === "") throw new CommandFailure("Must specify the -kind parameter");
}

function requireEntryKey({ kind, name }: EntryKey): void {
  needKind(kind);
  if (name === "") throw new CommandFailure("Must specify the -name parameter");
}

const shown = ({ kind, name }: EntryKey): string => `${kind}/${name}`;

/** Parses the config entry in a file, or on stdin for `-`. */
async function entryInFile(
  { host, err }: Pick<CommandContext, "host" | "err">,
  file: string,
): Promise<JsonRecord> {
  const source = fileSource(file);
  const text = await loadTextSource(host, source, "Failed to load data: ");
  const warn = (message: string): void => err(`Warning: ${sourceName(source)}: ${message}`);
  return parseSource(source, "Failed to decode config entry input: ", () => {
    const entry = parseEntry(text, warn);
    if (Object.keys(entry).length === 0) throw new DecodeError("the input contains no config entry");
    if (file.endsWith(".json") && text.trimStart().startsWith("{")) warnUnlessStrictJson(text, warn);
    return entry;
  });
}

/** Consul accepts trailing commas in any entry, but other tools that read a `.json` file do not. */
function warnUnlessStrictJson(text: string, warn: (message: string) => void): void {
  try {
    parseUserJson(text);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    warn(`trailing comma: ${error.message}`);
  }
}

/** Describes the risk of an entry that admits connections without mutual TLS, or lets other entries do so. */
function permissiveTlsWarning(entry: JsonRecord): string | undefined {
  const fields = new Map(
    Object.entries(entry).map(([key, value]) => [key.replaceAll("_", "").toLowerCase(), value]),
  );

  if (fields.get("mutualtlsmode") === "permissive") {
    const services =
      fields.get("kind") === "proxy-defaults" ? "every service without a mode of its own" : "this service";
    return (
      `MutualTLSMode=permissive is insecure: ${services} accepts connections without mutual TLS, ` +
      'which bypass intentions. Set it to "strict" once all callers are in the mesh.'
    );
  }

  if (fields.get("allowenablingpermissivemutualtls") === true) {
    return (
      "AllowEnablingPermissiveMutualTLS=true lets service-defaults and proxy-defaults entries admit " +
      "connections without mutual TLS. Set it to false once no further service needs that."
    );
  }
  return undefined;
}

async function problemsOfWildcards(
  client: HttpClient,
  given: JsonRecord,
): Promise<readonly WildcardProblem[]> {
  if (!["service-intentions", "terminating-gateway"].includes(entryKeyOf(given).kind)) return [];
  const ns = memberText(given, "Namespace") || client.namespace;
  // A request without a namespace uses that of its token.
  const token = ns || client.isAnonymous ? undefined : await unlessStatusError(readOwnToken(client));
  const entry = decodeEntry(given, ns || token?.Namespace || "");
  return entry === undefined ? [] : wildcardProblems(client, [{ entry, isGone: false }], ns);
}

export const configReadCommand = defineCommand({
  usage: "config read [options] -kind <config kind> -name <config name>",
  writes: "nothing",
  about: `Shows a config entry.

    $ {program} config read -kind service-defaults -name web`,
  flags: {
    kind: stringFlag("Kind of the entry."),
    name: stringFlag("Name of the entry."),
    format: jsonOnlyFormatFlag,
    ...common,
  },
  run: async (context) => {
    isJsonWanted(context.flags);
    requireEntryKey(context.flags);
    const client = await connect(context);
    const entry = await orFail(
      readEntry(client, context.flags, staleOption(context.flags)),
      (reason) => `Error reading config entry ${shown(context.flags)}: ${reason}`,
    );
    context.out(stringifyExact(entry, 4));
    return 0;
  },
});

export const configWriteCommand = defineCommand({
  usage: "config write [options] <configuration>",
  writes: "cluster",
  about: `Writes the config entry in a file, which may be HCL or JSON; "-" is standard input.

    $ cat web.hcl
    kind = "service-defaults"
    name = "web"
    protocol = "http"
    $ {program} config write web.hcl

JSON may have trailing commas.`,
  flags: { ...casFlags, ...common },
  run: async (context) => {
    const { args, flags } = context;
    const [file, ...others] = args;
    if (file === undefined || others.length > 0) {
      const what = "exactly one positional argument to specify the config entry to write";
      throw new CommandFailure(`Must provide ${what}`);
    }
    const entry = await entryInFile(context, file);
    requireSameNamespace(context, [memberText(entry, "Namespace")]);
    const entryKey = entryKeyOf(entry);
    const client = await connect(context);
    const failure = (reason: string): string => `Error writing config entry ${shown(entryKey)}: ${reason}`;
    const problems = await orFail(problemsOfWildcards(client, entry), failure);
    const fatal = problems.filter(({ isFatal }) => isFatal).map(({ text }) => failure(escapeInline(text)));
    if (fatal.length > 0) throw new CommandFailure(fatal.join("\n"));

    const marked = await orFail(withStoredOwner(client, entry), failure);
    const isWritten = await orFail(
      writeEntry(client, marked.entry, isCasWanted(context) ? flags["modify-index"] : undefined),
      failure,
    );
    if (!isWritten) throw new CommandFailure(`Config entry not updated: ${shown(entryKey)}`);
    context.out(`Config entry written: ${shown(entryKey)}`);
    warnOfOwner(context, marked.owner);

    const warning = permissiveTlsWarning(entry);
    if (warning !== undefined) context.err(`Warning: ${warning}`);
    for (const { text } of problems) context.err(`Warning: ${escapeInline(text)}`);
    return 0;
  },
});

export const configListCommand = defineCommand({
  usage: "config list [options] -kind <config kind>",
  writes: "nothing",
  about: `Lists the names of the config entries of a kind.

    $ {program} config list -kind service-defaults`,
  flags: {
    kind: stringFlag("Kind of the entries."),
    filter: stringFlag("Filter expression for the entries."),
    format: formatFlag,
    ...common,
  },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { flags } = context;
    needKind(flags.kind);
    const client = await connectForList(context);
    const entries = await orFail(
      listEntries(client, flags, staleOption(flags)),
      (reason) => `Error listing config entries for kind ${JSON.stringify(flags.kind)}: ${reason}`,
    );
    // Not the whole entries: some hold private keys, which a list of names must not reveal.
    if (isJson) {
      printJson(
        context,
        entries.map(({ Kind, Name, CreateIndex, ModifyIndex }) => ({ Kind, Name, CreateIndex, ModifyIndex })),
      );
    } else for (const entry of entries) context.out(context.inline(entryKeyOf(entry).name));
    return 0;
  },
});

export const configDeleteCommand = defineCommand({
  usage: "config delete [options] ([-kind <config kind> -name <config name>] | [-f FILENAME])",
  writes: "cluster",
  ignoresArguments: true,
  about: `Deletes a config entry.

    $ {program} config delete -kind service-defaults -name web`,
  flags: {
    filename: stringFlag("File with the entry, instead of kind and name."),
    kind: stringFlag("Kind of the entry."),
    name: stringFlag("Name of the entry."),
    ...casFlags,
    ...common,
  },
  run: async (context) => {
    const { flags } = context;
    const isFile = flags.filename !== "";
    if (isFile && flags.kind + flags.name !== "") {
      throw new CommandFailure("filename can't be used with kind or name");
    }
    if (flags.filename + flags.kind + flags.name === "") {
      throw new CommandFailure("Must specify the -kind or -filename parameter");
    }
    if (!isFile) requireEntryKey(flags);
    if (isCasWanted(context) && flags["modify-index"] === 0) {
      throw new CommandFailure("Must specify a -modify-index greater than 0 with -cas");
    }
    const index = flags["modify-index"] === 0 ? undefined : flags["modify-index"];
    if (!flags.cas && index !== undefined) {
      context.err("Warning: Cannot specify -modify-index without -cas. Continuing as with -cas.");
    }

    const entry = isFile ? await entryInFile(context, flags.filename) : {};
    const entryKey = isFile ? entryKeyOf(entry) : flags;
    const named = memberText(entry, "Namespace");
    requireSameNamespace(context, [named]);
    const client = await connect({ ...context, flags: { ...flags, namespace: named || flags.namespace } });
    const failure = (reason: string): string => `Error deleting config entry ${shown(entryKey)}: ${reason}`;
    const owner = await orFail(readEntryOwner(client, entryKey), failure);
    const isGone = await orFail(deleteEntry(client, entryKey, index), failure);
    if (!isGone) throw new CommandFailure(`Config entry not deleted: ${shown(entryKey)}`);
    context.out(`Config entry deleted: ${shown(entryKey)}`);
    warnOfDeletion(context, owner);
    return 0;
  },
});
