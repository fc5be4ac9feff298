/** Keeps the runtime from uploading a report when it crashes, which it does by default on macOS. */
import { cFunctions } from "./c-library.ts";

const libc = cFunctions({ setenv: { args: ["ptr", "ptr", "i32"], returns: "i32" } });

/** Leaves an operator's own setting. The runtime reads the C library's environment, not `process.env`. */
export function disableCrashReports(): void {
  libc()?.setenv(Buffer.from("BUN_ENABLE_CRASH_REPORTING\0"), Buffer.from("0\0"), 0);
}
