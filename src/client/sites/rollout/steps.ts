/**
 * The steps of a roll-out at one site. Each reads the record, and replaces it with a check-and-set. So a step can
 * be repeated after an unknown outcome, and a delayed request cannot overtake a later step.
 */
import { sameBytes } from "../../../lib/bytes/same-bytes.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode, isDenial, isNamespaceFull } from "../../../domain/errors/match.ts";
import { capacityProblem, commitKv, type KvOperation } from "../../kv/batch.ts";
import { markCounters } from "../../kv/counter-marks.ts";
import type { KvPair } from "../../kv/kv.ts";
import {
  applySync,
  isChange,
  operationOf,
  readPlan,
  readWholeTree,
  sizeProblem,
  type SyncSource,
  type SyncStep,
} from "../../kv/sync.ts";
import { healthOf, readGates } from "./gates.ts";
import {
  findReverted,
  historyAppend,
  historyGuard,
  historyKey,
  pastOf,
  readHistory,
  type Ending,
  type PastRollout,
} from "./history.ts";
import { checkQuota } from "./quota.ts";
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
  RunEndedError,
  runOf,
  storeEarlier,
  type EarlierKey,
  type RolloutRecord,
  type SiteTarget,
  type StoredRecord,
  appliedIndexOf,
  withRulesOf,
} from "./record.ts";
import { cutText } from "../../../lib/text/characters.ts";

const revertAttemptsMax = 3;

/** Plans the change. Rejects with `RolloutError` if a key to change is locked. */
export async function planSite(target: SiteTarget, source: SyncSource): Promise<readonly SyncStep[]> {
  const steps = await readPlan(target.client, source, { signal: target.signal, onBytes: target.renew });
  const locked = steps.find(({ action }) => action === "locked");
  if (locked !== undefined) throw new RolloutError(`${locked.key} differs from its file, but ${locked.note}`);
  const problem = sizeProblem(steps);
  if (problem !== undefined) throw new RolloutError(problem);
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
  const largest = { ...record, Reason: " ".repeat(1024 + 160 * record.Gates.length) };
  const head = recordWrite(target.prefix, { record: largest, index });
  const forward = await capacityProblem(target.client, [...changes.map(operationOf), head], target);
  if (forward !== undefined) throw new RolloutError(forward);
  const undo = changes.map(({ key, current }) =>
    restoreOf({ key, value: current?.Value, flags: current?.Flags ?? 0n }, index),
  );
  const backward = await capacityProblem(target.client, [...undo, head], target);
  if (backward !== undefined) throw new RolloutError(`a revert would not fit: ${backward}`);
  await checkQuota(target, steps, head);
}

/**
 * Returns the denial if the token may not make the writes. Rejects with `RolloutError` if a mirror forbids them. Its
 * transactions always roll back.
 */
export async function findWriteDenial(
  target: SiteTarget,
  steps: readonly SyncStep[],
): Promise<string | undefined> {
  const keys = [recordKey(target.prefix), ...steps.filter(isChange).map(({ key }) => key)];
  // Apart, because the change may fill a transaction.
  return (await tryWriting(target, keys)) ?? tryWriting(target, [historyKey(target.prefix)]);
}

async function tryWriting(
  { client, signal, renew, wait }: SiteTarget,
  keys: readonly string[],
): Promise<string | undefined> {
  const index = Number.MAX_SAFE_INTEGER;
  const attempts = keys.map((key): KvOperation => ({ verb: "cas", key, index }));
  const errors = await commitKv(client, attempts, { signal, onSent: renew, wait });
  const mirrored = errors.find((error) => hasCode(error, codes.mirroredKey));
  if (mirrored !== undefined) throw new RolloutError(`a mirror would bypass the waves. ${mirrored}`);
  return errors.find(isDenial);
}

/** Rejects with `RolloutError` if a roll-out to an enclosing or enclosed prefix is unfinished. */
export async function refuseOverlap(target: SiteTarget): Promise<void> {
  const other = await findOverlap(target);
  if (other !== undefined) throw new RolloutError(`a roll-out to ${other} is unfinished`);
}

