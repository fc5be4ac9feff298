/** Sources for the values in a folder's table. They read only the listed keys, never a subtree. */
import { kvGetMany } from "../../../client/kv/changes.ts";
import { toPair, type KvPair } from "../../../client/kv/kv.ts";
import { kvSizes } from "../../../client/kv/pages.ts";
import type { ReadOptions } from "../../../client/http/http-client.ts";
import type { AgentApi, Source } from "../live.ts";

export interface KeyValues {
  /** Existing keys whose value was read. */
  readonly pairs: ReadonlyMap<string, KvPair>;
  /** Keys whose value was not read, with its size in bytes if known. */
  readonly skipped: ReadonlyMap<string, number | undefined>;
}

/** Some children of a folder. */
export interface FolderPage {
  readonly prefix: string;
  /** Consecutive children that include `paths`. `after` is the child before them; `undefined` at the start. */
  readonly span: { readonly after: string | undefined; readonly count: number };
  readonly paths: readonly string[];
  /** Larger values are skipped. */
  readonly valueBytesMax: number;
}

/** Batch size and download limit if the servers do not report sizes. */
const blindBatch = 10;
const blindBytesMax = 4 * 1024 * 1024;

/** Reads the values on a page of a folder. Changing `revision` forces a read. */
export function valuesOn(page: FolderPage, revision: number): Source<KeyValues> {
  const { prefix, span, paths, valueBytesMax } = page;
  const keys = paths.filter((path) => path === prefix || !path.endsWith("/"));
  return followed(keys, { prefix, id: `page ${revision}` }, async (agent, options) => {
    if (keys.length === 0) return { pairs: new Map(), skipped: new Map() };
    const sizes = await kvSizes(agent, prefix, { ...options, after: span.after, limit: span.count });
    if (sizes.size === 0) return readBlindly(agent, keys, options);
    const skipped = new Map([...sizes].filter(([, size]) => size > valueBytesMax));
    const wanted = keys.filter((key) => !skipped.has(key));
    return { pairs: await kvGetMany(agent, wanted, options), skipped };
  });
}

/** Reads scattered keys, such as search hits, up to a total size. */
export function valuesAt(keys: readonly string[]): Source<KeyValues> {
  return followed(keys, { prefix: "", id: "hits" }, (agent, options) => readBlindly(agent, keys, options));
}

/** Reads some keys of a folder, whatever their size. */
export function valuesOf(prefix: string, keys: readonly string[]): Source<KeyValues> {
  return followed(keys, { prefix, id: "keys" }, async (agent, options) => ({
    pairs: await kvGetMany(agent, keys, options),
    skipped: new Map(),
  }));
}

async function readBlindly(
  agent: AgentApi,
  keys: readonly string[],
  options: ReadOptions,
): Promise<KeyValues> {
  const pairs = new Map<string, KvPair>();
  let at = 0;
  for (let bytes = 0; at < keys.length && bytes < blindBytesMax; at += blindBatch) {
    for (const [key, pair] of await kvGetMany(agent, keys.slice(at, at + blindBatch), options)) {
      pairs.set(key, pair);
      bytes += pair.Value.length;
    }
  }
  return { pairs, skipped: new Map(keys.slice(at).map((key) => [key, undefined])) };
}

function followed(
  keys: readonly string[],
  { prefix, id }: { readonly prefix: string; readonly id: string },
  read: (agent: AgentApi, options: ReadOptions) => Promise<KeyValues>,
): Source<KeyValues> {
  return {
    key: `values:${JSON.stringify([id, prefix, keys])}`,
    isErasable: true,
    topics: [`kv:${prefix}`],
    // Transactions have no blocking queries, so agents without a stream are polled.
    pollIntervalMs: 5_000,
    read: async (agent, options) => ({ value: await read(agent, options), index: "0" }),
    concerns: ({ key }) => keys.includes(key),
    apply: (values, changes) => {
      const [pairs, skipped] = [new Map(values.pairs), new Map(values.skipped)];
      for (const { op, key, row } of changes) {
        skipped.delete(key);
        if (op === "put") pairs.set(key, toPair(row));
        else pairs.delete(key);
      }
      return { pairs, skipped };
    },
  };
}
