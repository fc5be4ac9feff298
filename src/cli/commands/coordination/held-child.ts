/** Runs a child process for as long as a lock or a claim is held. */
import { pause } from "../../../lib/async/pause.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { childArgv, exitError, unlessAborted, type Interrupts } from "../../child.ts";
import type { CommandContext } from "../../command.ts";
import type { RunningChild } from "../../host.ts";

/** Grace period between SIGTERM and SIGKILL. In an outage, the lock counts as lost this much earlier. */
export const graceMs = 5_000;
/** Maximum wait for the child to exit after SIGKILL. */
const killTimeoutMs = 2_000;

export const childFlags = {
  shell: boolFlag("Run the child through a shell, the one in SHELL or /bin/sh.", true),
  verbose: boolFlag("Enable verbose output."),
};

type Context = CommandContext<typeof childFlags>;

interface Held extends Required<Pick<Parameters<Context["host"]["spawn"]>[0], "env" | "stdin">> {
  readonly words: readonly string[];
  readonly lost: AbortSignal;
}

export function logVerbose(context: Context, text: string): void {
  if (context.flags.verbose) context.out(text);
}

async function startChild(
  context: Context,
  { words, env, stdin }: Held,
  interrupts: Interrupts,
): Promise<RunningChild | undefined> {
  const { host, flags: given } = context;
  logVerbose(context, "Starting handler");
  if (stdin.kind === "inherit") logVerbose(context, "Stdin passed to handler process");
  await host.flush();
  try {
    const child = await host.spawn({
      argv: childArgv(host, words, given.shell),
      env,
      stdin,
    });
    interrupts.attach(child);
    return child;
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    context.err(`Error starting handler: ${error.message}`);
    return undefined;
  }
}

/** Runs the child until it exits, the lock is lost or a signal arrives. */
export async function holdAndRun(
  context: Context,
  held: Held,
  interrupts: Interrupts,
): Promise<"succeeded" | "failed" | "stopped"> {
  const child = await startChild(context, held, interrupts);
  if (child === undefined) return "failed";
  const ended = child.ended.then((end) => {
    const problem = exitError(end);
    if (problem !== undefined) context.err(`Error running handler: ${problem}`);
    return { failed: problem !== undefined };
  });
  const first = await unlessAborted(ended, [interrupts.stop, held.lost]);
  if (first !== undefined) {
    logVerbose(context, "Child terminated, releasing lock");
    return first.failed ? "failed" : "succeeded";
  }
  logVerbose(context, held.lost.aborted ? "Lock lost, killing child" : "Shutdown triggered, killing child");
  await endChild(context, child, ended);
  return "stopped";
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
