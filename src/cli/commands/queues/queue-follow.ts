/** `queue run -follow`: runs a child process for each item, until a signal or a permanent error. */
import type { ClaimedItem } from "../../../client/queues/queue-claim.ts";
import { runWorker, type Job } from "../../../client/queues/queue-worker.ts";
import { unlessItFails } from "../../../client/sessions/session.ts";
import type { LockOptions, OutagePolicy } from "../../../client/locks/shared-lock.ts";
import { backoffMs } from "../../../lib/async/backoff.ts";
import { terminate } from "../../../lib/async/terminate.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { boolFlag, durationFlag, intFlag, optionalIntFlag } from "../../../lib/go/flag-table.ts";
import { childArgv } from "../../child.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import type { ChildSpec, InterruptSignal } from "../../host.ts";
import { childFlags, holdAndRun, type HeldEnd } from "../locks/held-child.ts";
import { keyFlags, outagePolicy } from "../locks/options.ts";

export const runFlags = {
  ...keyFlags,
  ...childFlags,
  timeout: durationFlag(
    "Give up after this time; 0 waits forever. With -follow, stop after being idle this long.",
    0n,
  ),
  follow: boolFlag("Keep running a child for each item."),
  concurrency: intFlag("Number of children to run at once, with -follow; at most 100.", 1),
  "max-attempts": optionalIntFlag(
    "Store this limit of failed attempts in the queue's settings first; 0 is no limit.",
    "int",
  ),
};

export type RunContext = CommandContext<typeof runFlags>;

export const interruptedReason = "the worker was interrupted";
const retryBackoff = { firstMs: 250, maxMs: 5_000 };
/** Lets an acknowledgement outlast a restart of the agent. */
const releaseMs = 15_000;
/** Lets running children outlast the election after a leader has frozen. The default leaves only 7 to 9 s. */
const sessionTtl = "30s";
const repeatedMessageMs = 5_000;
const tailBytesMax = 4096;
/** A shell's statuses for a command that is not executable, or is missing. */
const unstartableStatuses: readonly unknown[] = [126, 127];

export function itemInput({ Key, Value: bytes, LockIndex }: ClaimedItem): Pick<ChildSpec, "env" | "stdin"> {
  const env = { PROCONSUL_QUEUE_KEY: Key, PROCONSUL_QUEUE_DELIVERIES: String(LockIndex) };
  return { env, stdin: { kind: "bytes", bytes } };
}

export async function followQueue(
  context: RunContext,
  options: LockOptions,
  { prefix, words }: { readonly prefix: string; readonly words: readonly string[] },
): Promise<number> {
  const missing = await findMissingProgram(context, words);
  if (missing !== undefined) throw new CommandFailure(`Error starting handler: ${missing}`);
  using children = new Children(context, words, options.tryMs);
  const working = runWorker({
    prefix,
    concurrency: context.flags.concurrency,
    lock: { ...options, ttl: sessionTtl, outages: reportingPolicy(context) },
    stop: children.stop,
    halt: children.halt,
    handle: (job) => children.run(job),
    onLost: ({ Key }) => context.err(`The claim of ${Key} ended before its acknowledgement`),
  });
  await orFail(working, (reason) => `Error working on the queue: ${reason}`);
  if (children.failure !== undefined) throw new CommandFailure(children.failure);
  return 0;
}

/** Prints transient failures, but not once per slot. */
function reportingPolicy(context: RunContext): OutagePolicy {
  const { clock } = context.host;
  let reportedMs = -Infinity;
  return {
    ...outagePolicy,
    releaseMs,
    retryMs: (retry) => backoffMs(retryBackoff, retry),
    onRetry: ({ message }) => {
      if (clock.monotonicMs() - reportedMs < repeatedMessageMs) return;
      reportedMs = clock.monotonicMs();
      context.err(`Error reaching the queue, retrying: ${message}`);
    },
    onSessionEnd: (id) => context.err(`The session ${id} has ended; creating another`),
  };
}

