/**
 * The record of a roll-out at one site, in ordinary keys, so that Consul can hold it too:
 *
 *     _rollouts/PREFIX/.rollout            the record, in JSON
 *     _rollouts/PREFIX/.rollout-DIGEST-N   part N of the earlier values
 *
 * The parts are written first, so they take no room in the change's transaction. They count only once that transaction
 * has put their digest into the record.
 */
import { createHash } from "node:crypto";
import { recordsRoot } from "../../../domain/rollouts.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";
import { ClientUseError, StatusError } from "../../http/errors.ts";
import type { HttpClient } from "../../http/http-client.ts";
import { parseExactJson } from "../../../lib/text/exact-json.ts";
import { bigInteger, flag, listOf, number, objectOf, text, type Read } from "../../json/reader.ts";
import { commitKv, type KvOperation } from "../../kv/batch.ts";
import { kvPurge } from "../../kv/history.ts";
import { kvGet, kvKeys } from "../../kv/kv.ts";
import { readWholeTree, type SyncStep } from "../../kv/sync.ts";
import { toServiceHealth } from "./gates.ts";

export const recordName = ".rollout";
/** Fits a transaction of Consul in base64. */
const partBytes = 256 * 1024;
const lineFeed = 0x0a;

/**
 * A record goes from `claimed` over `applied` and `passed` to `done`, or from any of them to `reverted`. `reverted` at
 * one site decides the roll-out for all, and so does `done` at every site. It ends as an entry of `history.ts`.
 */
export const stages = ["claimed", "applied", "passed", "done", "reverted"] as const;

const toRecord = objectOf({
  /** Hash of the directory, the prefix and the options of pruning. */
  ID: text,
  /** Random. A stored record may lack it, and the other fields up to `HasGateCommand`. */
  Run: text,
  By: text,
  Directory: text,
  TolerancePercent: number,
  HasGateCommand: flag,
  Stage: (value) => {
    const stage = stages.find((one) => one === value);
    if (stage === undefined) throw new DecodeError("its stage is unknown");
    return stage;
  },
  StartedAt: text,
  Sites: listOf(text),
  Gates: listOf(text),
  SoakMs: number,
  GraceMs: number,
  /** Health of the gates just before the change. */
  Baseline: listOf(toServiceHealth),
  /** Names the parts; "" if the roll-out has changed nothing here. */
  EarlierDigest: text,
  /** Index of the change. It is 0 while the record itself has that index. */
  AppliedIndex: number,
  /** Cause of a revert. */
  Reason: text,
});
export type RolloutRecord = Read<typeof toRecord>;

export interface StoredRecord {
  readonly record: RolloutRecord;
  readonly index: number;
}

/** A prefix at one site, during one step. */
export interface SiteTarget {
  readonly client: HttpClient;
  readonly prefix: string;
  readonly signal: AbortSignal;
  /** Restarts the step's timeout. */
  readonly renew: () => void;
  /** Pauses outside the step's timeout. */
  readonly wait: (delayMs: number) => Promise<void>;
}

/** A site answered, but the roll-out cannot go on there. */
export class RolloutError extends ClientUseError {}

/** Another run has ended the roll-out, or has begun to revert it. */
export class RunEndedError extends RolloutError {
  /** `undefined` if the site does not say. */
  readonly end: { readonly Outcome: string; readonly Reason: string } | undefined;

  constructor(end: RunEndedError["end"]) {
    super(
      end === undefined
        ? "its record is gone: another run has ended the roll-out, or the site was restored"
        : `another run has ${end.Outcome} the roll-out`,
    );
    this.end = end;
  }
}

/** Identifies one roll-out of some files, through all runs that continue it. */
export function runOf({ Run, ID, StartedAt }: RolloutRecord): string {
  return Run || `${ID}@${StartedAt}`;
}

/** Returns the record with the gates and times of a run that continues. A gate command stays required. */
export function withRulesOf(record: RolloutRecord, claim: RolloutRecord): RolloutRecord {
  const { Gates, SoakMs, GraceMs, TolerancePercent } = claim;
  const HasGateCommand = record.HasGateCommand || claim.HasGateCommand;
  return { ...record, Gates, SoakMs, GraceMs, TolerancePercent, HasGateCommand };
}

export function appliedIndexOf({ record, index }: StoredRecord): number {
  return record.AppliedIndex || (record.Stage === "applied" ? index : 0);
}

/** Throws `DecodeError`. */
export function parseRecord(bytes: Uint8Array): RolloutRecord {
  return toRecord(parseExactJson(new TextDecoder().decode(bytes)));
}

export function recordKey(prefix: string): string {
  return recordsRoot + prefix + recordName;
}

export async function readRecord({ client, prefix, signal }: SiteTarget): Promise<StoredRecord | undefined> {
  const pair = await kvGet(client, recordKey(prefix), { consistent: true, signal });
  if (pair === undefined) return undefined;
  try {
    return { record: parseRecord(pair.Value), index: pair.ModifyIndex };
  } catch (cause) {
    if (!(cause instanceof DecodeError)) throw cause;
    throw new RolloutError(`${pair.Key} is not a record that this version can read; -abandon removes it`, {
      cause,
    });
  }
}

/** Returns the check-and-set that replaces the record at `index`; 0 creates it. */
export function recordWrite(prefix: string, { record, index }: StoredRecord): KvOperation {
  const value = new TextEncoder().encode(JSON.stringify(record));
  return { verb: "cas", key: recordKey(prefix), value, index };
}

