/** Makes a prefix equal to a folder. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { StatusError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { capacityProblem, TooLargeError } from "../../../client/kv/batch.ts";
import {
  applySync,
  isChange,
  operationOf,
  readPlan,
  sizeProblem,
  type SyncStep,
} from "../../../client/kv/sync.ts";
import { pause } from "../../../lib/async/pause.ts";
import type { Clock } from "../../../lib/clock.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { withProgress, type Progress } from "../../output/progress.ts";
import { mistypedExclusionProblem } from "./sync-exclude.ts";
import {
  loadSource,
  planWarnings,
  renderCounts,
  renderStep,
  syncFlags,
  unusedPatterns,
} from "./sync-plan.ts";

const flags = {
  ...clientFlags,
  ...serverFlags,
  ...tenancyFlags,
  ...syncFlags,
  check: boolFlag("Like -dry-run, and exit with 2 if the plan has changes."),
};

const driftExit = 2;
const reasonsShownMax = 20;

export const kvSyncCommand = defineCommand({
  usage: "kv sync [options] DIR PREFIX",
  writes: "cluster",
  about: `Makes the keys under PREFIX equal to the files under DIR, in one atomic change.

    $ {program} kv sync -dry-run -diff config/ shop/
    $ {program} kv sync -prune config/ shop/
    $ {program} kv sync -prune -check config/ shop/
    $ {program} kv sync -prune -exclude='*.md' -exclude=/local/ config/ shop/

A file's path is its key, and its bytes are the value. Hidden files, editors' backups and empty
directories are skipped. Symbolic links are followed, and must stay within DIR.

One run can change 25,000 keys with 56 MiB; on Consul, as many as fit a transaction. Nothing is
written if a key to be changed is locked or is written by someone else meanwhile. An updated key
keeps its flags and loses its TTL. If the cluster cannot report which keys are counters, -prune
treats a key as a counter if its value is an integer without a line feed.`,
  exitCodes: { 0: "success", 1: "error", [driftExit]: "with -check, the keys differ from the files" },
  flags,
  run: async (context) => {
    const { host } = context;
    const { check, "dry-run": isDryRun } = context.flags;
    const source = await loadSource(context);
    const client = await connect(context);

    const plan = (doing: string, failure: string): Promise<readonly SyncStep[]> =>
      orFail(
        withProgress(host, doing, (progress) => {
          progress.begin(doing, "bytes");
          return readPlan(client, source, { onBytes: (count, total) => progress.add(count, total) });
        }),
        (reason) => `${failure}: ${reason}`,
      );

    const steps = await plan("Reading keys", "Error querying Consul agent");
    for (const line of steps.flatMap((step) => renderStep(step, context.flags))) context.out(line);
    context.out(`Plan: ${renderCounts(steps)}`);
    for (const warning of planWarnings(steps, source)) context.err(warning);

    const deletes = steps.some(({ action }) => action === "delete");
    const problem =
      sizeProblem(steps) ??
      (deletes ? mistypedExclusionProblem(unusedPatterns(steps, source), "key") : undefined);
    if (problem !== undefined) throw new CommandFailure(`Error! Nothing was written: ${problem}`);
    const isLocked = steps.some(({ action }) => action === "locked");
    if (check) return isLocked || steps.some(isChange) ? driftExit : 0;
    if (isLocked) {
      throw new CommandFailure("Error! Nothing was written: a key that differs from its file is locked");
    }

    if (isDryRun) await warnOfCapacity(client, steps, context.err);
    if (isDryRun || !steps.some(isChange)) return 0;

    await withProgress(host, "Writing", (progress) => apply(client, steps, { progress, clock: host.clock }));
    // A transaction cannot guard keys that do not exist yet, nor more keys than its limit.
    const drifted = (await plan("Verifying", "Error! The changes were written, but cannot be verified")).find(
      (step) => isChange(step) || step.action === "locked",
    );
    if (drifted !== undefined) {
      throw new CommandFailure(
        `Error! The changes were written, but someone else wrote ${escapeInline(drifted.key)} meanwhile. Run the command again`,
      );
    }

    context.out("Success! Applied the plan");
    return 0;
  },
});

/** Only warns, since an agent without batches may have raised its limits. */
async function warnOfCapacity(
  client: HttpClient,
  steps: readonly SyncStep[],
  warn: (line: string) => void,
): Promise<void> {
  const probe = capacityProblem(client, steps.filter(isChange).map(operationOf), {}).catch(
    (error: unknown) => {
      // The probe needs a token that may write, which a dry run does not.
      if (error instanceof StatusError && error.status === 403) return undefined;
      throw error;
    },
  );
  const problem = await orFail(probe, (reason) => `Error querying Consul agent: ${reason}`);
  if (problem !== undefined) warn(`Warning: ${problem}`);
}

interface Writing {
  readonly progress: Progress;
  readonly clock: Clock;
}

function send(
  client: HttpClient,
  steps: readonly SyncStep[],
  { progress, clock }: Writing,
): Promise<readonly string[]> {
  let sent = 0;
  const onSent = (count: number, total: number): void => {
    if (sent === 0) progress.begin("Sending", "bytes", total);
    progress.add(count);
    sent = (sent + count) % total;
    if (sent === 0) progress.begin("Committing", "time");
  };
  const wait = (delayMs: number): Promise<void> => {
    sent = 0;
    progress.begin("Waiting for other batches", "time");
    return pause(clock, delayMs);
  };
  return applySync(client, steps, { onSent, wait });
}

async function apply(client: HttpClient, steps: readonly SyncStep[], writing: Writing): Promise<void> {
  let reasons: readonly string[];
  try {
    reasons = await send(client, steps, writing);
  } catch (error) {
    throw error instanceof ProconsulError ? new CommandFailure(`Error! ${describeFailure(error)}`) : error;
  }
  if (reasons.length === 0) return;
  const shown = reasons.slice(0, reasonsShownMax).map((reason) => escapeInline(reason));
  const more = reasons.length > shown.length ? ["and more"] : [];
  throw new CommandFailure(["Error! Nothing was written:", ...shown, ...more].join("\n  "));
}

function describeFailure(error: ProconsulError): string {
  if (error instanceof TooLargeError) return `Nothing was written: ${error.message}`;
  if (!(error instanceof StatusError) || error.status >= 500) {
    return `Either all changes were written or none: ${error.message}`;
  }
  const advice =
    error.status === 413 && !hasCode(error.body, codes.quotaExceeded)
      ? `\nSync a smaller directory, or raise ${limitOf(error.body)} on the agent`
      : "";
  return `Nothing was written: ${error.body}${advice}`;
}

function limitOf(refusal: string): string {
  if (hasCode(refusal, codes.tooManyOperations)) return "limits.txn_max_ops";
  return hasCode(refusal, codes.valueTooLarge) ? "limits.kv_max_value_size" : "limits.txn_max_req_len";
}
