/** Runs a child process while holding a lock, and terminates it if the lock is lost. */
import { agentIdentity } from "../../../client/agent/agent.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { fairLock } from "../../../client/locks/fair-lock.ts";
import { semaphoreSlot } from "../../../client/locks/semaphore.ts";
import {
  joinKey,
  lockKeyName,
  type LockOptions,
  type SharedLock,
} from "../../../client/locks/shared-lock.ts";
import { exitError, Interrupts } from "../../child.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { boolFlag, durationFlag, intFlag, optionalIntFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { ChildEnd } from "../../host.ts";
import { withProgress } from "../../output/progress.ts";
import { childFlags, holdAndRun, logVerbose, requireChild, type HeldEnd } from "./held-child.ts";
import { shellJobWords } from "./job-words.ts";
import { outagePolicy } from "./options.ts";

const flags = {
  ...clientFlags,
  ...tenancyFlags,
  ...serverFlags,
  "child-exit-code": boolFlag(
    "Exit with 2 if the child fails or the lock is lost. If false, both are ignored.",
    true,
  ),
  n: intFlag("Maximum number of concurrent holders; more than 1 makes the lock a semaphore.", 1),
  "monitor-retry": optionalIntFlag(
    "Number of consecutive errors, a second apart, to tolerate while monitoring the lock before it " +
      "is considered lost. By default, errors are tolerated for as long as nobody else can acquire it.",
    "int",
  ),
  name: stringFlag("Name of the lock's session. Defaults to one derived from the child's command line."),
  "pass-stdin": boolFlag("Pass standard input to the child process."),
  shared: boolFlag(
    "Acquire a read lock, which excludes only holders without this flag. Requires Proconsul servers.",
  ),
  fair: boolFlag(
    "With -n: grant slots in order of arrival, with fencing tokens. All holders must use it. Requires Proconsul servers.",
  ),
  ...childFlags,
  timeout: durationFlag("Give up if the lock is not free in this time; 0 waits forever.", 0n),
  try: durationFlag("Deprecated alias of -timeout.", 0n),
};

type Context = CommandContext<typeof flags>;

interface Request {
  readonly prefix: string;
  readonly words: readonly string[];
  readonly limit: number;
  readonly tryMs: number | undefined;
}

