/** Makes the keys under a prefix equal to a set of files, at one index. */
import { encodeCounter, parseCounter } from "../../domain/counter-value.ts";
import { defaultValueBytesMax } from "../../domain/kv-limits.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { escapeInline } from "../../lib/text/characters.ts";
import { ClientUseError, StatusError } from "../http/errors.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { semaphoreFlags } from "../../domain/well-known-names.ts";
import {
  commitKv,
  fitsBatch,
  fitsTxn,
  TooLargeError,
  type CommitOptions,
  type KvOperation,
} from "./batch.ts";
import type { KvPair } from "./kv.ts";
import { readValueLimit } from "./value-limit.ts";
import { kvReadItems, type ItemListing } from "./withheld-item.ts";

/** Kinds of keys that belong to running programs. Pruning leaves them unless it names them. */
export const liveKinds = ["locks", "queue-items", "counters", "expiring"] as const;
export type LiveKind = (typeof liveKinds)[number];

export interface SyncStep {
  readonly key: string;
  /**
   * `keep`: the key has no file, but stays. `locked`: the key differs from its file, but a session holds it. `refuse`:
   * the file exceeds the agent's limit for values.
   */
  readonly action: "create" | "update" | "delete" | "same" | "keep" | "locked" | "refuse";
  readonly note: string;
  readonly current: KvPair | undefined;
  /** Content of the key's file. */
  readonly value: Uint8Array | undefined;
}

/** A pattern of `-exclude`. */
export interface Exclusion {
  readonly pattern: string;
  /** Takes a relative path. That of a directory ends with a slash. */
  matches(path: string): boolean;
}

export interface SyncOptions {
  /** Ends with a slash, or is empty. */
  readonly prefix: string;
  readonly prune: boolean;
  readonly pruneAlso: readonly LiveKind[];
  /** Reports whether a file of this relative path would have been skipped. Its key is not pruned. */
  isExcluded(path: string): boolean;
}

/** A directory, and how to sync it. */
export interface SyncSource extends SyncOptions {
  /** Contents by relative path. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** Patterns that `isExcluded` applies. */
  readonly exclusions?: readonly (Exclusion & { readonly matchesFile: boolean })[];
}

/** Plans against the leader's keys. Rejects with `ClientUseError` if ACLs hide some, or like `HttpClient.request`. */
export async function readPlan(
  client: HttpClient,
  source: SyncSource,
  options: Pick<ReadOptions, "signal" | "onBytes">,
): Promise<readonly SyncStep[]> {
  const { found, valueBytesMax } = await readListing(client, source.prefix, options);
  const steps = planSync(source.files, found, source);
  const exceedsDefault = steps.some((step) => writtenBytes(step) > defaultValueBytesMax);
  const limit = valueBytesMax ?? (exceedsDefault ? await readValueLimit(client, options) : undefined);
  return steps.map((step) => checkSize(step, limit));
}

function writtenBytes(step: SyncStep): number {
  return isChange(step) ? (step.value?.length ?? 0) : 0;
}

/** An unknown limit may have been raised, so it refuses nothing. */
function checkSize(step: SyncStep, limit: number | undefined): SyncStep {
  const bytes = writtenBytes(step);
  if (bytes <= (limit ?? defaultValueBytesMax)) return step;
  return limit === undefined
    ? { ...step, note: `its ${bytes} bytes exceed the default of limits.kv_max_value_size` }
    : { ...step, action: "refuse", note: `it has ${bytes} bytes, and limits.kv_max_value_size is ${limit}` };
}

/** Names the first file that is too large for the agent, if any. */
export function sizeProblem(steps: readonly SyncStep[]): string | undefined {
  const [first, ...others] = steps.filter(({ action }) => action === "refuse");
  if (first === undefined) return undefined;
  const more = others.length === 0 ? "" : `. Other files that are too large: ${others.length}`;
  return `the file of ${escapeInline(first.key)} is too large: ${first.note}${more}`;
}

/** Rejects like `readPlan`. */
export async function readWholeTree(
  client: HttpClient,
  prefix: string,
  options: Pick<ReadOptions, "signal" | "onBytes">,
): Promise<readonly KvPair[]> {
  return (await readListing(client, prefix, options)).found;
}

async function readListing(
  client: HttpClient,
  prefix: string,
  options: Pick<ReadOptions, "signal" | "onBytes">,
): Promise<ItemListing> {
  const listing = await kvReadItems(client, prefix, { ...options, consistent: true, recurse: true });
  if (listing.isFiltered) {
    throw new ClientUseError(`the token may not read all keys under ${escapeInline(prefix)}`);
  }
  return listing;
}