/** `known` has the ended runs that the plan has considered. */
export async function claimSite(
  target: SiteTarget,
  record: RolloutRecord,
  known: ReadonlyMap<string, PastRollout>,
): Promise<void> {
  const history = await readHistory(target);
  const reverted = findReverted(history.entries, record.ID);
  if (reverted !== undefined && !known.has(reverted.Run)) throw new RunEndedError(reverted);
  try {
    await commit(target, [
      historyGuard(target.prefix, history),
      recordWrite(target.prefix, { record, index: 0 }),
    ]);
  } catch (cause) {
    if (!(cause instanceof RolloutError) || (await readRecord(target)) === undefined) throw cause;
    throw new RolloutError("another run has just begun here, or two sites are the same cluster", { cause });
  }
}

/** Stores the gates and times of a run that continues, for the next one. */
export async function updateSite(target: SiteTarget, run: string, claim: RolloutRecord): Promise<void> {
  const stored = await readActive(target, run);
  const record = { ...withRulesOf(stored.record, claim), AppliedIndex: appliedIndexOf(stored) };
  await commit(target, [recordWrite(target.prefix, { record, index: stored.index })]);
}

/** Removes a claim under which nothing was changed. */
export async function releaseSite(target: SiteTarget, run: string): Promise<void> {
  const stored = await readRecord(target);
  if (stored?.record.Stage === "claimed" && runOf(stored.record) === run) {
    await deleteRecord(target, stored, []);
  }
}

export interface SiteChange {
  readonly run: string;
  readonly source: SyncSource;
  /** The plan that the operator has approved. */
  readonly fingerprint: string;
  readonly gates: readonly string[];
  /** These files have passed here before, and the wave is healthy. If they are still there, the site needs no soak. */
  readonly hasPassed: boolean;
}

/** Applies the change and advances the record at one index. */
export async function applySite(target: SiteTarget, change: SiteChange): Promise<RolloutRecord> {
  const { record: claimed, index } = await readActive(target, change.run);
  if (claimed.Stage !== "claimed") return claimed;
  const steps = await planSite(target, change.source);
  const changes = steps.filter(isChange);
  if (changes.length === 0) {
    const Baseline = (await readGates(target, change.gates)).map(healthOf);
    const record = { ...claimed, Stage: change.hasPassed ? "passed" : "applied", Baseline } as const;
    await commit(target, [recordWrite(target.prefix, { record, index })]);
    return record;
  }
  if (fingerprintOf(steps) !== change.fingerprint) {
    throw new RolloutError("nothing was written: its keys have changed since the plan");
  }
  const EarlierDigest = await storeEarlier(target, changes, index);
  const Baseline = (await readGates(target, change.gates)).map(healthOf);
  const record = { ...claimed, Stage: "applied", EarlierDigest, Baseline } as const;
  const { client, prefix, signal, renew, wait } = target;
  const extra = [recordWrite(prefix, { record, index })];
  renew();
  refuseRollback(await applySync(client, steps, { extra, signal, onSent: renew, wait }));
  return record;
}

/** A site has the files. */
export interface Presence {
  readonly appliedIndex: number;
  /** The latest write of a key that has a file. */
  readonly lastWrite: { readonly key: string; readonly index: number };
}

/** Rejects with `RolloutError` unless the site has the files. A key that a program has added since does not count. */
export async function verifySite(target: SiteTarget, run: string, source: SyncSource): Promise<Presence> {
  const steps = await readPlan(target.client, source, { signal: target.signal, onBytes: target.renew });
  // After the keys, so that a revert is not mistaken for an edit.
  const { record, index } = await readActive(target, run);
  const appliedIndex = appliedIndexOf({ record, index });
  const extra = steps.filter(({ action }) => action === "delete").map(({ key }) => key);
  const edited = steps.find(({ action, value }) => value !== undefined && action !== "same")?.key;
  const differing = edited ?? (await findReturned(target, record, extra));
  if (differing !== undefined) {
    throw new RolloutError(`it has lost the change: somebody has written ${differing}`);
  }
  let lastWrite = { key: "", index: 0 };
  for (const { key, action, current } of steps) {
    if (action === "same" && current !== undefined && current.ModifyIndex > lastWrite.index) {
      lastWrite = { key, index: current.ModifyIndex };
    }
  }
  return { appliedIndex, lastWrite };
}

