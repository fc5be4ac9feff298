/** Reads token and certificate files, in runtimes that have files. */
import { ClientUseError } from "../../client/http/errors.ts";
import { messageOf } from "../../lib/errors.ts";
import { builtinModule } from "../runtime.ts";

interface NodeFs {
  readFileSync(path: string): Uint8Array;
  readdirSync(path: string, options: { recursive: true }): string[];
  statSync(path: string): { isFile(): boolean };
}

/** Throws `ClientUseError`. */
export function readFile(path: string): Uint8Array {
  return withFs(path, (fs) => fs.readFileSync(path));
}

/** Lists the files under a directory recursively, sorted. A file lists itself. Throws `ClientUseError`. */
export function listFiles(path: string): readonly string[] {
  return withFs(path, (fs) =>
    fs.statSync(path).isFile()
      ? [path]
      : fs
          .readdirSync(path, { recursive: true })
          .map((name) => `${path}/${name}`)
          .filter((file) => fs.statSync(file).isFile())
          .sort(),
  );
}

function withFs<T>(path: string, work: (fs: NodeFs) => T): T {
  const fs = builtinModule("node:fs", `reading ${path}`) as NodeFs;
  try {
    return work(fs);
  } catch (cause) {
    throw new ClientUseError(`cannot read ${path}: ${messageOf(cause)}`, { cause });
  }
}
