/** Detects Windows, and lists what differs there. */
import { ProconsulError } from "../../lib/errors.ts";

export const isWindows: boolean = process.platform === "win32";

/** Go's name of this operating system. */
export const systemName: string = isWindows ? "windows" : process.platform;

/** Precedes a command line for cmd: no AutoRun commands, and only the outer quotes are removed. */
export const cmdShell = ["cmd.exe", "/d", "/s", "/c"] as const;

/** Program and arguments that precede a command line if `SHELL` is unset. */
export const defaultShell: readonly string[] = isWindows ? cmdShell : ["/bin/sh", "-c"];

class UnsupportedError extends ProconsulError {
  readonly code = "unsupported-system";
}

/** Throws on Windows, where the Raft log has neither a lock nor directory syncs. */
export function requireServerSupport(): void {
  if (!isWindows) return;
  throw new UnsupportedError(
    "Windows runs only client agents: run servers, -dev and the recovery of their data on Linux, and join them with -retry-join",
  );
}

/** Replaces backslashes on Windows, which accepts both separators. */
export function withSlashes(path: string): string {
  return isWindows ? path.replaceAll("\\", "/") : path;
}
