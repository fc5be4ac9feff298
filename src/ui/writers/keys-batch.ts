/** Writer of many keys: delete and its undo, copy, move and import. A skipped key does not stop the others. */
import { problemOf } from "../../client/http/problem.ts";
import { kvChange, kvGetMany, type KvStep } from "../../client/kv/changes.ts";
import type { KvPair } from "../../client/kv/kv.ts";
import { readClockOffset } from "../data/sources/key-clock.ts";
import type { PlannedStep } from "../model/kv/plans.ts";
import type { WriteAgent, Writer } from "../writes/writer.ts";

export interface KeyBatch {
  /** The page's if absent or "". */
  readonly namespace?: string;
  readonly steps: readonly PlannedStep[];
}

export type StepOutcome =
  | { readonly kind: "done" | "gone" | "changed" | "expired" }
  | { readonly kind: "refused"; readonly reason: string };

export interface BatchProgress {
  /** Receives each outcome. A repeated batch sends only the steps that have none or were refused. */
  readonly outcomes: Map<PlannedStep, StepOutcome>;
  readonly onProgress?: () => void;
  /** Skips the steps that are not sent yet. */
  readonly signal?: AbortSignal;
}

export const keyBatch: Writer<KeyBatch, BatchProgress> = {
  identify: ({ namespace, steps }) => ({ name: steps[0]?.[0].key ?? "", reach: "datacenter", namespace }),
  async write(agent, { steps }, { outcomes, onProgress, signal }) {
    for (const step of steps) if (outcomes.get(step)?.kind === "refused") outcomes.delete(step);
    const remaining = steps.filter((step) => !outcomes.has(step));
    const offsetMs = remaining.some(hasExpiry) ? await readClockOffset(agent) : 0;

    for (const part of splitSteps(remaining)) {
      if (signal?.aborted === true) return;
      for await (const [step, outcome] of writePart(agent, part, offsetMs)) outcomes.set(step, outcome);
      onProgress?.();
    }
  },
};

const partStepsMax = 64;

function hasExpiry([{ expiresAtMs }]: PlannedStep): boolean {
  return expiresAtMs !== undefined;
}

/** A step with an expiry time is alone in its part, so that its TTL is computed right before its request. */
function splitSteps(steps: readonly PlannedStep[]): readonly (readonly PlannedStep[])[] {
  const parts: PlannedStep[][] = [];
  for (const step of steps) {
    const last = parts.at(-1);
    const isClosed = last === undefined || last.length === partStepsMax || last.some(hasExpiry);
    if (isClosed || hasExpiry(step)) parts.push([step]);
    else last.push(step);
  }
  return parts;
}

async function* writePart(
  agent: WriteAgent,
  steps: readonly PlannedStep[],
  offsetMs: number,
): AsyncGenerator<readonly [PlannedStep, StepOutcome]> {
  const deletions = steps.flat().filter(({ kind }) => kind === "delete");
  const sources = await kvGetMany(
    agent,
    deletions.map(({ key }) => key),
  );

  const sent = new Map<KvStep, readonly [PlannedStep, StepOutcome]>();
  for (const step of steps) {
    const { kind, changes } = prepareStep(step, sources, Date.now() + offsetMs);
    if (changes === undefined) yield [step, { kind }];
    else sent.set(changes, [step, { kind }]);
  }

  try {
    for await (const results of kvChange(agent, [...sent.keys()])) {
      for (const { step, refusal } of results) {
        const expected = sent.get(step);
        if (expected === undefined) continue;
        yield refusal === undefined ? expected : [expected[0], { kind: "refused", reason: refusal }];
      }
    }
  } catch (error) {
    // Consul servers have no TTLs.
    const [problem, expiring] = [problemOf(error), steps.find(hasExpiry)];
    if (problem?.kind !== "absent" || expiring === undefined) throw error;
    yield [expiring, { kind: "refused", reason: problem.text }];
  }
}

/** Returns the changes to send, if any, and the outcome unless the agent refuses them. */
function prepareStep(
  step: PlannedStep,
  sources: ReadonlyMap<string, KvPair>,
  nowMs: number,
): { readonly kind: Exclude<StepOutcome["kind"], "refused">; readonly changes?: KvStep } {
  const deletion = step.find(({ kind }) => kind === "delete");
  if (deletion !== undefined) {
    const source = sources.get(deletion.key);
    // Deleting succeeds if the key is absent, and is refused if ACLs hide it.
    if (source === undefined) return { kind: "gone", changes: [deletion] };
    if (source.ModifyIndex !== deletion.expects) return { kind: "changed" };
  }

  const [first, ...rest] = step;
  if (first.kind === "delete" || first.expiresAtMs === undefined) return { kind: "done", changes: step };

  const ttlMs = first.expiresAtMs - nowMs;
  return ttlMs > 0 ? { kind: "done", changes: [{ ...first, ttlMs }, ...rest] } : { kind: "expired" };
}