/** Returns one of the keys that the roll-out has pruned, or would have at a site that had the files already. */
async function findReturned(
  target: SiteTarget,
  { EarlierDigest }: RolloutRecord,
  keys: readonly string[],
): Promise<string | undefined> {
  if (keys.length === 0 || EarlierDigest === "") return keys[0];
  const present = new Set(keys);
  return (await loadEarlier(target, EarlierDigest)).find(({ key }) => present.has(key))?.key;
}

/** Records that the site's wave has soaked. */
export async function passSite(target: SiteTarget, run: string): Promise<void> {
  const { record, index } = await readActive(target, run);
  if (record.Stage !== "applied") return;
  const passed = { ...record, Stage: "passed", AppliedIndex: appliedIndexOf({ record, index }) } as const;
  await commit(target, [recordWrite(target.prefix, { record: passed, index })]);
}

export type SiteRevert =
  /** `kept` has the keys that stay, because somebody has written them since. */
  | { readonly kind: "reverted"; readonly wasChanged: boolean; readonly kept: readonly string[] }
  /** `done`: the site has passed all waves. `unrecorded`: the run has been abandoned, or never reached the site. */
  | { readonly kind: "done" | "unrecorded" };

interface RevertRequest {
  readonly run: string;
  readonly reason: string;
  readonly overridesDone: boolean;
}

/** Restores the earlier values and marks the record at one index. The marks of counters follow. */
export async function revertSite(
  target: SiteTarget,
  { run, reason, overridesDone }: RevertRequest,
): Promise<SiteRevert> {
  for (let attempt = 1; ; attempt += 1) {
    const { stored, past } = await readRun(target, run);
    if (past?.Outcome === "reverted") return { kind: "reverted", wasChanged: past.HasChanged, kept: [] };
    if (stored === undefined || past !== undefined) {
      return { kind: past?.Outcome === "completed" ? "done" : "unrecorded" };
    }

    const { record, index } = stored;
    const wasChanged = record.EarlierDigest !== "";
    if (record.Stage === "done" && !overridesDone) return { kind: "done" };
    if (record.Stage === "reverted") {
      // The run that reverted may have ended before the marks.
      if (wasChanged) {
        await restoreMarks(target, await loadEarlier(target, record.EarlierDigest).catch(ifRemoved));
      }
      return { kind: "reverted", wasChanged, kept: [] };
    }

    const earlier = wasChanged ? await loadEarlier(target, record.EarlierDigest) : [];
    const { operations, kept } = wasChanged
      ? await planRevert(target, stored, earlier)
      : { operations: [], kept: [] };
    const reverted = { ...record, Stage: "reverted", Reason: cutText(reason, 300) } as const;

    try {
      await commit(target, [...operations, recordWrite(target.prefix, { record: reverted, index })]);
      await restoreMarks(target, earlier);
      return { kind: "reverted", wasChanged, kept };
    } catch (error) {
      if (!(error instanceof RolloutError) || attempt === revertAttemptsMax) throw error;
    }
  }
}

/** The end of a roll-out removes the earlier values before the record. */
function ifRemoved(error: unknown): readonly EarlierKey[] {
  if (error instanceof RolloutError) return [];
  throw error;
}

/** A batch cannot add, so the marks take transactions of their own. */
function restoreMarks({ client, signal, renew }: SiteTarget, earlier: readonly EarlierKey[]): Promise<void> {
  const written = earlier.flatMap(({ value, ...rest }) => (value === undefined ? [] : { ...rest, value }));
  return markCounters(client, written, { signal, onProgress: renew });
}

