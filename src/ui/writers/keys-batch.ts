/** Writer of many keys: delete and its undo, copy, move and import. A skipped key does not stop the others. */
import { ClientUseError } from "../../client/http/errors.ts";
import { problemOf } from "../../client/http/problem.ts";
import { sendBatch, type KvOperation } from "../../client/kv/batch.ts";
import { kvChange, kvGetMany, type KvOutcome, type KvStep } from "../../client/kv/changes.ts";
import { markCounters } from "../../client/kv/counter-marks.ts";
import type { KvPair } from "../../client/kv/kv.ts";
import { batchErrorsMax, batchOpsMax } from "../../domain/kv-limits.ts";
import { readClockOffset } from "../data/sources/key-clock.ts";
import { sameBytes } from "../model/bytes.ts";
import type { PlannedStep } from "../model/kv/plans.ts";
import { leavesOutcomeOpen, type WriteAgent, type Writer } from "../writes/writer.ts";

export interface KeyBatch {
  /** The page's if absent or "". */
  readonly namespace?: string;
  readonly steps: readonly PlannedStep[];
  /** Writes the steps at one index, which the history lists as one change. Only for deletions, and needs batches. */
  readonly isAtomic?: boolean;
}

/** `unknown`: the step was sent, and its response was lost. `taken`: a key that had to be absent exists. */
export type StepOutcome =
  | { readonly kind: "done" | "gone" | "changed" | "taken" | "expired" | "purged" | "unknown" }
  | { readonly kind: "refused"; readonly reason: string };

export interface BatchProgress {
  /** Receives each outcome. A repeated batch sends only the steps that have none, were refused, or prove unapplied. */
  readonly outcomes: Map<PlannedStep, StepOutcome>;
  readonly onProgress?: () => void;
  /** Skips the steps that are not sent yet. */
  readonly signal?: AbortSignal;
}

export const keyBatch: Writer<KeyBatch, BatchProgress> = {
  identify: ({ namespace, steps }) => ({ name: steps[0]?.[0].key ?? "", reach: "datacenter", namespace }),
  async write(agent, { steps, isAtomic = false }, { outcomes, onProgress, signal }) {
    await resolveUnknown(agent, steps, outcomes);
    for (const step of steps) if (outcomes.get(step)?.kind === "refused") outcomes.delete(step);
    const remaining = steps.filter((step) => !outcomes.has(step));
    const offsetMs = remaining.some(hasExpiry) ? await readClockOffset(agent) : 0;

    for (const part of splitSteps(remaining, isAtomic)) {
      if (signal?.aborted === true) return;
      for await (const [step, outcome] of writePart(agent, part, { offsetMs, isAtomic })) {
        outcomes.set(step, outcome);
      }
      onProgress?.();
    }
  },
};

/** Rereads the keys of the steps whose outcome is unknown. One that was not applied loses its outcome. */
async function resolveUnknown(
  agent: WriteAgent,
  steps: readonly PlannedStep[],
  outcomes: BatchProgress["outcomes"],
): Promise<void> {
  const unknown = steps.filter((step) => outcomes.get(step)?.kind === "unknown");
  const stored = await readKeys(agent, unknown.flat());
  const applied = unknown.filter((step) => isApplied(step, stored));
  await markCounters(
    agent,
    applied.flat().filter((change) => change.kind === "put"),
  );

  for (const step of unknown) outcomes.delete(step);
  for (const step of applied) outcomes.set(step, { kind: "done" });
}

type Stored = ReadonlyMap<string, KvPair>;

function readKeys(agent: WriteAgent, changes: readonly { readonly key: string }[]): Promise<Stored> {
  return kvGetMany(
    agent,
    changes.map(({ key }) => key),
  );
}

function isApplied(step: PlannedStep, stored: Stored): boolean {
  return step.every((change) => {
    const pair = stored.get(change.key);
    const isRewritten = pair !== undefined && pair.ModifyIndex !== change.expects;
    // A later step may have filled the source of a move again.
    if (change.kind === "delete") return pair === undefined || (step.length > 1 && isRewritten);
    return isRewritten && pair.Flags === change.flags && sameBytes(pair.Value, change.value);
  });
}

/** Returns the number of steps in one write. */
export function partStepsMax(isAtomic: boolean): number {
  return isAtomic ? batchOpsMax : 64;
}

function hasExpiry([{ expiresAtMs }]: PlannedStep): boolean {
  return expiresAtMs !== undefined;
}

/** A step with an expiry time is alone in its part, so that its TTL is computed right before its request. */
function splitSteps(steps: readonly PlannedStep[], isAtomic: boolean): readonly (readonly PlannedStep[])[] {
  const parts: PlannedStep[][] = [];
  for (const step of steps) {
    const last = parts.at(-1);
    const isClosed =
      last === undefined || last.length === partStepsMax(isAtomic) || last.slice(-1).some(hasExpiry);
    if (isClosed || hasExpiry(step)) parts.push([step]);
    else last.push(step);
  }
  return parts;
}

