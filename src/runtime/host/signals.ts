/** Gives this process the signal dispositions of a Go program. Source: Go's `os/signal`. */
import { existsSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import { cFunctions } from "./c-library.ts";
import { isWindows } from "../windows/system.ts";

/** Fatal by default. Both runtimes already ignore SIGPIPE and SIGXFSZ, and Bun suspends its threads with SIGPWR. */
const unusedSignals = ["SIGUSR1", "SIGUSR2", "SIGALRM", "SIGVTALRM", "SIGPROF", "SIGIO", "SIGXCPU"] as const;

/** Also keeps Node from opening its debugger's port at SIGUSR1. Children start with the default dispositions. */
export function ignoreUnusedSignals(): void {
  const isPowerUnused = process.versions["bun"] === undefined && "SIGPWR" in constants.signals;
  for (const name of [...unusedSignals, ...(isPowerUnused ? ["SIGPWR"] : [])]) {
    process.on(name, () => undefined);
  }
}

/** Ends the process on a signal that no command handles. The kernel does that for all but process 1. */
export function exitOnUnhandledSignals(): void {
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.on(name, () => {
      if (process.listenerCount(name) === 1) process.exit(128 + constants.signals[name]);
    });
  }
}

const library = cFunctions({ signal: { args: ["i32", "u64"], returns: "u64" } });
const realTime = { first: 34, last: 64 } as const;
/** SIG_IGN. */
const ignore = 1;

/** Needs FFI, which takes milliseconds to load, so only long-running commands call it. */
function ignoreRealTimeSignals(): void {
  if (process.platform !== "linux") return;
  for (let number: number = realTime.first; number <= realTime.last; number += 1) {
    library()?.signal(number, ignore);
  }
}

type Listeners = Readonly<Partial<Record<NodeJS.Signals, () => void>>>;

/** Maps console events as Go does: Ctrl+Break interrupts, and a closed console (SIGHUP) terminates. */
function consoleListeners({ SIGINT, SIGTERM }: Listeners): Listeners {
  return { ...(SIGINT && { SIGINT, SIGBREAK: SIGINT }), ...(SIGTERM && { SIGHUP: SIGTERM }) };
}

/** Installs the listeners until disposed. */
export function onSignals(listeners: Listeners): Disposable {
  ignoreRealTimeSignals();
  const entries = Object.entries(isWindows ? consoleListeners(listeners) : listeners);
  for (const [name, listener] of entries) process.on(name, listener);
  return {
    [Symbol.dispose]: () => {
      for (const [name, listener] of entries) process.off(name, listener);
    },
  };
}

/**
 * Reports whether SIGHUP is ignored, as under `nohup`. Installing a handler would undo that. Always false outside
 * Linux.
 */
export function ignoresHangup(): boolean {
  const path = "/proc/self/status";
  if (!existsSync(path)) return false;
  const mask = /^SigIgn:\s*[0-9a-f]*([0-9a-f])$/mu.exec(readFileSync(path, "utf8"))?.[1] ?? "0";
  // SIGHUP is signal 1, the lowest bit.
  return Number.parseInt(mask, 16) % 2 === 1;
}
