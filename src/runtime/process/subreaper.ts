/** Adopts the orphans among this process's descendants. Sources: PR_SET_CHILD_SUBREAPER(2const), waitid(2). */
import { cFunctions } from "../host/c-library.ts";
import { listProcesses } from "./process-table.ts";

const library = cFunctions({
  prctl: { args: ["i32", "u64", "u64", "u64", "u64"], returns: "i32" },
  waitid: { args: ["i32", "i32", "ptr", "i32"], returns: "i32" },
});

const setChildSubreaper = 36;
const idType = { all: 0, pid: 1 } as const;
/** WEXITED | WNOHANG, and the same with WNOWAIT. */
const waitFlags = { reap: 0x5, peek: 0x100_0005 } as const;
/** Index of `si_pid` in a `siginfo_t` of 32-bit words. */
const pidWord = 4;
const reapIntervalMs = 500;

/**
 * Adopts and reaps orphans until disposed. The runtime reaps `childPid` itself. Returns `undefined` without Linux and
 * FFI, and if orphans could have another origin: this process has children already, or is a container's init.
 */
export function adoptOrphans(childPid: () => number | undefined): Disposable | undefined {
  const calls = process.platform === "linux" && process.pid !== 1 ? library() : undefined;
  if (calls === undefined) return undefined;
  const info = new Int32Array(32);
  const hasChildren = (): boolean => calls.waitid(idType.all, 0, info.fill(0), waitFlags.peek) === 0;
  if (hasChildren() || calls.prctl(setChildSubreaper, 1, 0, 0, 0) !== 0) return undefined;
  const timer = setInterval(() => {
    while (hasChildren()) {
      const pid = info[pidWord] ?? 0;
      if (pid === 0 || pid === childPid()) return;
      calls.waitid(idType.pid, pid, info, waitFlags.reap);
    }
  }, reapIntervalMs);
  return {
    [Symbol.dispose]: () => {
      clearInterval(timer);
      calls.prctl(setChildSubreaper, 0, 0, 0, 0);
      if (hasChildren()) reapAdopted();
    },
  };
}

/** Reaps the present children when they exit. A script that restarts a daemon would wait for its zombie forever. */
function reapAdopted(): void {
  const info = new Int32Array(32);
  const isRunning = (pid: number): boolean =>
    library()?.waitid(idType.pid, pid, info.fill(0), waitFlags.reap) === 0 && info[pidWord] === 0;
  let pids = listProcesses().flatMap(({ pid, parentPid }) =>
    parentPid === process.pid && isRunning(pid) ? pid : [],
  );
  const timer = setInterval(() => {
    pids = pids.filter(isRunning);
    if (pids.length === 0) clearInterval(timer);
  }, reapIntervalMs).unref();
}