async function planRevert(
  target: SiteTarget,
  { record, index }: StoredRecord,
  earlier: readonly EarlierKey[],
): Promise<{ readonly operations: readonly KvOperation[]; readonly kept: readonly string[] }> {
  const { client, prefix, signal, renew } = target;
  const appliedIndex = appliedIndexOf({ record, index });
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

function restoreOf(
  { key, value, flags }: Pick<EarlierKey, "key" | "value" | "flags">,
  index: number,
): KvOperation {
  return value === undefined ? { verb: "delete-cas", key, index } : { verb: "cas", key, value, flags, index };
}

function isRestored({ value }: EarlierKey, current: KvPair | undefined): boolean {
  return value === undefined || current === undefined ? value === current : sameBytes(value, current.Value);
}

/** Records that every wave has passed. */
export async function completeSite(target: SiteTarget, run: string): Promise<void> {
  const { record, index } = await readActive(target, run);
  if (record.Stage === "done") return;
  if (record.Stage !== "passed") {
    throw new RolloutError(`its record is in the stage ${record.Stage}, not passed`);
  }
  await commit(target, [recordWrite(target.prefix, { record: { ...record, Stage: "done" }, index })]);
}

/** Moves a record to the history. One of a site that a completed roll-out has skipped leaves no entry. */
export async function finishSite(target: SiteTarget, run: string, ending: Ending): Promise<void> {
  try {
    const stored = await readRecord(target);
    if (stored === undefined || runOf(stored.record) !== run) return;
    const history = await readHistory(target);
    const isSkipped = stored.record.Stage === "claimed" && ending.Outcome === "completed";
    const isNew = !isSkipped && history.entries.every(({ Run }) => Run !== run);
    const past = pastOf(stored.record, ending);
    await deleteRecord(target, stored, isNew ? [historyAppend(target.prefix, history, past)] : []);
  } catch (error) {
    // Another run may have been faster.
    if (!(error instanceof RolloutError) || (await readRun(target, run)).stored !== undefined) throw error;
  }
}

/** Removes any record, even one that cannot be read. */
export async function abandonSite(target: SiteTarget, ending: Ending): Promise<void> {
  const stored = await readRecord(target).catch((error: unknown) => {
    if (error instanceof RolloutError) return undefined;
    throw error;
  });
  if (stored !== undefined) return finishSite(target, runOf(stored.record), ending);
  await dropEarlier(target, [{ verb: "delete", key: recordKey(target.prefix) }]);
}

/** The record goes last, so that a later run can finish the removal of the earlier values. */
async function deleteRecord(
  target: SiteTarget,
  { index }: StoredRecord,
  also: readonly KvOperation[],
): Promise<void> {
  const key = recordKey(target.prefix);
  const guard = { verb: "check-index", key, index } as const;
  const removal = { verb: "delete-cas", key, index } as const;
  if (!(await fits(dropEarlier(target, [guard, ...also])))) {
    // In a full namespace, the history takes the record's room. If that is too little, the record must still go.
    await dropEarlier(target, [guard]);
    if (await fits(commit(target, [removal, ...also]))) return;
  }
  await commit(target, [removal]);
}

/** Returns false if the namespace has no room for the write. */
async function fits(write: Promise<void>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    if (isNamespaceFull(error)) return false;
    throw error;
  }
}

/** Reads the history second, since a run enters it before its record goes. */
async function readRun(
  target: SiteTarget,
  run: string,
): Promise<{ readonly stored: StoredRecord | undefined; readonly past: PastRollout | undefined }> {
  const stored = await readRecord(target);
  const past = (await readHistory(target)).entries.find(({ Run }) => Run === run);
  return { stored: stored && runOf(stored.record) === run ? stored : undefined, past };
}

async function readActive(target: SiteTarget, run: string): Promise<StoredRecord> {
  const { stored, past } = await readRun(target, run);
  if (stored === undefined || past !== undefined) throw new RunEndedError(past);
  const { Stage, Reason } = stored.record;
  if (Stage === "reverted") throw new RunEndedError({ Outcome: Stage, Reason });
  return stored;
}