function readRequest({ flags: given, args }: Context): Request {
  if (given.n <= 0) throw new CommandFailure("Lock holder limit must be positive");
  if (given.shared && given.n > 1) throw new CommandFailure("Cannot combine -shared and -n");
  const [first = "", ...words] = args;
  requireChild(words, flags, given.shell);
  const timeoutNs = given.try === 0n ? given.timeout : given.try;
  if (timeoutNs < 0n) throw new CommandFailure("Timeout must be positive");
  if ((given["monitor-retry"] ?? 0) < 0) throw new CommandFailure("Number for 'monitor-retry' must be >= 0");
  const tryMs = timeoutNs === 0n ? undefined : Number(timeoutNs) / 1e6;
  return { prefix: first.replace(/^\//u, ""), words, limit: given.n, tryMs };
}

function makeLock(context: Context, client: HttpClient, request: Request): SharedLock {
  const { prefix, words, limit, tryMs } = request;
  const given = context.flags;
  const options: LockOptions = {
    client,
    clock: context.host.clock,
    sessionName: given.name === "" ? `Consul lock for '${words.join(" ")}' at '${prefix}'` : given.name,
    tryMs,
    monitorRetryCount: given["monitor-retry"],
    outages: {
      ...outagePolicy,
      // Without a timeout, scheduled jobs would pile up while the cluster is down.
      waitsFromStart: () => tryMs !== undefined,
      onRetry: (error) => logVerbose(context, `Retrying: ${error.message}`),
    },
  };
  if (limit > 1 && !given.fair) {
    logVerbose(context, `Setting up semaphore (limit ${limit}) at prefix: ${prefix}`);
    return semaphoreSlot({ prefix, limit }, options);
  }
  // Uses the semaphore's key name, so a lock and a semaphore on the same prefix detect the conflict.
  const key = joinKey(prefix, lockKeyName);
  logVerbose(context, `Setting up lock at path: ${key}`);
  return fairLock({ key, limit: limit > 1 ? limit : given.shared ? Infinity : undefined }, options);
}

/** Rejects if the agent is unreachable. A lock needs no `agent:read`, which a namespace's policies cannot grant. */
async function probeAgent(client: HttpClient): Promise<void> {
  try {
    await agentIdentity(client);
  } catch (error) {
    if (problemOf(error)?.kind !== "denied") throw error;
  }
}

/** Returns `undefined` if the child did not start, or had to be killed. */
async function childEndOf(end: HeldEnd): Promise<ChildEnd | undefined> {
  return end.kind === "succeeded" ? { kind: "exit", code: 0 } : await end.ended;
}

async function releaseLock(context: Context, lock: SharedLock): Promise<void> {
  await orFail(lock.release(), (reason) => `Lock release failed: ${reason}`);
  const outcome = await orFail(lock.destroy(), (reason) => `Lock cleanup failed: ${reason}`);
  logVerbose(context, outcome === "removed" ? "Cleanup succeeded" : "Cleanup aborted, lock in use");
}

export const lockCommand = defineCommand({
  usage: "lock [options] prefix child...",
  writes: "cluster",
  childAt: 1,
  about: `Acquires the lock at a KV prefix, runs a child process while it is held, and releases it.

    $ {program} lock jobs/nightly ./nightly.sh
    $ {program} lock -n=3 jobs/backup ./backup.sh
    $ {program} lock -timeout=10s jobs/migrate ./migrate.sh && ./deploy.sh

The child finds the lock's fencing token in PROCONSUL_LOCK_TOKEN. If the lock is lost, or on an interrupt, the
child and its descendants receive SIGTERM and, 5 seconds later, SIGKILL. If the agent stops responding, both
happen before anyone else can acquire the lock. With -n the lock is a semaphore with several holders. The ACL
token, if any, requires write access to the prefix. Proconsul servers grant the lock in order of arrival.

If the child dies of a SIGTERM, SIGINT or SIGHUP that this command passed on, the command releases the lock and
ends by that signal, except with -child-exit-code=false. While it waits for the lock, it always ends by them.`,
  exitCodes: {
    0: "the child exited with 0 while the lock was held",
    1: "error, or the lock was not acquired",
    2: "the child failed, or the lock was lost; 0 with -child-exit-code=false",
  },
  flags,
  run: async (context) => {
    const request = readRequest(context);
    const client = await connect(context);
    await orFail(probeAgent(client), (reason) => `Error querying Consul agent: ${reason}`);
    const lock = await orFail(
      Promise.resolve().then(() => makeLock(context, client, request)),
      (reason) => `Lock setup failed: ${reason}`,
    );

    using interrupts = new Interrupts(context.host);
    logVerbose(context, "Attempting lock acquisition");
    const lost = await orFail(
      withProgress(context.host, "Waiting for the lock", () => lock.acquire(interrupts.stop)),
      (reason) => `Lock acquisition failed: ${reason}`,
    );
    if (lost === undefined || interrupts.stop.aborted) {
      if (lost !== undefined) await releaseLock(context, lock);
      const endedBy = interrupts.endSignal;
      throw new CommandFailure("Shutdown triggered or timeout during lock acquisition", { endedBy });
    }

    // The token is set even if empty, so that the child does not inherit that of an outer lock.
    const env = { CONSUL_LOCK_HELD: "true", PROCONSUL_LOCK_TOKEN: lock.token?.toString() ?? "" };
    const stdin = { kind: context.flags["pass-stdin"] ? "inherit" : "none" } as const;
    const words = context.flags.shell ? shellJobWords(context.host, request.words) : request.words;
    const end = await holdAndRun(context, { words, lost, env, stdin }, interrupts);

    // After a pause of this process, the child's exit may be seen before the overdue deadline.
    lock.checkDeadline();
    if (lost.aborted) context.err(`Lock lost: ${messageOf(lost.reason)}`);
    const childEnd = lost.aborted ? undefined : await childEndOf(end);

    await releaseLock(context, lock);
    if (!context.flags["child-exit-code"]) return 0;
    if (childEnd === undefined) return 2;
    const signal = interrupts.causeOf(childEnd);
    if (signal === undefined) return exitError(childEnd) === undefined ? 0 : 2;

    // A supervisor takes death by its own signal for a clean stop.
    interrupts[Symbol.dispose]();
    return await context.host.endBy(signal);
  },
});
