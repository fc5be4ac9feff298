/**
 * Reads the text files that the agent writes itself. Decoding never fails: a power failure can leave zero bytes or half
 * a character, and each file's parser decides what that costs.
 */
import { existsSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { FileError } from "../../lib/errors/file-error.ts";
import { goFileErrorMessage } from "./go-file-errors.ts";
import { isMissing } from "./missing-file.ts";

/** Returns `undefined` if the file does not exist. Rejects with a `FileError` that names it. */
export async function readOwnFile(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    if (isMissing(cause)) return undefined;
    throw unreadable(path, cause);
  }
}

/** Like `readOwnFile`, but blocks. */
export function readOwnFileNow(path: string): string | undefined {
  try {
    return existsSync(path) ? readFileSync(path, "utf8") : undefined;
  } catch (cause) {
    throw unreadable(path, cause);
  }
}

function unreadable(path: string, cause: unknown): FileError {
  return new FileError(goFileErrorMessage("open", path, cause), { cause });
}
