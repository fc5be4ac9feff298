/** Restores keys with check-and-set transactions. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { must } from "../../lib/assert.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { kvChange, type KvChange, type KvStep } from "../kv/changes.ts";
import { kvReadTree, type KvPair } from "../kv/kv.ts";
import { isUtf8Key, kvEntryOf, type StateItems } from "./items.ts";
import { modifiedText, type RestoreOptions, type RestorePlan, type RestoreStep } from "./restore-plan.ts";

export interface KvRestoreOptions extends RestoreOptions {
  readonly prefixes: readonly string[];
  /** Also writes and deletes keys that a session holds, now or in the snapshot. Sessions are never restored. */
  readonly includeLocked: boolean;
}

interface Planned extends Pick<RestoreStep, "action" | "note"> {
  readonly change?: KvChange;
}

const skip = (note: string): Planned => ({ action: "skip", note });

const filteredText =
  'ACLs may hide keys from this token. Hidden keys are neither restored nor pruned, and those of the snapshot are listed as "create".';

export async function planKvRestore(snapshot: StateItems, options: KvRestoreOptions): Promise<RestorePlan> {
  const { client, prefixes } = options;
  const isSelected = (key: string): boolean => prefixes.some((prefix) => key.startsWith(prefix));
  const live = new Map<string, KvPair>();
  let isFiltered = false;
  for (const prefix of prefixes) {
    const listing = await kvReadTree(client, prefix, { consistent: true });
    const actual = listing.found[0]?.Namespace ?? client.namespace;
    if (foldNamespace(actual) !== foldNamespace(client.namespace))
      throw new DecodeError(`the token belongs to the namespace ${actual}: select it with -namespace`);
    for (const pair of listing.found) live.set(pair.Key, pair);
    isFiltered ||= listing.isFiltered;
  }
  const saved = snapshot.get("kv");
  const steps: RestoreStep[] = [];
  const changes = new Map<KvStep, RestoreStep>();
  for (const key of [...new Set([...(saved?.keys() ?? []), ...live.keys()])].filter(isSelected).sort()) {
    const [record, pair] = [saved?.get(key), live.get(key)];
    const planned =
      record === undefined
        ? pair && planAbsent(pair, options)
        : planKey({ key, entry: kvEntryOf(record), pair }, options);
    if (planned === undefined) continue;
    const step = { kind: "kv", key, action: planned.action, note: planned.note };
    steps.push(step);
    if (planned.change !== undefined) changes.set([planned.change], step);
  }
  return {
    steps,
    ...(isFiltered && { warning: filteredText }),
    async *apply() {
      for await (const outcomes of kvChange(client, [...changes.keys()]))
        yield outcomes.map(({ step, refusal }) => ({
          step: must(changes.get(step), "each outcome belongs to a step"),
          refusal: hasCode(refusal, codes.staleIndex) ? modifiedText : refusal,
        }));
    },
  };
}

const notUtf8 = "its name is not UTF-8, which a transaction cannot carry";

function planAbsent({ Key: key, Session, ModifyIndex }: KvPair, options: KvRestoreOptions): Planned {
  if (!options.prune) return { action: "keep", note: "" };
  // The API replaces the invalid bytes, so the name is not that of the stored key.
  if (key.includes("\ufffd")) return skip(notUtf8);
  if (Session !== "" && !options.includeLocked) return skip(`session ${Session} holds it`);
  return { action: "delete", note: "", change: { kind: "delete", key, expects: ModifyIndex } };
}

function planKey(
  { key, entry, pair }: { readonly key: string; readonly entry: DirEntry; readonly pair: KvPair | undefined },
  { includeLocked, wallMs }: KvRestoreOptions,
): Planned | undefined {
  const value = entry.Value ?? new Uint8Array(0);
  const flags = BigInt(entry.Flags);
  const expiresAt = entry.ExpiresAt || undefined;
  const differing = Object.entries({
    Value: !sameBytes(value, pair?.Value ?? null),
    Flags: flags !== pair?.Flags,
    // A restored key expires at about the same time, not at the same millisecond.
    ExpiresAt: (expiresAt === undefined) !== (pair?.ExpiresAt === undefined),
  }).flatMap(([name, differs]) => (differs ? [name] : []));
  if (differing.length === 0) return undefined;
  if (!isUtf8Key(entry.Key)) return skip(notUtf8);
  if (!includeLocked && pair !== undefined && pair.Session !== "")
    return skip(`session ${pair.Session} holds it`);
  if (!includeLocked && entry.Session !== "") return skip("a session held it in the snapshot");
  const ttlMs = expiresAt === undefined ? undefined : expiresAt - wallMs();
  if (ttlMs !== undefined && ttlMs < 1_000) return skip("its TTL has passed");
  const change = { kind: "put", key, value, flags, ttlMs, expects: pair?.ModifyIndex ?? 0 } as const;
  return pair === undefined
    ? { action: "create", note: "", change }
    : { action: "update", note: differing.join(", "), change };
}
