/**
 * The steps of a roll-out at one site. Each reads the record, and replaces it with a check-and-set. So a step can
 * be repeated after an unknown outcome, and a delayed request cannot overtake a later step.
 */
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { capacityProblem, type KvOperation } from "../kv/batch.ts";
import { kvDelete, type KvPair } from "../kv/kv.ts";
import {
  applySync,
  isChange,
  operationOf,
  readPlan,
  readWholeTree,
  type SyncSource,
  type SyncStep,
} from "../kv/sync.ts";
import { readGates } from "./rollout-gates.ts";
import {
  commit,
  digestOf,
  dropEarlier,
  findOverlap,
  loadEarlier,
  readRecord,
  recordKey,
  recordWrite,
  refuseRollback,
  RolloutError,
  storeEarlier,
  type EarlierKey,
  type RolloutRecord,
  type SiteTarget,
  type StoredRecord,
} from "./rollout-record.ts";

const revertAttemptsMax = 3;

/** Plans the change. Rejects with `RolloutError` if a key to change is locked. */
export async function planSite(target: SiteTarget, source: SyncSource): Promise<readonly SyncStep[]> {
  const steps = await readPlan(target.client, source, { signal: target.signal, onBytes: target.renew });
  const locked = steps.find(({ action }) => action === "locked");
  if (locked !== undefined) throw new RolloutError(`${locked.key} differs from its file, but ${locked.note}`);
  return steps;
}

/** Identifies the changes, and the versions of the keys that they replace. */
export function fingerprintOf(steps: readonly SyncStep[]): string {
  return digestOf(steps.filter(isChange).flatMap(({ key, current }) => [key, String(current?.ModifyIndex)]));
}

/** Rejects with `RolloutError` unless the site can apply both the change and its revert. */
export async function checkCapacity(
  target: SiteTarget,
  steps: readonly SyncStep[],
  record: RolloutRecord,
): Promise<void> {
  const changes = steps.filter(isChange);
  const index = Number.MAX_SAFE_INTEGER;
  // The reason stands for all that later stages add.
  const largest = { ...record, Reason: " ".repeat(1024 + 128 * record.Gates.length) };
  const head = recordWrite(target.prefix, { record: largest, index });
  const forward = await capacityProblem(target.client, [...changes.map(operationOf), head], target);
  if (forward !== undefined) throw new RolloutError(forward);
  const undo = changes.map(({ key, current }) =>
    restoreOf({ key, value: current?.Value, flags: current?.Flags ?? 0n }, index),
  );
  const backward = await capacityProblem(target.client, [...undo, head], target);
  if (backward !== undefined) throw new RolloutError(`a revert would not fit: ${backward}`);
}

/** Rejects with `RolloutError` if a roll-out to an enclosing or enclosed prefix is unfinished. */
export async function refuseOverlap(target: SiteTarget): Promise<void> {
  const other = await findOverlap(target);
  if (other !== undefined) throw new RolloutError(`a roll-out to ${other} is unfinished`);
}

export async function claimSite(target: SiteTarget, record: RolloutRecord): Promise<void> {
  try {
    await commit(target, [recordWrite(target.prefix, { record, index: 0 })]);
  } catch (cause) {
    if (!(cause instanceof RolloutError) || (await readRecord(target)) === undefined) throw cause;
    throw new RolloutError("another run has just begun here, or two sites are the same cluster", { cause });
  }
}

/** Removes a claim under which nothing was changed. */
export async function releaseSite(target: SiteTarget, id: string): Promise<void> {
  const stored = await readRecord(target);
  if (stored?.record.ID === id && stored.record.Stage === "claimed") await deleteRecord(target, stored);
}

export interface SiteChange {
  readonly id: string;
  readonly source: SyncSource;
  /** The plan that the operator has approved. */
  readonly fingerprint: string;
  readonly gates: readonly string[];
}

/** Applies the change and advances the record at one index. A site that needs no change passes at once. */
export async function applySite(target: SiteTarget, change: SiteChange): Promise<RolloutRecord> {
  const { record: claimed, index } = await readActive(target, change.id);
  if (claimed.Stage !== "claimed") return claimed;
  const steps = await planSite(target, change.source);
  const changes = steps.filter(isChange);
  if (changes.length === 0) {
    const record = { ...claimed, Stage: "passed" } as const;
    await commit(target, [recordWrite(target.prefix, { record, index })]);
    return record;
  }
  if (fingerprintOf(steps) !== change.fingerprint)
    throw new RolloutError("nothing was written: its keys have changed since the plan");
  const EarlierDigest = await storeEarlier(target, changes, index);
  const Baseline = await readGates(target, change.gates);
  const record = { ...claimed, Stage: "applied", EarlierDigest, Baseline } as const;
  const { client, prefix, signal, renew } = target;
  const extra = [recordWrite(prefix, { record, index })];
  renew();
  refuseRollback(await applySync(client, steps, { extra, signal, onSent: renew }));
  return record;
}

