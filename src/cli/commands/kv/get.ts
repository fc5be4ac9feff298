/** Reads a key, a tree of keys, or key names. Values are written as raw bytes. */
import type { HttpClient, ReadOptions } from "../../../client/http/http-client.ts";
import { kvGet, kvKeys, kvList, type KvPair } from "../../../client/kv/kv.ts";
import { kvGetAt, kvRange, kvRangeKeys, type KvRangeOptions } from "../../../client/kv/ranges.ts";
import { clientFlags, connect, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { connectForList } from "../../list-client.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { boolFlag, intFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { renderPairHead } from "./text.ts";
import { writeValue } from "../../output/terminal.ts";
import { formatFlag, isJsonWanted, jsonTime, printJson } from "../../output/format.ts";
import { withProgress } from "../../output/progress.ts";

const flags = {
  ...clientFlags,
  format: { ...formatFlag, help: `${formatFlag.help} JSON has the metadata, and the value in Base64.` },
  ...serverFlags,
  ...tenancyFlags,
  at: stringFlag("Read the keys as they were at this index, as far as the key history reaches."),
  base64: boolFlag("Show the value as Base64."),
  detailed: boolFlag("Show the key's metadata as well as its value."),
  end: stringFlag("List only the keys before this one."),
  keys: boolFlag("List the keys that start with the prefix, up to the next separator."),
  limit: intFlag("List at most this many keys; 0 lists all."),
  recurse: boolFlag("Show all keys that start with the prefix."),
  reverse: boolFlag("List in descending order."),
  separator: stringFlag("Separator at which -keys truncates key names.", { initial: "/" }),
  start: stringFlag("List only this key and those after it."),
};

type Context = CommandContext<typeof flags>;

/** Writes `head`, the raw value and a newline. */
function write(context: Context, head: string, value: Uint8Array): void {
  const { stdout } = context.host;
  stdout.write(head);
  if (context.flags.base64) stdout.write(value.toBase64());
  // Only a bare value is exact on a terminal too.
  else if (head === "") stdout.write(value);
  else writeValue(stdout, value);
  stdout.write("\n");
}

function writePairs(context: Context, pairs: readonly KvPair[]): void {
  const { detailed, keys } = context.flags;
  pairs.forEach((found, at) => {
    const pair = { ...found, Key: context.inline(found.Key) };
    if (!detailed) {
      if (keys) context.out(pair.Key);
      else write(context, `${pair.Key}:`, pair.Value);
      return;
    }
    if (keys) context.out(renderPairHead(pair, "without-value", context.inline));
    else write(context, renderPairHead(pair, "with-value", context.inline), pair.Value);
    if (at < pairs.length - 1) context.out("");
  });
}

/** Returns an entry with the fields of the HTTP API. */
function pairJson(pair: KvPair, { withValue }: { readonly withValue: boolean }): object {
  return {
    ...pair,
    Value: withValue ? pair.Value.toBase64() : undefined,
    ExpiresAt: jsonTime(pair.ExpiresAt),
    Namespace: pair.Namespace || undefined,
    Partition: pair.Partition || undefined,
  };
}

function printPairsJson(context: Context, pairs: readonly KvPair[]): void {
  const { detailed, keys } = context.flags;
  printJson(
    context,
    pairs.map((pair) => (keys && !detailed ? pair.Key : pairJson(pair, { withValue: !keys }))),
  );
}

/** Returns the range that the flags select; `undefined` without such a flag. Throws `CommandFailure`. */
function rangeOf({ flags: given }: Context): KvRangeOptions | undefined {
  const { at, start, end, reverse, limit } = given;
  if (limit < 0) throw new CommandFailure("Error! -limit must not be negative");
  const isBounded = start !== "" || end !== "" || reverse || limit > 0;
  if (isBounded && !given.keys && !given.recurse) {
    throw new CommandFailure("Error! -start, -end, -reverse and -limit require -recurse or -keys");
  }
  if (!isBounded && at === "") return undefined;
  return { at: at || undefined, start, end, reverse, limit: limit || undefined };
}

async function readMany(context: Context, client: HttpClient, prefix: string): Promise<number> {
  const isJson = isJsonWanted(context.flags);
  const { recurse, separator } = context.flags;
  const range = rangeOf(context);
  const download = <Value>(read: (options: ReadOptions) => Promise<Value>): Promise<Value> =>
    withProgress(context.host, "Reading", (progress) => {
      progress.begin("Reading", "bytes");
      const reading = read({
        ...range,
        ...staleOption(context.flags),
        onBytes: (count, total) => progress.add(count, total),
      });
      return orFail(reading, (reason) => `Error querying Consul agent: ${reason}`);
    });

  if (recurse) {
    (isJson ? printPairsJson : writePairs)(
      context,
      await download((options) => (range === undefined ? kvList : kvRange)(client, prefix, options)),
    );
    return 0;
  }

  const readKeys = range === undefined ? kvKeys : kvRangeKeys;
  const keys = await download((options) => readKeys(client, prefix, { ...options, separator }));
  if (isJson) printJson(context, keys);
  else for (const key of keys) context.out(context.inline(key));
  return 0;
}

export const kvGetCommand = defineCommand({
  usage: "kv get [options] [KEY_OR_PREFIX]",
  writes: "nothing",
  about: `Prints the value of a key as it was stored.

    $ {program} kv get redis/maxconns
    $ {program} kv get -detailed redis/maxconns
    $ {program} kv get -recurse redis/
    $ {program} kv get -keys redis/
    $ {program} kv get -recurse -start=log/2025 -reverse -limit=10 log/

A missing key is an error; a key without a value prints nothing. The empty name is the root of the KV store.`,
  flags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { detailed, keys, recurse } = context.flags;
    const key = takeArgument(context.args, "at-most-one").replace(/^\//u, "");
    if (key === "" && !recurse && !keys) throw new CommandFailure("Error! Missing KEY argument");
    if (keys || recurse) return readMany(context, await connectForList(context), key);
    const at = rangeOf(context)?.at;
    const options = staleOption(context.flags);
    const client = await connect(context);
    const pair = await orFail(
      at === undefined ? kvGet(client, key, options) : kvGetAt(client, key, { ...options, at }),
      (reason) => `Error querying Consul agent: ${reason}`,
    );
    if (pair === undefined) throw new CommandFailure(`Error! No key exists at: ${key}`);
    if (isJson) printJson(context, pairJson(pair, { withValue: true }));
    else write(context, detailed ? renderPairHead(pair, "with-value", context.inline) : "", pair.Value);
    return 0;
  },
});
