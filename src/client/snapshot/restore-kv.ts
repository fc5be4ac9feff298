/** Restores keys with check-and-set transactions. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { must } from "../../lib/assert.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { requireProconsul } from "../agent/consul-agent.ts";
import { kvChange, type KvChange, type KvStep } from "../kv/changes.ts";
import type { KvPair, WithheldItem } from "../kv/kv.ts";
import { isUtf8Key, kvEntryOf, type StateItems } from "./items.ts";
import { modifiedText, type RestoreOptions, type RestorePlan, type RestoreStep } from "./restore-plan.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { ItemCopy } from "../../wire/queues/item-copy.ts";
import { hidesKeys } from "../kv/hidden-keys.ts";
import { kvReadItems, parseWithheldItem } from "../kv/withheld-item.ts";
import { canRestoreItems, countWithheld, describeWithheld } from "../queues/item-copies.ts";

export interface KvRestoreOptions extends RestoreOptions {
  readonly prefixes: readonly string[];
  /** Also writes and deletes keys that a session holds, now or in the snapshot. Sessions are never restored. */
  readonly includeLocked: boolean;
  /** Writes delayed queue items and dead letters without their state. */
  readonly asReady?: boolean;
}

interface Planned extends Pick<RestoreStep, "action" | "note"> {
  readonly change?: KvChange;
  readonly isOmission?: true;
}

const skip = (note: string): Planned => ({ action: "skip", note });
/** Skips a key that should be restored or pruned. */
const omit = (note: string): Planned => ({ ...skip(note), isOmission: true });

const filteredText =
  'ACLs may hide keys from this token. Hidden keys are neither restored nor pruned, and those of the snapshot are listed as "create".';

export async function planKvRestore(snapshot: StateItems, options: KvRestoreOptions): Promise<RestorePlan> {
  const { client, prefixes } = options;
  const isSelected = (key: string): boolean => prefixes.some((prefix) => key.startsWith(prefix));

  const { live, isFiltered } = await readLive(options);
  const saved = snapshot.get("kv");
  const steps: RestoreStep[] = [];
  // A hidden key of the snapshot fails at its write.
  let isIncomplete = isFiltered && options.prune;
  const items = new ItemGate(options);
  const changes = new Map<KvStep, RestoreStep>();
  for (const key of [...new Set([...(saved?.keys() ?? []), ...live.keys()])].filter(isSelected).sort()) {
    const [record, pair] = [saved?.get(key), live.get(key)];
    const wanted =
      record === undefined
        ? pair && planAbsent(pair, options)
        : planKey({ key, entry: kvEntryOf(record), pair }, options);
    if (wanted === undefined) continue;

    const planned =
      wanted.change?.kind === "put" && wanted.change.item ? await items.admit(wanted, wanted.change) : wanted;
    const step = { kind: "kv", key, action: planned.action, note: planned.note };
    steps.push(step);
    isIncomplete ||= planned.isOmission === true;
    if (planned.change !== undefined) changes.set([planned.change], step);
  }

  if ([...changes.keys()].some(([change]) => change.kind === "put" && change.ttlMs !== undefined)) {
    await requireProconsul(client, "the TTLs of the keys");
  }

  const warning = [isFiltered ? filteredText : "", items.warning()].filter((text) => text !== "").join(" ");
  return {
    steps,
    isIncomplete,
    ...(warning !== "" && { warning }),
    async *apply() {
      for await (const outcomes of kvChange(client, [...changes.keys()])) {
        yield outcomes.map(({ step, refusal }) => ({
          step: must(changes.get(step), "each outcome belongs to a step"),
          refusal: hasCode(refusal, codes.staleIndex) ? modifiedText : refusal,
        }));
      }
    },
  };
}

async function readLive({
  client,
  prefixes,
}: KvRestoreOptions): Promise<{ readonly live: ReadonlyMap<string, KvPair>; readonly isFiltered: boolean }> {
  const live = new Map<string, KvPair>();
  let isFiltered = false;
  for (const prefix of prefixes) {
    const listing = await kvReadItems(client, prefix, { consistent: true, recurse: true });
    const actual = listing.found[0]?.Namespace ?? client.namespace;
    if (foldNamespace(actual) !== foldNamespace(client.namespace)) {
      throw new DecodeError(`the token belongs to the namespace ${actual}: select it with -namespace`);
    }
    for (const pair of listing.found) live.set(pair.Key, pair);
    isFiltered ||= (await hidesKeys(client, { prefix, listing })) !== "no";
  }
  return { live, isFiltered };
}

/** Decides on the writes of delayed items and dead letters, and counts those whose state is not restored. */
class ItemGate {
  readonly #options: KvRestoreOptions;
  readonly #lost: (WithheldItem | undefined)[] = [];
  #isSupported: boolean | undefined;

