/** Runs a child process for as long as a lock or a claim is held. */
import { graceMs } from "../../../lib/async/terminate.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { childArgv, exitError, unlessAborted, type Interrupts } from "../../child.ts";
import type { CommandContext } from "../../command.ts";
import type { RunningChild } from "../../host.ts";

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

async function startChild(context: Context, { words, env, stdin }: Held): Promise<RunningChild | undefined> {
  const { host, flags: given } = context;
  logVerbose(context, "Starting handler");
  if (stdin.kind === "inherit") logVerbose(context, "Stdin passed to handler process");
  await host.flush();
  try {
    return await host.spawn({
      argv: childArgv(host, words, given.shell),
      env,
      stdin,
      isOnlyChild: true,
    });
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
  const child = await startChild(context, held);
  if (child === undefined) return "failed";
  const ended = child.ended.then((end) => {
    const problem = exitError(end);
    if (problem !== undefined) context.err(`Error running handler: ${problem}`);
    return { failed: problem !== undefined, isSignalled: end.kind === "signal" };
  });
  const first = await unlessAborted(ended, [interrupts.stop, held.lost]);
  if (first !== undefined && !interrupts.stop.aborted) {
    // Ctrl-C or the OOM killer can end the shell first. Its job must not outlast the lock.
    if (first.isSignalled) await interrupts.terminate(child);
    logVerbose(context, "Child terminated, releasing lock");
    return first.failed ? "failed" : "succeeded";
  }
  logVerbose(context, held.lost.aborted ? "Lock lost, killing child" : "Shutdown triggered, killing child");
  logVerbose(context, `Terminating child pid ${child.pid}`);
  const isGraceful = await interrupts.terminate(child, () => {
    logVerbose(context, `Child did not exit after grace period of ${graceMs / 1_000}s`);
    logVerbose(context, `Killing child pid ${child.pid}`);
  });
  if (isGraceful) logVerbose(context, "Child terminated");
  return "stopped";
}
