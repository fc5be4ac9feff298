import { accessSync, constants, readdirSync, readFileSync, statSync } from "node:fs";
import type { ConfigPath, ConfigReader } from "../../config/sources.ts";
import { goReason } from "./go-file-errors.ts";

/** Reads configuration from disk. Relative paths resolve against the working directory. */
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
