/**
 * Runs the property tests with many more inputs than `npm test` does, each time from fresh seeds.
 *
 * fast-check prints the seed and the path of a failure; put them into the property's parameters to replay it.
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { codeFolders, filesBelow, isTestFile } from "../check/source-files.ts";

const root = join(import.meta.dirname, "../..");
/** Long runs are intended, so the timeout is a day. */
const testTimeoutMs = 24 * 3_600_000;

/**
 * Runs the property tests whose path contains one of `words` (all if empty). Each property gets `runCount` inputs
 * instead of 100; custom counts scale by the same factor. Returns the exit code.
 */
export function runProperties(runCount: string, words: readonly string[]): number {
  const files = codeFolders
    .flatMap((folder) => filesBelow(root, folder))
    .filter((path) => words.length === 0 || words.some((word) => path.includes(word)))
    .filter((path) => isTestFile(path) && /from "fast-check"/.test(readFileSync(join(root, path), "utf8")));
  if (files.length === 0) throw new Error(`no path of a property test holds ${words.join(" or ")}`);
  const setup = [
    "--preload",
    join(root, "tools/fuzz/properties-setup.ts"),
    "--timeout",
    String(testTimeoutMs),
  ];
  const { status } = spawnSync(process.execPath, ["test", ...setup, ...files.map((path) => `./${path}`)], {
    cwd: root,
    stdio: "inherit",
    env: { ...process.env, FUZZ_RUNS: runCount },
  });
  return status ?? 1;
}
