/**
 * Sends last requests when the process exits or receives SIGINT or SIGTERM, without changing how it exits. Does nothing
 * in browsers.
 */
import { pause } from "../lib/async/pause.ts";
import { putSync, type PlainRequest } from "./put-sync.ts";
import { clock, hostProcess } from "./runtime.ts";

export interface ExitHook {
  /** A PUT request to send synchronously; `undefined` if only `run` can send it. */
  readonly request: PlainRequest | undefined;
  /** Called first, to stop background work. */
  stop(): void;
  /** Asynchronous fallback. Must not reject. */
  run(): Promise<void>;
}

/** Longest wait for an unresponsive agent. */
const timeoutMs = 5_000;
const hooks = new Set<ExitHook>();

const listeners = {
  SIGINT: () => onSignal("SIGINT"),
  SIGTERM: () => onSignal("SIGTERM"),
  // Covers `process.exit()` and uncaught exceptions, after which nothing asynchronous runs.
  exit: () => void flush(),
  beforeExit: () => {
    for (const hook of hooks) {
      if (hook.request !== undefined) continue;
      remove(hook);
      void hook.run();
    }
  },
};

/** Adds a hook; disposing removes it. The process has listeners only while there are hooks. */
export function atExit(hook: ExitHook): Disposable {
  if (hooks.size === 0) {
    // Runs first, so that the application's `once` listeners still count, and an instance leaves before it drains.
    for (const [event, listener] of Object.entries(listeners)) {
      hostProcess?.prependListener?.(event, listener);
    }
  }
  hooks.add(hook);
  return { [Symbol.dispose]: () => remove(hook) };
}

function remove(hook: ExitHook): void {
  if (!hooks.delete(hook) || hooks.size > 0) return;
  for (const [event, listener] of Object.entries(listeners)) hostProcess?.removeListener?.(event, listener);
}

/** Removes all hooks and sends their requests synchronously. Returns the hooks that remain to be run. */
function flush(): readonly ExitHook[] {
  const all = [...hooks];
  for (const hook of all) {
    remove(hook);
    hook.stop();
  }
  const requests = all.flatMap(({ request }) => request ?? []);
  const isDone = requests.length > 0 && putSync(requests, timeoutMs);
  return all.filter(({ request }) => request === undefined || !isDone);
}

/** A listener disables the signal's default action, so the signal is raised again unless the application handles it. */
function onSignal(signal: string): void {
  // Also removes this listener, so libraries that count listeners, such as signal-exit, see only their own.
  const remaining = flush();
  const isHandled = (hostProcess?.listenerCount?.(signal) ?? 0) > 0;
  const raise = (): void => {
    if (!isHandled) hostProcess?.kill?.(hostProcess.pid, signal);
  };
  if (remaining.length === 0) return raise();
  const done = new AbortController();
  void Promise.all(remaining.map((hook) => hook.run())).then(() => done.abort());
  void pause(clock, timeoutMs, done.signal).then(raise);
}
