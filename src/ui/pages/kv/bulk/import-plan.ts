/** Reads a file of keys, and compares it with each namespace that it would be written to. */
import { kvGetMany } from "../../../../client/kv/changes.ts";
import type { KvEntry } from "../../../../client/kv/import.ts";
import { isExpired, toKeyEntries, withoutNamespace } from "../../../../client/kv/key-file.ts";
import type { AgentApi } from "../../../data/live.ts";
import { readClockOffset } from "../../../data/sources/key-clock.ts";
import { foldersTo } from "../../../model/kv/paths.ts";
import { compareEntries, type ImportRow } from "../../../model/kv/plans.ts";
import { parseJsonOrYaml } from "../../../model/kv/yaml-file.ts";

export interface ImportChoice {
  readonly file: Blob | undefined;
  /** Put before every key. */
  readonly prefix: string;
  /** One of the plan's `folders`, which `prefix` replaces; "" for none. */
  readonly replaced: string;
  /** True to import the export of one namespace into that one, instead of the page's. */
  readonly keepsNamespace: boolean;
}

export interface ImportPlan {
  /** Namespace of all entries, if they share one that is not the page's. */
  readonly fileNamespace: string | undefined;
  /** Folders that contain all keys of the file, outermost first. */
  readonly folders: readonly string[];
  /** The page's namespace is "". */
  readonly groups: readonly { readonly namespace: string; readonly rows: readonly ImportRow[] }[];
}

/** Rejects with `DecodeError`, or like a request. */
export async function readImportPlan(
  agent: AgentApi,
  { file, prefix, replaced, keepsNamespace }: ImportChoice,
  openNamespace: (name: string) => AgentApi,
): Promise<ImportPlan> {
  if (file === undefined) return { fileNamespace: undefined, folders: [], groups: [] };
  const parsed = await parseJsonOrYaml(new Uint8Array(await file.arrayBuffer()));
  const keys: string[] = [];
  const placeKey = (key: string): string => {
    keys.push(key);
    return key && prefix + key.slice(replaced.length);
  };
  const given = toKeyEntries(parsed, { placeKey, acceptsText: true });
  const folders = foldersTo(keys.at(-1) ?? "").filter((folder) =>
    keys.every((key) => key.startsWith(folder)),
  );

  const namespaceOf = (entry: KvEntry | undefined): string => {
    const name = entry?.namespace?.toLowerCase() ?? "";
    return name === (agent.namespace || "default") ? "" : name;
  };
  const moved = withoutNamespace(given);
  const entries = keepsNamespace ? given : (moved ?? given);

  const nowMs = (await readClockOffset(agent)) + Date.now();
  const groups = [];
  for (const namespace of new Set(entries.map(namespaceOf))) {
    const own = entries.filter((entry) => namespaceOf(entry) === namespace);
    const rows = await readRows(namespace === "" ? agent : openNamespace(namespace), own, nowMs);
    groups.push({ namespace, rows });
  }
  return { fileNamespace: (moved && namespaceOf(given[0])) || undefined, folders, groups };
}

async function readRows(
  agent: AgentApi,
  entries: readonly KvEntry[],
  nowMs: number,
): Promise<readonly ImportRow[]> {
  const live = entries.filter((entry) => !isExpired(entry, nowMs));
  const present = await kvGetMany(agent, [...new Set(live.map(({ key }) => key))]);

  const expired = entries.filter((entry) => isExpired(entry, nowMs));
  return [
    ...compareEntries(live, present),
    ...expired.map((entry): ImportRow => ({ entry, kind: "expired", present: undefined })),
  ];
}
