/** `queue run`: runs a child process for one item, or with `-follow` for each. */
import type { LockOptions, OutagePolicy } from "../../../client/locks/shared-lock.ts";
import { queuePrefix } from "../../../client/queues/queue-claim.ts";
import { runWorker, type WorkerOptions } from "../../../client/queues/queue-worker.ts";
import { configureQueue } from "../../../client/queues/queues.ts";
import { backoffMs } from "../../../lib/async/backoff.ts";
import { Interrupts } from "../../child.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { Progress } from "../../output/progress.ts";
import { holdAndRun, requireChild, type HeldEnd } from "../locks/held-child.ts";
import { optionalMs, outagePolicy, waitOptions } from "../locks/options.ts";
import { findMissingProgram } from "./missing-program.ts";
import { Children, endOf, itemInput, reportOverdue } from "./children.ts";
import { concurrencyMax, runFlags, type RunContext } from "./run-flags.ts";

const retryBackoff = { firstMs: 250, maxMs: 5_000 };
/** Lets running children outlast the election after a leader has frozen. The default leaves only 7 to 9 s. */
const sessionTtl = "30s";

type Shared = Pick<WorkerOptions, "prefix" | "concurrency" | "lock" | "jobMs">;

export const queueRunCommand = defineCommand({
  usage: "queue run [options] PREFIX child...",
  writes: "cluster",
  childAt: 1,
  about: `Waits for the oldest ready item of a work queue, and runs a child process with the item on its standard input.

    $ {program} queue run images ./resize.sh
    $ {program} queue run -follow -concurrency=4 -max-attempts=5 -max-stalls=10 images ./resize.sh

The item is deleted if the child succeeds. Otherwise it returns to the queue, or becomes a dead letter, with the
exit status as the reason. The child finds its key in PROCONSUL_QUEUE_KEY, the number of its attempts in
PROCONSUL_QUEUE_DELIVERIES, and the session that holds it in PROCONSUL_QUEUE_SESSION. If the claim is lost, the
child is terminated as under a lock. An item whose child is terminated by a stop returns without using an attempt.
Requires Proconsul servers, key:write on PREFIX and session:write on the agent's node.

With -follow, the command keeps claiming, also through outages. The first SIGINT or SIGTERM lets the running
children finish, and a second one terminates them. A failed item waits for the queue's backoff, or without
settings for 1s, which doubles up to 5m. Its reason includes the last line of the child's standard error, unless
that goes to a terminal or to the same file as standard output. The command ends on a permanent error, such as a
denial; if the child cannot be started, which includes status 126 or 127 before any other; and if a child fails
while standard output is a closed pipe. Its sessions have a TTL of 30s.`,
  exitCodes: {
    0: "the item was acknowledged; with -follow, the servers have the result of each child",
    1: "error, timeout or interrupt; with -follow, also an outage at the end of -timeout",
    2: "the child failed",
  },
  flags: runFlags,
  run: async (context) => {
    const [name = "", ...words] = context.args;
    checkArguments(context, words);
    const { follow, concurrency, "max-attempts": maxAttempts, "max-stalls": maxStalls } = context.flags;
    const lock = await waitOptions(context, `Worker of the queue '${name}'`);
    const prefix = queuePrefix(name);
    if (maxAttempts !== undefined || maxStalls !== undefined) {
      await orFail(
        configureQueue(lock.client, prefix, { maxAttempts, maxStalls }),
        (reason) => `Error configuring the queue: ${reason}`,
      );
    }
    const jobMs = optionalMs(context.flags["job-timeout"]) || undefined;
    const shared = { prefix, concurrency, jobMs, lock: withReports(context, lock) };
    return (follow ? followQueue : runOnce)(context, shared, words);
  },
});

function checkArguments({ flags }: RunContext, words: readonly string[]): void {
  requireChild(words, runFlags, flags.shell);
  if (flags.concurrency < 1 || flags.concurrency > concurrencyMax) {
    throw new CommandFailure(`-concurrency must be between 1 and ${concurrencyMax}`);
  }
  for (const name of ["job-timeout", "stop-timeout", "max-attempts", "max-stalls"] as const) {
    if ((flags[name] ?? 0) < 0) throw new CommandFailure(`-${name} must not be negative`);
  }
  if (flags.follow) return;
  if (flags.concurrency > 1) throw new CommandFailure("-concurrency requires -follow");
  if (flags["stop-timeout"] > 0n) throw new CommandFailure("-stop-timeout requires -follow");
}

/** Prints outages and ended sessions. */
function withReports(context: RunContext, lock: LockOptions): Shared["lock"] {
  const outages: OutagePolicy = {
    ...outagePolicy,
    retryMs: (retry) => backoffMs(retryBackoff, retry),
    onRetry: ({ message }) => context.err(`Error reaching the queue, retrying: ${message}`),
    onSessionEnd: (id) => context.err(`The session ${id} has ended; creating another`),
  };
  return { ...lock, outages };
}

async function followQueue(context: RunContext, shared: Shared, words: readonly string[]): Promise<number> {
  const missing = await findMissingProgram(context, words);
  if (missing !== undefined) throw new CommandFailure(`Error starting handler: ${missing}`);
  using children = new Children(context, words);
  const working = runWorker({
    ...shared,
    lock: { ...shared.lock, ttl: sessionTtl },
    stop: children.stop,
    halt: children.halt,
    handle: (job) => children.run(job),
    onLost: ({ Key }) => context.err(`The claim of ${Key} ended before its acknowledgement`),
  });
  const explain = (reason: string): string => `Error working on the queue: ${reason}`;
  const { unreportedCount, idleOutage } = await orFail(working, explain);
  if (children.failure !== undefined) throw new CommandFailure(children.failure);
  if (idleOutage !== undefined) throw new CommandFailure(explain(idleOutage.message));
  if (unreportedCount === 0) return 0;
  throw new CommandFailure(
    explain(`the servers did not get the result of ${unreportedCount} of the children`),
  );
}

async function runOnce(context: RunContext, shared: Shared, words: readonly string[]): Promise<number> {
  using interrupts = new Interrupts(context.host);
  using progress = new Progress(context.host);
  progress.begin("Waiting for an item", "time");

  const seen: { key?: string; end?: HeldEnd; isOverdue?: boolean; isLost?: boolean } = {};
  const working = runWorker({
    ...shared,
    isOnce: true,
    stop: interrupts.stop,
    halt: interrupts.stop,
    handle: async (job) => {
      progress[Symbol.dispose]();
      seen.key = job.item.Key;
      seen.end = await holdAndRun(context, { words, lost: job.signal, ...itemInput(job.item) }, interrupts);
      seen.isOverdue = reportOverdue(context, job);
      return endOf(seen.end);
    },
    onLost: () => (seen.isLost = true),
  });
  const { idleOutage } = await orFail(working, (reason) =>
    seen.key === undefined ? `Error claiming an item: ${reason}` : `Error finishing ${seen.key}: ${reason}`,
  );

  const { key, end, isOverdue, isLost } = seen;
  if (idleOutage !== undefined) throw new CommandFailure(`Error claiming an item: ${idleOutage.message}`);
  if (end === undefined) {
    throw new CommandFailure(
      `${interrupts.stop.aborted ? "Interrupted" : "Timed out"} before an item was free`,
    );
  }

  if (end.kind === "failed" || isOverdue === true) return 2;
  if (end.kind === "stopped" && interrupts.stop.aborted) {
    throw new CommandFailure(`Interrupted: ${key} returns to the queue`);
  }
  if (isLost === true) throw new CommandFailure(`The claim of ${key} ended before its acknowledgement`);
  return 0;
}