/** Describes the child's program if it cannot be run. Skips a shell line that does not begin with a plain word. */
async function findMissingProgram(
  { host, flags }: RunContext,
  words: readonly string[],
): Promise<string | undefined> {
  const name = flags.shell ? /^\s*([\w./][\w./-]*)(?:\s+[^\s(=]|\s*$)/u.exec(words.join(" "))?.[1] : words[0];
  if (name === undefined) return undefined;
  const isPath = name.includes("/");
  const test = isPath ? 'test -f "$1" && test -x "$1"' : 'command -v -- "$1"';
  // Only the user's shell knows its keywords and builtins. The C shell has no `type`.
  const argv =
    flags.shell && !isPath
      ? childArgv(host, [`type ${name} || which ${name}`], true)
      : ["/bin/sh", "-c", test, "sh", name];
  if ((await unlessItFails(host.outputOf(argv))) !== undefined) return undefined;
  // Without a shell, the lookup itself has failed.
  const hasShell = (await unlessItFails(host.outputOf([argv[0] ?? "", "-c", "exit 0"]))) !== undefined;
  return hasShell ? `${JSON.stringify(name)} is missing or not executable` : undefined;
}

/** Runs the children, and decides when the worker stops. */
class Children implements Disposable {
  /** Message of the command's failure. */
  failure: string | undefined;
  readonly #context: RunContext;
  readonly #words: readonly string[];
  readonly #idleMs: number | undefined;
  readonly #stop = new AbortController();
  readonly #halt = new AbortController();
  /** Aborting one terminates its child. */
  readonly #running = new Set<AbortController>();
  readonly #watching: Disposable;
  #idleTimer: Disposable | undefined;
  #isInterrupted = false;
  /** The signal that terminates the children. */
  #cause: InterruptSignal | undefined;
  #hasStarted = false;

  constructor(context: RunContext, words: readonly string[], idleMs: number | undefined) {
    this.#context = context;
    this.#words = words;
    this.#idleMs = idleMs;
    this.#watching = context.host.onInterrupt((signal) => this.#interrupt(signal));
    this.#scheduleIdleStop();
  }

  get stop(): AbortSignal {
    return this.#stop.signal;
  }

  get halt(): AbortSignal {
    return this.#halt.signal;
  }

  /** See `WorkerOptions.handle`. */
  async run({ item, lost }: Job): Promise<string | undefined> {
    if (this.#cause !== undefined) return interruptedReason;
    const { host } = this.#context;
    const kill = new AbortController();
    this.#running.add(kill);
    this.#scheduleIdleStop();
    let tail: Uint8Array = new Uint8Array();
    const relayStderr = (chunk: Uint8Array): Promise<unknown> => {
      tail = joinBytes([tail, chunk]).slice(-tailBytesMax);
      host.stderr.write(chunk);
      return host.flush();
    };
    const end = await holdAndRun(
      { ...this.#context, err: (line) => this.#context.err(`${item.Key}: ${line}`) },
      { words: this.#words, lost, ...itemInput(item), isOnlyChild: false, hasOwnGroup: true, relayStderr },
      {
        stop: kill.signal,
        terminate: ({ tree }, beforeKill) =>
          terminate(tree, { clock: host.clock, cause: this.#cause, beforeKill: () => beforeKill?.() }),
      },
    );
    this.#running.delete(kill);
    this.#scheduleIdleStop();
    await this.#checkStart(end);
    if (end.kind !== "failed") return end.kind === "stopped" ? interruptedReason : undefined;
    if (item.MaxAttempts > 0 && item.LockIndex >= item.MaxAttempts)
      this.#context.err(`${item.Key}: attempt ${item.LockIndex} was its last, so it becomes a dead letter`);
    // Children inherit stdout, so every further item would fail too.
    if ((await host.isStdoutBroken?.()) === true)
      this.#fail("Stopped, since a child failed and standard output is closed");
    const line = new TextDecoder()
      .decode(tail)
      .trimEnd()
      .split(/[\r\n]/u)
      .at(-1)
      ?.trim();
    return line ? `${end.problem}: ${line}` : end.problem;
  }

  [Symbol.dispose](): void {
    this.#idleTimer?.[Symbol.dispose]();
    this.#watching[Symbol.dispose]();
  }

  /** Stops the worker if the command is at fault, before it uses up the attempts of every item. */
  async #checkStart(end: HeldEnd): Promise<void> {
    if (end.kind !== "failed" || (end.status !== "unstarted" && !unstartableStatuses.includes(end.status))) {
      this.#hasStarted = true;
      return;
    }
    // A command that has run before may fail like this on one item.
    const mayBeItem = this.#hasStarted && end.status !== "unstarted";
    if (mayBeItem && (await findMissingProgram(this.#context, this.#words)) === undefined) return;
    this.#fail(`Stopped, since the child cannot be started: ${end.problem}`);
  }

  #interrupt(signal: InterruptSignal): void {
    const isGraceful = !this.#isInterrupted && (signal === "SIGINT" || signal === "SIGTERM");
    this.#isInterrupted = true;
    if (isGraceful) {
      if (this.#running.size > 0)
        this.#context.err("Waiting for the running children. Another signal terminates them.");
      return this.#stop.abort();
    }
    this.#cause ??= signal;
    this.#fail("Interrupted: unfinished items return to the queue");
    for (const kill of this.#running) kill.abort();
  }

  #fail(message: string): void {
    this.failure ??= message;
    this.#halt.abort();
    this.#stop.abort();
  }

  #scheduleIdleStop(): void {
    this.#idleTimer?.[Symbol.dispose]();
    if (this.#idleMs !== undefined && this.#running.size === 0)
      this.#idleTimer = this.#context.host.clock.after(this.#idleMs, () => this.#stop.abort());
  }
}
