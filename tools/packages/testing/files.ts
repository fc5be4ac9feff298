/** Small stand-ins for the inputs of a release. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Returns a new directory in `scratch` with these files. Those in `bin` are executable. */
export function createFolder(
  scratch: string,
  files: Readonly<Record<string, string>>,
  { umask = 0o022, timeS = 1 } = {},
): string {
  const folder = mkdtempSync(join(scratch, "files-"));
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { mode: (name.startsWith("bin/") ? 0o777 : 0o666) & ~umask });
    utimesSync(path, timeS, timeS);
  }
  return folder;
}

export const tar = (input: Uint8Array, flags: string, ...paths: readonly string[]): string =>
  execFileSync("tar", [flags, "-", ...paths], { input, encoding: "utf8" });
