import { homedir } from "node:os";
import { join } from "node:path";

/** Holds the programs that tests download, each under its version, for all clones. */
export const toolCache: string = join(
  process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"),
  "proconsul-tests",
);

/** The oldest major version of Node that the builds support. `.ci/run` installs it. */
export const oldestNode: string = join(toolCache, "node-20/bin/node");