/** Records that the site's wave has soaked. */
export async function passSite(target: SiteTarget, id: string): Promise<void> {
  const { record, index } = await readActive(target, id);
  if (record.Stage !== "applied") return;
  const passed = { ...record, Stage: "passed", AppliedIndex: index } as const;
  await commit(target, [recordWrite(target.prefix, { record: passed, index })]);
}

export interface SiteRevert {
  /** False if the roll-out had changed nothing here. */
  readonly wasChanged: boolean;
  /** Keys that stay, because somebody has written them since. */
  readonly kept: readonly string[];
}

/** Restores the earlier values and marks the record at one index. Returns `undefined` without such a record. */
export async function revertSite(
  target: SiteTarget,
  { id, reason }: { readonly id: string; readonly reason: string },
): Promise<SiteRevert | undefined> {
  for (let attempt = 1; ; attempt += 1) {
    const stored = await readRecord(target);
    if (stored?.record.ID !== id) return undefined;
    const { record, index } = stored;
    const wasChanged = record.EarlierDigest !== "";
    if (record.Stage === "done") throw new RolloutError("another run has completed the roll-out");
    if (record.Stage === "reverted") return { wasChanged, kept: [] };
    const { operations, kept } = wasChanged ? await planRevert(target, stored) : { operations: [], kept: [] };
    const reverted = { ...record, Stage: "reverted", Reason: reason.slice(0, 300) } as const;
    try {
      await commit(target, [...operations, recordWrite(target.prefix, { record: reverted, index })]);
      return { wasChanged, kept };
    } catch (error) {
      if (!(error instanceof RolloutError) || attempt === revertAttemptsMax) throw error;
    }
  }
}

async function planRevert(
  target: SiteTarget,
  { record, index }: StoredRecord,
): Promise<{ readonly operations: readonly KvOperation[]; readonly kept: readonly string[] }> {
  const { client, prefix, signal, renew } = target;
  const appliedIndex = record.Stage === "applied" ? index : record.AppliedIndex;
  const earlier = await loadEarlier(target, record.EarlierDigest);
  const pairs = await readWholeTree(client, prefix, { signal, onBytes: renew });
  const byKey = new Map(pairs.map((pair) => [pair.Key, pair]));
  const operations: KvOperation[] = [];
  const kept: string[] = [];
  for (const one of earlier) {
    const current = byKey.get(one.key);
    const expectedIndex = one.isDeleted ? 0 : appliedIndex;
    if ((current?.ModifyIndex ?? 0) === expectedIndex) operations.push(restoreOf(one, expectedIndex));
    else if (!isRestored(one, current)) kept.push(one.key);
  }
  return { operations, kept };
}

function restoreOf({ key, value, flags }: Omit<EarlierKey, "isDeleted">, index: number): KvOperation {
  return value === undefined ? { verb: "delete-cas", key, index } : { verb: "cas", key, value, flags, index };
}

function isRestored({ value }: EarlierKey, current: KvPair | undefined): boolean {
  return value === undefined || current === undefined ? value === current : sameBytes(value, current.Value);
}

/** Records that every wave has passed. From here on, the roll-out cannot be reverted. */
export async function completeSite(target: SiteTarget, id: string): Promise<void> {
  const stored = await readRecord(target);
  if (stored?.record.ID !== id || stored.record.Stage === "done") return;
  const { record, index } = stored;
  if (record.Stage !== "passed")
    throw new RolloutError(`its record is in the stage ${record.Stage}, not passed`);
  await commit(target, [recordWrite(target.prefix, { record: { ...record, Stage: "done" }, index })]);
}

/** Removes the record of a roll-out that has ended. It goes last, so that a later run can finish the removal. */
export async function cleanSite(target: SiteTarget, id: string): Promise<void> {
  const stored = await readRecord(target);
  if (stored?.record.ID === id) await deleteRecord(target, stored);
}

/** Removes any record, even one that cannot be read. */
export async function abandonSite(target: SiteTarget): Promise<void> {
  await kvDelete(target.client, { kind: "key", key: recordKey(target.prefix) });
  await dropEarlier(target, undefined);
}

async function deleteRecord(target: SiteTarget, { index }: StoredRecord): Promise<void> {
  await dropEarlier(target, index);
  await commit(target, [{ verb: "delete-cas", key: recordKey(target.prefix), index }]);
}

async function readActive(target: SiteTarget, id: string): Promise<StoredRecord> {
  const stored = await readRecord(target);
  if (stored?.record.ID !== id) throw new RolloutError("another run has ended the roll-out");
  if (stored.record.Stage === "reverted") throw new RolloutError("another run has reverted the roll-out");
  return stored;
}