/** Compares files, by relative path, with the keys under the prefix. Returns the steps in key order. */
function planSync(
  files: ReadonlyMap<string, Uint8Array>,
  pairs: readonly KvPair[],
  options: SyncOptions,
): readonly SyncStep[] {
  const { prefix } = options;
  const stored = new Map(pairs.map((pair) => [pair.Key, pair]));
  const values = new Map([...files].map(([path, value]) => [prefix + path, value]));
  const folders = new Set([prefix, ...[...values.keys()].flatMap(foldersOf)]);
  const extra = pairs.filter(
    ({ Key, Value }) => !values.has(Key) && !(folders.has(Key) && Value.length === 0),
  );

  return [
    ...[...values].map(([key, value]) => ({
      key,
      value,
      current: stored.get(key),
      ...planFile(value, stored.get(key)),
    })),
    ...extra.map((current) => ({
      key: current.Key,
      value: undefined,
      current,
      ...planExtra(current, options),
    })),
  ].sort((a, b) => (a.key < b.key ? -1 : 1));
}

export function isChange({ action }: SyncStep): boolean {
  return action === "create" || action === "update" || action === "delete";
}

/**
 * Applies the changes, unless a key that has a file or is to be deleted was written since the plan. `extra` operations
 * commit with them. Resolves and rejects like `commitKv`.
 */
export async function applySync(
  client: HttpClient,
  steps: readonly SyncStep[],
  { extra = [], ...options }: CommitOptions & { readonly extra?: readonly KvOperation[] },
): Promise<readonly string[]> {
  const changes = [...steps.filter(isChange).map(operationOf), ...extra];
  const guarded = [...changes, ...steps.filter(({ action }) => action === "same").map(operationOf)];
  // A large folder must not prevent a small change, nor make it need a batch.
  const fits = fitsTxn(changes) ? fitsTxn : fitsBatch;
  if (guarded.length === changes.length || !fits(guarded)) return commitKv(client, changes, options);
  try {
    return await commitKv(client, guarded, options);
  } catch (error) {
    // The agent's limits may differ from the defaults.
    if (!(error instanceof TooLargeError || (error instanceof StatusError && error.status === 413))) {
      throw error;
    }
    return commitKv(client, changes, options);
  }
}

type Decision = Pick<SyncStep, "action" | "note">;

function planFile(value: Uint8Array, current: KvPair | undefined): Decision {
  if (current === undefined) return { action: "create", note: "" };
  const hasTtl = current.ExpiresAt !== undefined;
  if (!hasTtl && sameBytes(value, current.Value)) return { action: "same", note: "" };
  if (current.Session !== "") return { action: "locked", note: `session ${current.Session} holds it` };
  return { action: "update", note: hasTtl ? "removes its TTL" : "" };
}

function planExtra(pair: KvPair, options: SyncOptions): Decision {
  const { Key } = pair;
  const live = liveUseOf(pair);
  if (live !== undefined && !options.pruneAlso.includes(live.kind)) {
    return { action: "keep", note: live.note };
  }
  if (options.isExcluded(Key.slice(options.prefix.length))) {
    return { action: "keep", note: "files of this name are skipped" };
  }
  // The API replaces the invalid bytes, so the name is not that of the stored key.
  if (Key.includes("\ufffd")) return { action: "keep", note: "its name is not UTF-8" };
  return options.prune
    ? { action: "delete", note: live?.note ?? "" }
    : { action: "keep", note: "it has no file" };
}

function liveUseOf(pair: KvPair): { readonly kind: LiveKind; readonly note: string } | undefined {
  const { Key, Value, Flags, Session, ExpiresAt, IsCounter } = pair;
  if (parentOfSequenceKey(Key) !== undefined) return { kind: "queue-items", note: "it is a queue item" };
  if (Session !== "") return { kind: "locks", note: `session ${Session} holds it` };
  if (Flags === semaphoreFlags) return { kind: "locks", note: "it belongs to a semaphore" };
  if (ExpiresAt !== undefined) return { kind: "expiring", note: "it has a TTL" };
  if (IsCounter !== undefined) return IsCounter ? { kind: "counters", note: "it is a counter" } : undefined;
  // Without marks, only the value reveals a counter. An addition writes no line feed, sign or leading zero.
  const count = parseCounter(Value);
  const isCounter = count !== undefined && sameBytes(encodeCounter(count), Value);
  return isCounter ? { kind: "counters", note: "it may be a counter" } : undefined;
}

function foldersOf(key: string): readonly string[] {
  return [...key.matchAll(/\//gu)].map(({ index }) => key.slice(0, index + 1));
}

export function operationOf({ key, action, current, value }: SyncStep): KvOperation {
  const guard = { key, index: current?.ModifyIndex ?? 0 };
  if (value === undefined) return { verb: "delete-cas", ...guard };
  if (action === "same") return { verb: "check-index", ...guard };
  return { verb: "cas", ...guard, value, flags: current?.Flags ?? 0n };
}
