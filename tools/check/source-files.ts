import { readdirSync } from "node:fs";
import { join } from "node:path";

const foldersSkipped: ReadonlySet<string> = new Set([
  "node_modules",
  ".venv",
  "dist",
  "target",
  ".git",
  "testdata",
  "fixtures",
]);

/**
 * Returns every file under `folder`, as sorted `/`-separated paths relative to `root`.
 *
 * Skips build output, installed dependencies, `testdata` and `fixtures`. A missing directory gives an empty list, so
 * callers must check the count.
 */
export function filesBelow(root: string, folder: string): readonly string[] {
  const found: string[] = [];
  const walk = (relative: string): void => {
    for (const entry of readdirSync(join(root, relative), { withFileTypes: true })) {
      const path = relative === "" ? entry.name : `${relative}/${entry.name}`;
      if (entry.isDirectory()) {
        if (!foldersSkipped.has(entry.name)) walk(path);
      } else if (entry.isFile()) {
        found.push(path);
      }
    }
  };
  try {
    walk(folder);
  } catch (error) {
    if (!(error instanceof Error && "code" in error && error.code === "ENOENT")) throw error;
  }
  return found.toSorted();
}

/** Source directories, in the order in which checks report them. */
export const codeFolders: readonly string[] = ["src", "sim", "test", "bench", "tools", "examples", "site"];

/** Reports whether `path` is a TypeScript source, excluding declaration files. */
export function isTypeScript(path: string): boolean {
  return (path.endsWith(".ts") || path.endsWith(".tsx")) && !path.endsWith(".d.ts");
}

/**
 * Reports whether `path` is test-only: a test or a file in a `testing` directory.
 *
 * Such files may import any layer.
 */
export function isTestFile(path: string): boolean {
  return /\.test\.tsx?$/.test(path) || path.includes("/testing/");
}
