/** Creates named pipes. */
import { dirname } from "node:path";
import { FileError } from "../../lib/errors/file-error.ts";
import { cFunctions } from "../host/c-library.ts";
import { readOutput } from "./read-output.ts";

const ownerOnly = 0o600;
const library = cFunctions({ mkfifo: { args: ["ptr", "u32"], returns: "i32" } });

/** Calls the C library where it can, since minimal images have no `mkfifo` program. Only the owner gets access. */
export async function makeFifo(path: string): Promise<void> {
  const calls = library();
  if (calls === undefined) await readOutput({ argv: ["mkfifo", "-m", "600", path], outputBytesMax: 4_096 });
  else if (calls.mkfifo(Buffer.from(`${path}\0`), ownerOnly) !== 0) {
    throw new FileError(`mkfifo ${path}: the file exists, or ${dirname(path)} is not a writable directory`);
  }
}
