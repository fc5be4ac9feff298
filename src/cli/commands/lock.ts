/** Runs a child process while holding a lock, and terminates it if the lock is lost. */
import { agentIdentity } from "../../client/agent/agent.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { keyLock } from "../../client/locks/key-lock.ts";
import { semaphoreSlot } from "../../client/locks/semaphore.ts";
import { joinKey, lockKeyName, type LockOptions, type SharedLock } from "../../client/locks/shared-lock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { pause } from "../../lib/async/pause.ts";
import { childArgv, exitError, Interrupts, unlessAborted } from "../child.ts";
import { clientFlags, connect, serverFlags } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../command.ts";
import { boolFlag, durationFlag, intFlag, optionalIntFlag, stringFlag } from "../../lib/go/flag-table.ts";
import type { RunningChild } from "../host.ts";
import { withProgress } from "../output/progress.ts";

/** Grace period between SIGTERM and SIGKILL. In an outage, the lock counts as lost this much earlier. */
const graceMs = 5_000;
/** Maximum wait for the child to exit after SIGKILL. */
const killTimeoutMs = 2_000;

/** Time for which a release is retried. After that, the session expires by itself. */
const releaseMs = 6_000;
const retryMs = 500;

const flags = {
  ...clientFlags,
  ...serverFlags,
  "child-exit-code": boolFlag("Exit with 2 if the child process fails; by default its exit code is ignored."),
  n: intFlag("Maximum number of concurrent holders; more than 1 makes the lock a semaphore.", 1),
  "monitor-retry": optionalIntFlag(
    "Number of consecutive errors, a second apart, to tolerate while monitoring the lock before it " +
      "is considered lost. By default, errors are tolerated for as long as nobody else can acquire it.",
    "int",
  ),
  name: stringFlag("Name of the lock's session. Defaults to one derived from the child's command line."),
  "pass-stdin": boolFlag("Pass standard input to the child process."),
  shell: boolFlag("Run the child through a shell, the one in SHELL or /bin/sh.", true),
  timeout: durationFlag("Give up if the lock is not free in this time; 0 waits forever.", 0n),
  try: durationFlag("Deprecated alias of -timeout.", 0n),
  verbose: boolFlag("Enable verbose output."),
};

type Context = CommandContext<typeof flags>;

interface Request {
  readonly prefix: string;
  readonly words: readonly string[];
  readonly limit: number;
  readonly tryMs: number | undefined;
}

interface Held {
  readonly words: readonly string[];
  readonly lost: AbortSignal;
  readonly token: number | undefined;
}

function readRequest({ flags: given, args }: Context): Request {
  if (given.n <= 0) throw new CommandFailure("Lock holder limit must be positive");
  const [first, ...words] = args;
  if (first === undefined || words.length === 0) {
    throw new CommandFailure("Key prefix and child command must be specified");
  }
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
      stopMs: graceMs,
      releaseMs,
      hasFailover: false,
      retryMs: () => retryMs,
      onRetry: (error) => logVerbose(context, `Retrying: ${error.message}`),
    },
  };
  if (limit > 1) {
    logVerbose(context, `Setting up semaphore (limit ${limit}) at prefix: ${prefix}`);
    return semaphoreSlot({ prefix, limit }, options);
  }
  // Uses the semaphore's key name, so a lock and a semaphore on the same prefix detect the conflict.
  const key = joinKey(prefix, lockKeyName);
  logVerbose(context, `Setting up lock at path: ${key}`);
  return keyLock(key, options);
}

function logVerbose(context: Context, text: string): void {
  if (context.flags.verbose) context.out(text);
}

