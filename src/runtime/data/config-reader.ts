import { accessSync, constants, readdirSync, readFileSync, statSync } from "node:fs";
import { access, readdir, readFile, stat } from "node:fs/promises";
import type { ConfigPath, ConfigReader } from "../../config/sources.ts";
import { capture } from "../../lib/async/capture.ts";
import { goReason } from "./go-file-errors.ts";

/** Reads configuration from disk, and blocks meanwhile. Relative paths resolve against the working directory. */
export const fileConfigReader: ConfigReader = {
  stat: (path): ConfigPath => {
    try {
      if (statSync(path).isDirectory()) return { kind: "directory", names: readdirSync(path) };
      accessSync(path, constants.R_OK);
      return { kind: "file", bytes: () => readFileSync(path) };
    } catch (error) {
      return { kind: "failed", reason: goReason(error) };
    }
  },
};

/** Like `fileConfigReader.stat`, on the thread pool. With `skipsContent`, a file appears empty. */
export async function loadConfigPath(path: string, { skipsContent = false } = {}): Promise<ConfigPath> {
  try {
    if ((await stat(path)).isDirectory()) return { kind: "directory", names: await readdir(path) };
    await access(path, constants.R_OK);
    return { kind: "file", bytes: skipsContent ? () => new Uint8Array() : await capture(readFile(path)) };
  } catch (error) {
    return { kind: "failed", reason: goReason(error) };
  }
}