async function* writePart(
  agent: WriteAgent,
  steps: readonly PlannedStep[],
  { offsetMs, isAtomic }: { readonly offsetMs: number; readonly isAtomic: boolean },
): AsyncGenerator<readonly [PlannedStep, StepOutcome]> {
  const stored = await readKeys(
    agent,
    steps.flat().filter(({ kind, expects }) => kind === "delete" || expects === 0),
  );

  const sent = new Map<KvStep, readonly [PlannedStep, StepOutcome]>();
  for (const step of steps) {
    const { kind, changes } = prepareStep(step, stored, Date.now() + offsetMs);
    if (changes === undefined) yield [step, { kind }];
    else sent.set(changes, [step, { kind }]);
  }

  try {
    for await (const results of (isAtomic ? deleteAtOnce : kvChange)(agent, [...sent.keys()])) {
      for (const { step, refusal } of results) {
        const expected = sent.get(step);
        if (expected === undefined) continue;
        sent.delete(step);
        yield refusal === undefined ? expected : [expected[0], { kind: "refused", reason: refusal }];
      }
    }
  } catch (error) {
    if (leavesOutcomeOpen(error)) {
      for (const [step, { kind }] of sent.values()) {
        yield [step, kind === "done" ? { kind: "unknown" } : { kind: "gone" }];
      }
    }

    // Consul servers have no TTLs.
    const [problem, expiring] = [problemOf(error), steps.find(hasExpiry)];
    if (problem?.kind !== "absent" || expiring === undefined) throw error;
    yield [expiring, { kind: "refused", reason: problem.text }];
  }
}

/** Like `kvChange`, in one batch. After a rollback, it sends the batch again without the refused steps. */
async function* deleteAtOnce(
  agent: WriteAgent,
  steps: readonly KvStep[],
): AsyncGenerator<readonly KvOutcome[]> {
  // A batch takes each key once, and names that are not UTF-8 can read alike.
  const stepsByKey = Map.groupBy(steps, ([{ key }]) => key);
  const rest = new Map(steps.map(([{ key, expects = 0 }]) => [key, expects]));
  const settle = (key: string, refusal?: string): readonly KvOutcome[] =>
    rest.delete(key) ? (stepsByKey.get(key) ?? []).map((step) => ({ step, refusal })) : [];

  while (rest.size > 0) {
    const refusals = await sendOperations(agent, toDeletions(rest));
    if (refusals[0] === undefined) return yield [...rest.keys()].flatMap((key) => settle(key));

    const refused = refusals.flatMap(([key, reason]) => settle(key, reason));
    if (refused.length === 0) throw new ClientUseError(refusals.map(([, reason]) => reason).join("\n"));
    yield refused;

    if (refusals.length < batchErrorsMax) continue;
    const further = await findRefusals(agent, toDeletions(rest), refusals[0][0]);
    yield further.flatMap(([key, reason]) => settle(key, reason));
  }
}

type Refusal = readonly [key: string, reason: string];

function toDeletions(indexes: ReadonlyMap<string, number>): readonly KvOperation[] {
  return [...indexes].map(([key, index]) => ({ verb: "delete-cas", key, index }));
}

async function sendOperations(
  agent: WriteAgent,
  operations: readonly KvOperation[],
): Promise<readonly Refusal[]> {
  const errors = await sendBatch(agent, operations);
  return errors.map(({ OpIndex, What }) => [operations[OpIndex]?.key ?? "", What]);
}

/**
 * Tries the operations in parts whose errors fit one response, and writes nothing. Each part is rolled back by a check
 * of `otherKey`, since no key has the index 0. The result includes the errors of those checks.
 */
async function findRefusals(
  agent: WriteAgent,
  operations: readonly KvOperation[],
  otherKey: string,
): Promise<readonly Refusal[]> {
  const rollback = { verb: "check-index", key: otherKey, index: 0 } as const;
  const size = batchErrorsMax - 1;
  const refusals: Refusal[] = [];
  for (let at = 0; at < operations.length; at += size) {
    refusals.push(...(await sendOperations(agent, [...operations.slice(at, at + size), rollback])));
  }
  return refusals;
}

/** Returns the changes to send, if any, and the outcome unless the agent refuses them. */
function prepareStep(
  step: PlannedStep,
  stored: Stored,
  nowMs: number,
): { readonly kind: Exclude<StepOutcome["kind"], "refused">; readonly changes?: KvStep } {
  const deletion = step.find(({ kind }) => kind === "delete");
  if (deletion !== undefined) {
    const source = stored.get(deletion.key);
    // Deleting succeeds if the key is absent, and is refused if ACLs hide it.
    if (source === undefined) return { kind: "gone", changes: [deletion] };
    if (source.ModifyIndex !== deletion.expects) return { kind: "changed" };
  }

  const [first, ...rest] = step;
  // A move's destination may be the source of an earlier step, so only the servers can tell.
  if (deletion === undefined && first.expects === 0 && stored.has(first.key)) return { kind: "taken" };
  if (first.kind === "delete" || first.expiresAtMs === undefined) return { kind: "done", changes: step };

  const ttlMs = first.expiresAtMs - nowMs;
  return ttlMs > 0 ? { kind: "done", changes: [{ ...first, ttlMs }, ...rest] } : { kind: "expired" };
}
