/**
 * Makes the syncs of one server fail, through strace (Debian: `strace`) and the permission to trace that process.
 *
 * The log's segments are opened with O_DSYNC, so their syncs are writes.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const scopeFile = "/proc/sys/kernel/yama/ptrace_scope";
/** Limits strace's wait for threads that exit while it detaches from them. */
const detachMsMax = 5_000;

/** `journal`: the writes of commits. `files`: the syncs of every other file and directory. */
export type SyncTarget = "journal" | "files";

/** Returns the reason why syncs cannot be made to fail here, or `undefined`. */
export function straceMissing(): string | undefined {
  if (spawnSync("strace", ["-qq", "-e", "trace=none", "true"]).status !== 0)
    return "failed syncs need strace, and a kernel that lets it trace";
  const isRestricted = existsSync(scopeFile) && readFileSync(scopeFile, "utf8").trim() !== "0";
  return isRestricted && process.getuid?.() !== 0 ? "strace needs root to attach to a server" : undefined;
}

/** Fails the calls with EIO until `ms` have passed or the process has exited. Returns their number. */
export async function failSyncs(
  { pid, logFolder }: { readonly pid: number; readonly logFolder: string },
  target: SyncTarget,
  ms: number,
): Promise<number> {
  const calls = target === "journal" ? "pwrite64,pwritev,fsync,fdatasync" : "fsync,fdatasync";
  const segments = readdirSync(logFolder).filter((name) => name.startsWith("segment-"));
  const paths = target === "journal" ? segments.flatMap((name) => ["-P", join(logFolder, name)]) : [];
  const argv = ["-f", "-p", String(pid), ...paths, "-e", `trace=${calls}`, "-e", `inject=${calls}:error=EIO`];
  const strace = spawn("strace", argv, { stdio: ["ignore", "ignore", "pipe"] });
  let output = "";
  strace.stderr.setEncoding("utf8").on("data", (piece: string) => (output += piece));
  const timers = [
    setTimeout(() => strace.kill("SIGTERM"), ms),
    setTimeout(() => strace.kill("SIGKILL"), ms + detachMsMax),
  ];
  await once(strace, "close");
  for (const timer of timers) clearTimeout(timer);
  return output.split("(INJECTED)").length - 1;
}
