/** Reads a tree of keys from the JSON of `kv export`, or of the agent's API. */
import { type KvEntry, kvImport, KvImportError } from "../../../client/kv/import.ts";
import { requireProconsul } from "../../../client/agent/consul-agent.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { loadDataSource, textOfSource } from "../../data-source.ts";
import { boolFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { parseKvEntries } from "./entries.ts";
import { longWork } from "../../output/long-work.ts";
import { requireSameNamespace, type TenancyContext } from "../../file-flags.ts";
import { isExpired, withoutNamespace } from "../../../client/kv/key-file.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { canRestoreItems, countWithheld, describeWithheld } from "../../../client/queues/item-copies.ts";

const listedKeysMax = 20;

export const kvImportCommand = defineCommand({
  usage: "kv import [DATA]",
  writes: "cluster",
  about: `Imports keys from the JSON that "{program} kv export" writes, or that /v1/kv/?recurse returns.

    $ {program} kv import @vault.json
    $ {program} kv import - < vault.json

DATA may be a file, marked by "@", "-" for standard input, or the JSON itself. With -namespace, the
export of one namespace is imported into that one instead. CONSUL_NAMESPACE moves no keys: if it names
another namespace than the data does, nothing is imported.

Keys are written in order. If one is rejected, the keys before it are written and the keys after
it are not. More than 16 keys are written in transactions of up to 128. A key with "expiresAt"
gets the TTL that remains, or is skipped if none does. Keys are not normalized: a//b and a/b are
distinct keys. On a terminal, an import of more than 20 keys prints their number instead of their names.

A key with "item" is written as a delayed queue item or a dead letter. If the cluster cannot do that,
nothing is imported without -as-ready.`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    ...tenancyFlags,
    "as-ready": boolFlag("Import delayed queue items and dead letters without their state."),
    prefix: stringFlag("Prefix to add to every key."),
  },
  run: async (context) => {
    const { args, host, flags } = context;
    const [source] = args;
    if (source === undefined) throw new CommandFailure("Error! Missing DATA argument");
    if (args.length > 1) {
      throw new CommandFailure(`Error! Too many arguments (expected 1, got ${args.length})`);
    }
    if (source === "") throw new CommandFailure("Error! Empty DATA argument");
    if (isFileName(source)) {
      throw new CommandFailure(
        `Cannot unmarshal data: DATA is not JSON. To import a file, write @${escapeInline(source)}`,
      );
    }

    const data = await loadDataSource(host, source, "Error! ");
    const given = parseKvEntries(textOfSource(source, data, "Error! "), { source, prefix: flags.prefix });
    const wallMs = (): number => host.clock.wallMs();
    const live = applyNamespaceFlag(context, given).filter((entry) => {
      const isLive = !isExpired(entry, wallMs());
      if (!isLive) context.err(`Skipped ${escapeInline(entry.key)}: its TTL has passed`);
      return isLive;
    });

    const client = await connect(context);
    if (live.some(({ expiresAtMs }) => expiresAtMs !== undefined)) {
      await orFail(
        requireProconsul(client, '"expiresAt"'),
        (reason) => `Error! Nothing was imported: ${reason}`,
      );
    }
    const entries = await admitItems(context, client, { entries: live, asReady: flags["as-ready"] });
    let writtenCount = 0;
    const count = entries.length;
    // On a terminal, a line for each key would bury the progress.
    const listsKeys = host.stdout.isTerminal !== true || count <= listedKeysMax;

    await longWork(
      host,
      async ({ progress, stop }) => {
        progress.begin("Importing", "keys", count);
        try {
          for await (const part of kvImport(client, entries, { signal: stop, wallMs })) {
            writtenCount += part.length;
            progress.add(part.length);
            if (listsKeys) {
              progress.beside(() =>
                host.stdout.write(part.map(({ key }) => `Imported: ${context.inline(key)}\n`).join("")),
              );
            }
          }
        } catch (error) {
          if (!(error instanceof KvImportError) || stop.aborted) throw error;
          throw new CommandFailure(
            `Error! Failed writing data for key ${escapeInline(error.from.key)}: ${error.message}` +
              describePartialImport(error, { writtenCount, count }),
          );
        }
      },
      // The outcome of the in-flight request is unknown.
      () => `${writtenCount} of ${count} keys are written, and perhaps some of the next ones`,
    );

    if (!listsKeys) context.out(`Imported ${count.toLocaleString("en-US")} keys`);
    return 0;
  },
});

/** Drops the states of queue items if the user asks for it. Otherwise fails unless the cluster can keep them. */
async function admitItems(
  { err }: Pick<CommandContext, "err">,
  client: HttpClient,
  { entries, asReady }: { readonly entries: readonly KvEntry[]; readonly asReady: boolean },
): Promise<readonly KvEntry[]> {
  const withheld = describeWithheld(countWithheld(entries.map(({ item }) => item)));
  if (withheld === "") return entries;
  if (asReady) {
    err(`Warning: importing ${withheld} as ready`);
    return entries.map(({ item: _item, ...entry }) => entry);
  }
  if (await orFail(canRestoreItems(client), (reason) => `Error querying Consul agent: ${reason}`)) {
    return entries;
  }
  throw new CommandFailure(
    `Error! The agent or a server cannot keep the state of ${withheld}, so nothing was imported.\n` +
      "Upgrade them, or pass -as-ready to let workers run these items at once.",
  );
}

/** Moves the keys of one namespace to that of `-namespace`. Refuses to merge several, whose keys could collide. */
function applyNamespaceFlag(context: TenancyContext, entries: readonly KvEntry[]): readonly KvEntry[] {
  const moved = context.flags.namespace ? withoutNamespace(entries) : undefined;
  if (moved !== undefined) return moved;

  requireSameNamespace(
    context,
    entries.map(({ namespace }) => namespace),
  );
  return entries;
}

/** Recognizes a path that lacks its "@". */
function isFileName(source: string): boolean {
  return /^[\w~./][\w./-]*$/u.test(source) && /[./][a-z]/iu.test(source);
}

/** Describes how much of a failed import was written. Empty for a single key. */
function describePartialImport(
  { from, to }: KvImportError,
  { writtenCount, count }: { readonly writtenCount: number; readonly count: number },
): string {
  if (count === 1) return "";
  const unknown =
    from === to ? "" : `; those up to ${escapeInline(to.key)}, sent with it, may be written or not`;
  return `\n${writtenCount} of ${count} keys were written before it${unknown}`;
}
