/** Writes the plan of `config sync`. There is no rollback: a failure lists what was and was not applied. */
import { intentionsKind, keyOf, queryKind } from "../../../client/config-sync/objects.ts";
import { isChange, phasesOf, writeOf, type PlanStep } from "../../../client/config-sync/plan.ts";
import { modifiedText } from "../../../client/snapshot/restore-plan.ts";
import { applyWrites } from "../../../client/snapshot/restore-writes.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure, orFail } from "../../command.ts";
import type { CliHost } from "../../host.ts";
import { longWork, type LongWork } from "../../output/long-work.ts";
import { withProgress } from "../../output/progress.ts";
import { readPlan, stepName, type Plan, type SyncRun } from "./plan.ts";

/** The results so far by `keyOf`: `undefined` for an applied step, else the reason for its refusal. */
type Outcomes = Map<string, string | undefined>;

function hasRefusal(outcomes: Outcomes): boolean {
  return [...outcomes.values()].some((refusal) => refusal !== undefined);
}

function renderOutcomes(changes: readonly PlanStep[], outcomes: Outcomes): string {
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
  const advice = hasRefusal(outcomes) ? "Fix the causes below, and run" : "Run";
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

async function write(steps: readonly PlanStep[], { run, outcomes, progress, stop }: Writing): Promise<void> {
  progress.begin("Writing", "items", steps.length);
  const writes = steps.map((step) => writeOf(step, run.owner));
  for await (const results of applyWrites(run.client, writes)) {
    for (const { step, refusal } of results) {
      outcomes.set(keyOf({ kind: step.kind, name: step.key }), refusal);
    }
    progress.add(results.length);
    if (stop.aborted) throw new CommandFailure("interrupted");
  }
}

/** Plans again before the last deletions, because a token may have been linked while the rest was written. */
async function writeLast(steps: readonly PlanStep[], writing: Writing): Promise<void> {
  writing.progress.begin("Reading objects", "items");
  const fresh = new Map(
    (await readPlan(writing.run, writing.progress)).steps.map((step) => [keyOf(step), step]),
  );
  const deletions = steps.filter((step) => {
    const now = fresh.get(keyOf(step));
    if (now?.action === "delete") return true;
    writing.outcomes.set(keyOf(step), now?.reason ?? modifiedText);
    return false;
  });
  if (writing.stop.aborted) throw new CommandFailure("interrupted");
  await write(deletions, writing);
}

/** Rejects with `CommandFailure`, also if the cluster then differs from the files. */
export async function applyPlan(host: CliHost, { steps }: Plan, run: SyncRun): Promise<void> {
  const { isSecondary } = run.topology;
  const changes = steps.filter((step) => isChange(step) && (!isSecondary || step.kind === queryKind));
  const { first, last } = phasesOf(changes);
  const outcomes: Outcomes = new Map();
  const report = (): string => renderOutcomes(changes, outcomes);

  const work = async (long: LongWork): Promise<void> => {
    try {
      await write(first, { ...long, run, outcomes });
      if (last.length > 0 && !hasRefusal(outcomes)) await writeLast(last, { ...long, run, outcomes });
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      throw new CommandFailure(
        `Error! ${error.message}\nThe last request may have taken effect. Before it, ${report()}`,
      );
    }
  };
  await longWork(host, work, report);

  if (hasRefusal(outcomes)) {
    const waits = last.some((step) => step.kind === intentionsKind && !outcomes.has(keyOf(step)));
    const advice = "\nIntentions are deleted last. If one prevents a change, first run with -kind=intentions";
    throw new CommandFailure(`Error! Incomplete: ${report()}${waits ? advice : ""}`);
  }
  await verify(host, run);
}

async function verify(host: CliHost, run: SyncRun): Promise<void> {
  const { steps } = await orFail(
    withProgress(host, "Verifying", (progress) => {
      progress.begin("Verifying", "items");
      return readPlan(run, progress);
    }),
    (reason) => `Error! The changes were written, but cannot be verified: ${reason}`,
  );
  const remaining = steps.filter(isChange);
  if (remaining.length === 0) return;

  const title = run.topology.isSecondary
    ? "Error! A secondary datacenter writes only queries. Sync the primary one, and wait for it to replicate these:"
    : "Error! The changes were written, but these still differ. Someone else wrote them, or the servers drop a field:";
  throw new CommandFailure([title, ...remaining.map(stepName)].join("\n  "));
}
