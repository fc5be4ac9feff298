/** Child process helpers with Consul's behaviour. */
import { unreachable } from "../lib/assert.ts";
import { terminate } from "../lib/async/terminate.ts";
import type { Clock } from "../lib/clock.ts";
import type { ChildEnd, CliHost, InterruptSignal, RunningChild } from "./host.ts";
import { userShell } from "../lib/shell.ts";

/** Returns the argv for `words`: unchanged, or joined into one line for the user's shell. */
export function childArgv(host: CliHost, words: readonly string[], shell: boolean): readonly string[] {
  if (!shell) return words;
  return [...userShell(host.env, host.defaultShell), words.join(" ")];
}

/** Describes a failed exit in Go's wording; `undefined` on success. */
export function exitError(end: ChildEnd): string | undefined {
  switch (end.kind) {
    case "exit":
      return end.code === 0 ? undefined : `exit status ${end.code}`;
    case "signal":
      return `signal: ${end.signal}`;
    default:
      return unreachable(end);
  }
}

/** The names in `ChildEnd`. */
const signalNames: Readonly<Record<Exclude<InterruptSignal, "SIGQUIT">, string>> = {
  SIGHUP: "hangup",
  SIGINT: "interrupt",
  SIGTERM: "terminated",
};

/**
 * Signal handling for a command with child processes. The first signal stops the command, which then terminates its
 * child. Later signals are forwarded to that child.
 */
export class Interrupts implements Disposable {
  readonly #stop = new AbortController();
  readonly #watching: Disposable;
  readonly #clock: Clock;
  #cause: InterruptSignal | undefined;
  #child: RunningChild | undefined;

  constructor(host: CliHost) {
    this.#clock = host.clock;
    this.#watching = host.onInterrupt((signal) => this.#interrupted(signal));
  }

  /** Aborts at the first interrupt. */
  get stop(): AbortSignal {
    return this.#stop.signal;
  }

  /** Ends `child` and its descendants, passing on the interrupt if there was one. See `terminate`. */
  async terminate(child: RunningChild, beforeKill: () => void = () => undefined): Promise<boolean> {
    this.#child = child;
    const isGraceful = await terminate(child.tree, { clock: this.#clock, cause: this.#cause, beforeKill });
    this.#child = undefined;
    return isGraceful;
  }

  /** The first interrupt, unless it is SIGQUIT: ending by that would write a core dump with the ACL token. */
  get endSignal(): Exclude<InterruptSignal, "SIGQUIT"> | undefined {
    return this.#cause === "SIGQUIT" ? undefined : this.#cause;
  }

  /** Returns `endSignal` if a child died of a signal that `terminate` sends for it. */
  causeOf(end: ChildEnd): InterruptSignal | undefined {
    const cause = this.endSignal;
    if (cause === undefined || end.kind !== "signal") return undefined;
    return end.signal === signalNames[cause] || end.signal === signalNames.SIGTERM ? cause : undefined;
  }

  [Symbol.dispose](): void {
    this.#watching[Symbol.dispose]();
  }

  #interrupted(signal: InterruptSignal): void {
    this.#cause ??= signal;
    this.#child?.tree.signal(signal);
    this.#stop.abort();
  }
}

/** Settles like `work`, or resolves to `undefined` once one of `signals` aborts. Always removes its listeners. */
export function unlessAborted<Value>(
  work: Promise<Value>,
  signals: readonly AbortSignal[],
): Promise<Value | undefined> {
  if (signals.some((signal) => signal.aborted)) return Promise.resolve(undefined);

  return new Promise((resolve, reject) => {
    const leave = (): void => {
      for (const signal of signals) signal.removeEventListener("abort", giveUp);
    };
    const giveUp = (): void => {
      leave();
      resolve(undefined);
    };

    for (const signal of signals) signal.addEventListener("abort", giveUp);
    work.then(
      (value) => {
        leave();
        resolve(value);
      },
      (error: Error) => {
        leave();
        reject(error);
      },
    );
  });
}