/** Rejects with `RolloutError` after a rollback. */
export async function commit(
  { client, signal, renew, wait }: SiteTarget,
  operations: readonly KvOperation[],
): Promise<void> {
  refuseRollback(await commitKv(client, operations, { signal, onSent: renew, wait }));
  renew();
}

export function refuseRollback([reason]: readonly string[]): void {
  if (reason !== undefined) throw new RolloutError(`nothing was written: ${reason}`);
}

/** Returns a prefix above or below this one that has a record. Cannot see those that the token may not read. */
export async function findOverlap({ client, prefix, signal }: SiteTarget): Promise<string | undefined> {
  const options = { consistent: true, signal };
  const keys = [...(await kvKeys(client, recordsRoot + prefix, options))];
  for (const { index } of prefix.slice(0, -1).matchAll(/\//gu)) {
    const outer = await kvGet(client, recordKey(prefix.slice(0, index + 1)), options).catch(ignoring(403));
    if (outer !== undefined) keys.push(outer.Key);
  }
  const other = keys.find((key) => key.endsWith(`/${recordName}`) && key !== recordKey(prefix));
  return other?.slice(recordsRoot.length, -recordName.length);
}

/** A key before the change. */
export interface EarlierKey {
  readonly key: string;
  /** `undefined` if the change created the key. */
  readonly value: Uint8Array | undefined;
  readonly flags: bigint;
  /** The change deleted the key. */
  readonly isDeleted: boolean;
  /** The key had the mark of a counter. */
  readonly isCounter: boolean;
}

const toEarlierHeads = listOf(
  objectOf({ Key: text, Size: number, Flags: bigInteger, Created: flag, Deleted: flag, Counter: flag }),
);

/** Stores the values that `changes` replace, while the record stays at `index`. Returns their digest. */
export async function storeEarlier(
  target: SiteTarget,
  changes: readonly SyncStep[],
  index: number,
): Promise<string> {
  const { digest, writes } = earlierWrites(target.prefix, changes);
  const guard = { verb: "check-index", key: recordKey(target.prefix), index } as const;
  for (const write of writes) await commit(target, [guard, write]);
  return digest;
}

/** Encodes the values that `changes` replace, with one write for each part. */
export function earlierWrites(
  prefix: string,
  changes: readonly SyncStep[],
): { readonly digest: string; readonly writes: readonly KvOperation[] } {
  const heads = changes.map(({ key, current, value }) => ({
    Key: key,
    Size: current?.Value.length,
    Flags: current?.Flags,
    Created: current === undefined || undefined,
    Deleted: value === undefined || undefined,
    Counter: current?.IsCounter === true || undefined,
  }));
  const bytes = joinBytes([
    new TextEncoder().encode(`${stringifyExact(heads)}\n`),
    ...changes.flatMap(({ current }) => (current === undefined ? [] : [current.Value])),
  ]);
  const digest = digestOf([bytes]);
  const writes = Array.from({ length: Math.ceil(bytes.length / partBytes) }, (_, part): KvOperation => ({
    verb: "set",
    key: partsPrefix(prefix, digest) + String(part).padStart(4, "0"),
    value: bytes.subarray(part * partBytes, (part + 1) * partBytes),
  }));
  return { digest, writes };
}

export async function loadEarlier(target: SiteTarget, digest: string): Promise<readonly EarlierKey[]> {
  const { client, prefix, signal, renew } = target;
  const parts = await readWholeTree(client, partsPrefix(prefix, digest), { signal, onBytes: renew });
  const bytes = joinBytes(parts.map(({ Value }) => Value));
  if (digestOf([bytes]) !== digest) {
    throw new RolloutError(`the earlier values under ${recordsRoot}${prefix} are missing or damaged`);
  }
  let at = bytes.indexOf(lineFeed) + 1;
  const heads = toEarlierHeads(parseExactJson(new TextDecoder().decode(bytes.subarray(0, at))));
  return heads.map(({ Key, Size, Flags, Created, Deleted, Counter }) => {
    // The writer of a record must not borrow the operator's token for other keys.
    if (!Key.startsWith(prefix)) throw new RolloutError(`the earlier values name a key outside ${prefix}`);
    at += Size;
    const value = Created ? undefined : bytes.subarray(at - Size, at);
    return { key: Key, value, flags: Flags, isDeleted: Deleted, isCounter: Counter };
  });
}

/** Deletes the earlier values together with `operations`, and then from the key history. */
export async function dropEarlier(target: SiteTarget, operations: readonly KvOperation[]): Promise<void> {
  const { client, prefix } = target;
  const key = `${recordKey(prefix)}-`;
  await commit(target, [...operations, { verb: "delete-tree", key }]);
  // Consul has no history.
  await kvPurge(client, { key, recurse: true }).catch(ignoring(404, 405, 501));
}

function partsPrefix(prefix: string, digest: string): string {
  return `${recordKey(prefix)}-${digest}-`;
}

/** Hashes a sequence. Each item's length goes in too, so that the boundaries count. */
export function digestOf(items: readonly (string | Uint8Array)[]): string {
  const hash = createHash("sha256");
  for (const item of items) hash.update(`${item.length}:`).update(item);
  return hash.digest("hex").slice(0, 32);
}

function ignoring(...statuses: readonly number[]): (error: unknown) => undefined {
  return (error) => {
    if (error instanceof StatusError && statuses.includes(error.status)) return undefined;
    throw error;
  };
}
