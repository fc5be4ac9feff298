/** Writes the plan of `config sync`. There is no rollback: a failure lists what was and was not applied. */
import { keyOf } from "../../../client/config-sync/objects.ts";
import { isChange, writeOf, type PlanStep } from "../../../client/config-sync/plan.ts";
import { modifiedText } from "../../../client/snapshot/restore-plan.ts";
import { applyWrites, currentIndex } from "../../../client/snapshot/restore-writes.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure, orFail } from "../../command.ts";
import type { CliHost } from "../../host.ts";
import { longWork, type LongWork } from "../../output/long-work.ts";
import { withProgress } from "../../output/progress.ts";
import { isLateDeletion } from "./order.ts";
import { readPlan, type SyncRun } from "./plan.ts";
import { stepName } from "./render.ts";

/** The results so far by `keyOf`: `undefined` for an applied step, else why it is not applied. */
type Outcomes = Map<string, string | undefined>;

function renderOutcomes(changes: readonly PlanStep[], outcomes: Outcomes, advice: string): string {
  const isApplied = (step: PlanStep): boolean =>
    outcomes.has(keyOf(step)) && outcomes.get(keyOf(step)) === undefined;
  const section = (title: string, steps: readonly PlanStep[]): readonly string[] => [
    ...(steps.length > 0 ? [title] : []),
    ...steps.map((step) => {
      const refusal = outcomes.get(keyOf(step));
      return `  ${stepName(step)}${refusal === undefined ? "" : `: ${escapeInline(refusal.replaceAll(/\s+/gu, " "))}`}`;
    }),
  ];
  const applied = changes.filter(isApplied);
  return [
    `applied ${applied.length} of ${changes.length} changes. ${advice} the command again to apply the rest`,
    ...section("Applied:", applied),
    ...section(
      "Not applied:",
      changes.filter((step) => !isApplied(step)),
    ),
  ].join("\n");
}

interface Writing extends LongWork {
  readonly run: SyncRun;
  readonly outcomes: Outcomes;
}

/** Plans again, because a token may have been linked while the rest was written. Returns reasons by `keyOf`. */
async function outdatedDeletions(
  order: readonly PlanStep[],
  { run, progress }: Writing,
): Promise<ReadonlyMap<string, string>> {
  progress.begin("Reading objects", "items");
  const fresh = new Map((await readPlan(run, progress)).steps.map((step) => [keyOf(step), step]));
  const outdated = order
    .filter(isLateDeletion)
    .map(keyOf)
    .filter((key) => fresh.get(key)?.action !== "delete");
  return new Map(outdated.map((key) => [key, fresh.get(key)?.reason ?? modifiedText]));
}

/** Stops at the first refusal, since only this order was rehearsed. Returns false then. */
async function writeAll(order: readonly PlanStep[], writing: Writing): Promise<boolean> {
  const { run, outcomes, progress, stop } = writing;
  const firstLate = order.findIndex(isLateDeletion);
  /** The indexes after interim writes. */
  const indexes = new Map<string, number>();
  let outdated: ReadonlyMap<string, string> = new Map();
  progress.begin("Writing", "items", order.length);

  for (const [place, step] of order.entries()) {
    if (place === firstLate) {
      outdated = await outdatedDeletions(order, writing);
      for (const [key, reason] of outdated) outcomes.set(key, reason);
      progress.begin("Writing", "items", order.length - place);
    }
    if (stop.aborted) throw new CommandFailure("interrupted");
    const key = keyOf(step);
    if (outdated.has(key)) return false;

    const write = writeOf(step, run.owner);
    const modifyIndex = indexes.get(key) ?? write.modifyIndex;
    const [outcome] = (await Array.fromAsync(applyWrites(run.client, [{ ...write, modifyIndex }]))).flat();
    outcomes.set(
      key,
      outcome?.refusal ?? (step.isInterim === true ? "it has an interim version" : undefined),
    );
    if (outcome?.refusal !== undefined) return false;
    if (step.isInterim === true) indexes.set(key, await currentIndex(run.client, write));
    progress.add(1);
  }
  if (stop.aborted) throw new CommandFailure("interrupted");
  return true;
}

/** Rejects with `CommandFailure`. */
export async function applyPlan(host: CliHost, order: readonly PlanStep[], run: SyncRun): Promise<void> {
  const changes = order.filter(({ isInterim }) => isInterim !== true);
  const outcomes: Outcomes = new Map();
  const report = (advice = "Run"): string => renderOutcomes(changes, outcomes, advice);

  const work = async (long: LongWork): Promise<boolean> => {
    try {
      return await writeAll(order, { ...long, run, outcomes });
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      throw new CommandFailure(
        `Error! ${error.message}\nThe last request may have taken effect. Before it, ${report()}`,
      );
    }
  };
  if (!(await longWork(host, work, () => report()))) {
    throw new CommandFailure(`Error! Incomplete: ${report("Fix the causes below, and run")}`);
  }
}

/** Returns the steps of a new plan. Rejects with `CommandFailure` if the cluster still differs from the files. */
export async function verify(host: CliHost, run: SyncRun): Promise<readonly PlanStep[]> {
  const { steps } = await orFail(
    withProgress(host, "Verifying", (progress) => {
      progress.begin("Verifying", "items");
      return readPlan(run, progress);
    }),
    (reason) => `Error! The changes were written, but cannot be verified: ${reason}`,
  );
  const remaining = steps.filter(isChange);
  if (remaining.length === 0) return steps;

  const title = run.topology.isSecondary
    ? "Error! A secondary datacenter writes only queries and binding rules. Sync the primary one, and wait for it to replicate these:"
    : "Error! The changes were written, but these still differ. Someone else wrote them, or the servers drop a field:";
  throw new CommandFailure([title, ...remaining.map(stepName)].join("\n  "));
}
