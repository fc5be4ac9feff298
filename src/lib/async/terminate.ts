/** Ends a child process and its descendants: with SIGTERM, and after a grace period with SIGKILL. */
import type { BaseClock } from "../clock.ts";
import { pause } from "./pause.ts";

/** Signals that ask a process to stop. */
export type StopSignal = "SIGINT" | "SIGTERM" | "SIGHUP" | "SIGQUIT";

/** A child process with its process group, or with all its descendants. Includes those that outlive it. */
export interface ProcessTree {
  /** Sends the signals to the processes that run now, and so spares those that a signal handler starts. */
  signal(...names: readonly StopSignal[]): void;
  /** Sends SIGKILL to all before it returns. */
  kill(): void;
  /** Resolves when all have exited. */
  gone(): Promise<void>;
}

/** Grace period between SIGTERM and SIGKILL. In an outage, a lock counts as lost this much earlier. */
export const graceMs = 5_000;
/** Maximum wait after SIGKILL: a process can hang in the kernel, or belong to another user. */
const killTimeoutMs = 2_000;

interface TerminateOptions {
  readonly clock: BaseClock;
  /** A signal to forward ahead of SIGTERM. */
  readonly cause?: StopSignal | undefined;
  readonly beforeKill?: () => void;
}

/** Resolves with true if the grace period was enough. */
export async function terminate(tree: ProcessTree, options: TerminateOptions): Promise<boolean> {
  const { clock, cause = "SIGTERM", beforeKill } = options;
  tree.signal(...new Set([cause, "SIGTERM"] as const));
  const gone = new AbortController();
  void tree.gone().then(() => gone.abort());
  await pause(clock, graceMs, gone.signal);
  if (gone.signal.aborted) return true;
  beforeKill?.();
  tree.kill();
  await pause(clock, killTimeoutMs, gone.signal);
  return false;
}
