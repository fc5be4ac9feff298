import { readFileSync } from "node:fs";

/** Returns "" for a file that cannot be read: not every platform has it, and a sandbox may deny it. */
export function readTextOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