async function startChild(
  context: Context,
  { words, token }: Held,
  interrupts: Interrupts,
): Promise<RunningChild | undefined> {
  const { host, flags: given } = context;
  logVerbose(context, "Starting handler");
  if (given["pass-stdin"]) logVerbose(context, "Stdin passed to handler process");
  await host.flush();
  try {
    const child = await host.spawn({
      argv: childArgv(host, words, given.shell),
      // Set even if empty, so that the child does not inherit the token of an outer lock.
      env: { CONSUL_LOCK_HELD: "true", PROCONSUL_LOCK_TOKEN: token?.toString() ?? "" },
      stdin: { kind: given["pass-stdin"] ? "inherit" : "none" },
    });
    interrupts.attach(child);
    return child;
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    context.err(`Error starting handler: ${error.message}`);
    return undefined;
  }
}

/** Runs the child until it exits, the lock is lost or a signal arrives. Returns true if the child itself failed. */
async function holdAndRun(context: Context, held: Held, interrupts: Interrupts): Promise<boolean> {
  const child = await startChild(context, held, interrupts);
  if (child === undefined) return true;
  const ended = child.ended.then((end) => {
    const problem = exitError(end);
    if (problem !== undefined) context.err(`Error running handler: ${problem}`);
    return { failed: problem !== undefined };
  });
  const first = await unlessAborted(ended, [interrupts.stop, held.lost]);
  if (first !== undefined) {
    logVerbose(context, "Child terminated, releasing lock");
    return first.failed;
  }
  logVerbose(context, held.lost.aborted ? "Lock lost, killing child" : "Shutdown triggered, killing child");
  await endChild(context, child, ended);
  return false;
}

async function endChild(context: Context, child: RunningChild, ended: Promise<unknown>): Promise<void> {
  const { clock } = context.host;
  logVerbose(context, `Terminating child pid ${child.pid}`);
  child.signal("SIGTERM");
  const done = new AbortController();
  void ended.then(() => done.abort());
  await pause(clock, graceMs, done.signal);
  if (done.signal.aborted) {
    logVerbose(context, "Child terminated");
    return;
  }
  logVerbose(context, `Child did not exit after grace period of ${graceMs / 1_000}s`);
  logVerbose(context, `Killing child pid ${child.pid}`);
  child.signal("SIGKILL");
  await pause(clock, killTimeoutMs, done.signal);
}

async function releaseLock(context: Context, lock: SharedLock): Promise<void> {
  await orFail(lock.release(), (reason) => `Lock release failed: ${reason}`);
  const outcome = await orFail(lock.destroy(), (reason) => `Lock cleanup failed: ${reason}`);
  logVerbose(context, outcome === "removed" ? "Cleanup succeeded" : "Cleanup aborted, lock in use");
}

export const lockCommand = defineCommand({
  usage: "lock [options] prefix child...",
  about: `Acquires the lock at a KV prefix, runs a child process while it is held, and releases it.

    $ {program} lock jobs/nightly ./nightly.sh
    $ {program} lock -n=3 jobs/backup ./backup.sh
    $ {program} lock -timeout=10s -child-exit-code jobs/migrate ./migrate.sh

The child finds the lock's fencing token in PROCONSUL_LOCK_TOKEN. If the lock is lost, or on an interrupt, the
child receives SIGTERM and, 5 seconds later, SIGKILL. If the agent stops responding, both happen before anyone
else can acquire the lock. With -n the lock is a semaphore with several holders. The ACL token, if any, requires
write access to the prefix.`,
  exitCodes: {
    0: "success",
    1: "error, or the lock was not acquired",
    2: "with -child-exit-code, the child failed",
  },
  flags,
  run: async (context) => {
    const request = readRequest(context);
    const client = await connect(context);
    await orFail(agentIdentity(client), (reason) => `Error querying Consul agent: ${reason}`);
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
    if (lost === undefined) {
      throw new CommandFailure("Shutdown triggered or timeout during lock acquisition");
    }
    let hasFailed = false;
    if (interrupts.stop.aborted) context.err("Shutdown triggered during lock acquisition");
    else hasFailed = await holdAndRun(context, { words: request.words, lost, token: lock.token }, interrupts);
    await releaseLock(context, lock);
    return hasFailed && context.flags["child-exit-code"] ? 2 : 0;
  },
});
