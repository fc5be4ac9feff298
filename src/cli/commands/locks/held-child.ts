/** Runs a child process for as long as a lock or a claim is held. */
import { graceMs } from "../../../lib/async/terminate.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { boolFlag, type FlagTable } from "../../../lib/go/flag-table.ts";
import { childArgv, exitError, unlessAborted, type Interrupts } from "../../child.ts";
import { CommandFailure, type CommandContext } from "../../command.ts";
import type { ChildEnd, ChildSpec, RunningChild } from "../../host.ts";
import { optionHint } from "../../../lib/go/flag-hints.ts";

export const childFlags = {
  shell: boolFlag("Run the child through a shell, the one in SHELL or /bin/sh.", true),
  verbose: boolFlag("Enable verbose output."),
};

type Context = CommandContext<typeof childFlags>;

interface Held extends Omit<ChildSpec, "argv" | "isApart"> {
  readonly words: readonly string[];
  readonly lost: AbortSignal;
}

/** The outcome of `holdAndRun`. */
export type HeldEnd =
  | { readonly kind: "succeeded" }
  /** `ended` is the child's own end. It is absent if the child or a descendant had to be killed. */
  | { readonly kind: "stopped"; readonly ended: Promise<ChildEnd> | undefined }
  | {
      readonly kind: "failed";
      readonly problem: string;
      /** "unstarted" if there was no process. */
      readonly status: number | "signal" | "unstarted";
      /** As for "stopped". A signal to a whole process group can end the child before it reaches this process. */
      readonly ended?: Promise<ChildEnd> | undefined;
    };

export function logVerbose(context: Context, text: string): void {
  if (context.flags.verbose) context.out(text);
}

async function startChild(
  context: Context,
  { words, ...spec }: Omit<Held, "lost">,
): Promise<RunningChild | ProconsulError> {
  const { host, flags: given } = context;
  logVerbose(context, "Starting handler");
  if (spec.stdin.kind === "inherit") logVerbose(context, "Stdin passed to handler process");
  try {
    return await host.spawn({ argv: childArgv(host, words, given.shell), isOnlyChild: true, ...spec });
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    context.err(`Error starting handler: ${error.message}`);
    return error;
  }
}

/** Runs the child until it exits, the lock is lost or a signal arrives. */
export async function holdAndRun(
  context: Context,
  { lost, ...held }: Held,
  interrupts: Pick<Interrupts, "stop" | "terminate">,
): Promise<HeldEnd> {
  const child = await startChild(context, held);
  if (child instanceof ProconsulError) return { kind: "failed", problem: child.message, status: "unstarted" };

  const ended = child.ended.then((end) => {
    const problem = exitError(end);
    if (problem !== undefined) context.err(`Error running handler: ${problem}`);
    return { problem, status: end.kind === "exit" ? end.code : end.kind };
  });

  const first = await unlessAborted(ended, [interrupts.stop, lost]);
  if (first !== undefined && !interrupts.stop.aborted) {
    // Ctrl-C or the OOM killer can end the shell first. Its job must not outlast the lock.
    const isGone = first.status !== "signal" || (await interrupts.terminate(child));
    logVerbose(context, "Child terminated, releasing lock");
    const { problem, status } = first;
    if (problem === undefined) return { kind: "succeeded" };
    return { kind: "failed", problem, status, ended: isGone ? child.ended : undefined };
  }

  logVerbose(context, lost.aborted ? "Lock lost, killing child" : "Shutdown triggered, killing child");
  logVerbose(context, `Terminating child pid ${child.pid}`);
  const isGraceful = await interrupts.terminate(child, () => {
    logVerbose(context, `Child did not exit after grace period of ${graceMs / 1_000}s`);
    logVerbose(context, `Killing child pid ${child.pid}`);
  });
  if (isGraceful) logVerbose(context, "Child terminated");
  return { kind: "stopped", ended: isGraceful ? child.ended : undefined };
}

/** Fails unless `words` start with a child's name. Running an option would skip the job, or cost an item an attempt. */
export function requireChild([name]: readonly string[], table: FlagTable, usesShell: boolean): void {
  if (name === undefined) throw new CommandFailure("Key prefix and child command must be specified");

  const isShellOption = usesShell && name.startsWith("-");
  if (isShellOption || optionHint(table, name) !== undefined) {
    throw new CommandFailure("Expected a child command after PREFIX, but got an option");
  }
}