  constructor(options: KvRestoreOptions) {
    this.#options = options;
  }

  async admit(planned: Planned, { item, ...plain }: Extract<KvChange, { kind: "put" }>): Promise<Planned> {
    const { client, asReady = false } = this.#options;
    if (!asReady && (this.#isSupported ??= await canRestoreItems(client))) return planned;
    this.#lost.push(item);
    return asReady
      ? { ...planned, change: plain }
      : omit("the cluster cannot keep its state as a queue item");
  }

  warning(): string {
    const lost = describeWithheld(countWithheld(this.#lost));
    if (lost === "") return "";
    return this.#options.asReady === true
      ? `Restoring ${lost} as ready.`
      : `Skipping ${lost}: the agent or a server cannot keep their state. Upgrade them, or pass -as-ready to let workers run these items at once.`;
  }
}

function withheldItemOf({ Key, Item, LockIndex }: DirEntry): WithheldItem | undefined {
  if (Item === undefined || Item.State === "") return undefined;
  return parseWithheldItem(JSON.parse(ItemCopy.json({ ...Item, Attempts: LockIndex })), Key);
}

/** Ignores a delay that has ended, and an agent that reports no state. A restore never makes an existing item ready. */
function itemDiffers(item: WithheldItem | undefined, pair: KvPair | undefined, nowMs: number): boolean {
  if (item === undefined || pair?.Item === undefined) return false;
  if (item.dueAt !== undefined && Date.parse(item.dueAt) <= nowMs) return false;
  return !isSameValue(item, pair.Item);
}

const notUtf8 = "its name is not UTF-8, which a transaction cannot carry";

function planAbsent({ Key: key, Session, ModifyIndex }: KvPair, options: KvRestoreOptions): Planned {
  if (!options.prune) return { action: "keep", note: "" };
  // The API replaces the invalid bytes, so the name is not that of the stored key.
  if (key.includes("\ufffd")) return omit(notUtf8);
  if (Session !== "" && !options.includeLocked) return skip(`session ${Session} holds it`);
  return { action: "delete", note: "", change: { kind: "delete", key, expects: ModifyIndex } };
}

function planKey(
  { key, entry, pair }: { readonly key: string; readonly entry: DirEntry; readonly pair: KvPair | undefined },
  { includeLocked, wallMs, asReady }: KvRestoreOptions,
): Planned | undefined {
  const value = entry.Value ?? new Uint8Array(0);
  const flags = BigInt(entry.Flags);
  const expiresAt = entry.ExpiresAt || undefined;
  const item = withheldItemOf(entry);

  const differing = Object.entries({
    Value: !sameBytes(value, pair?.Value ?? null),
    Flags: flags !== pair?.Flags,
    // A restored key expires at about the same time, not at the same millisecond.
    ExpiresAt: (expiresAt === undefined) !== (pair?.ExpiresAt === undefined),
    IsCounter: lacksCounterMark(entry, value, pair),
    Item: asReady !== true && itemDiffers(item, pair, wallMs()),
  }).flatMap(([name, differs]) => (differs ? [name] : []));
  if (differing.length === 0) return undefined;

  if (!isUtf8Key(entry.Key)) return omit(notUtf8);
  const lock = includeLocked ? undefined : describeLock(key, entry, pair);
  if (lock !== undefined) return skip(lock);
  const ttlMs = expiresAt === undefined ? undefined : expiresAt - wallMs();
  if (ttlMs !== undefined && ttlMs < 1_000) return skip("its TTL has passed");

  const change = {
    kind: "put",
    key,
    value,
    flags,
    ttlMs,
    item,
    isCounter: entry.IsCounter,
    expects: pair?.ModifyIndex ?? 0,
  } as const;
  return pair === undefined
    ? { action: "create", note: asReady === true ? "" : itemNote(item), change }
    : { action: "update", note: differing.join(", "), change };
}

function lacksCounterMark(entry: DirEntry, value: Uint8Array, pair: KvPair | undefined): boolean {
  return entry.IsCounter === true && pair?.IsCounter === false && sameBytes(value, pair.Value);
}

/** Returns `undefined` if the key is a lock neither now nor in the snapshot. */
function describeLock(key: string, entry: DirEntry, pair: KvPair | undefined): string | undefined {
  if (pair !== undefined && pair.Session !== "") return `session ${pair.Session} holds it`;
  // A claimed queue item is a job that has not finished.
  const isLock = entry.Session !== "" && parentOfSequenceKey(key) === undefined;
  return isLock ? "a session held it in the snapshot" : undefined;
}

function itemNote(item: WithheldItem | undefined): string {
  if (item === undefined) return "";
  return item.dueAt === undefined ? "dead letter" : `delayed until ${item.dueAt}`;
}
