/** Locks a file by its share mode. Windows releases the lock when the process ends, so PID reuse does not matter. */
import { closeSync, openSync } from "node:fs";
import { toNamespacedPath } from "node:path";
import { errnoOf } from "../../lib/errors.ts";
import { kernel, wideString } from "./kernel.ts";

const genericRead = 0x8000_0000;
const shareRead = 1;
const openExisting = 3;

/** Keeps others from writing or deleting the file until disposed. Returns `undefined` if it cannot. */
export function denyWriters(path: string): Disposable | undefined {
  const calls = kernel();
  if (calls === undefined) return undefined;
  const name = wideString(toNamespacedPath(path));
  const handle = calls.CreateFileW(name, genericRead, shareRead, null, openExisting, 0, 0);
  return handle > 0 ? { [Symbol.dispose]: () => void calls.CloseHandle(handle) } : undefined;
}

/** Reports whether a process holds `denyWriters`. Returns `undefined` where that does nothing. May throw. */
export function deniesWriters(path: string): boolean | undefined {
  if (kernel() === undefined) return undefined;
  try {
    closeSync(openSync(path, "r+"));
    return false;
  } catch (error) {
    if (errnoOf(error) === "EBUSY") return true;
    throw error;
  }
}
