import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";

const option = /^--changed(?:=(.+))?$/u;

export const isChangedOption = (arg: string): boolean => option.test(arg);

/**
 * Returns the existing files that differ from the last commit, or with `--changed=BRANCH` from where this branch left
 * that one. Returns `undefined` if `args` lack the option.
 */
export function changedFiles(root: string, args: readonly string[]): readonly string[] | undefined {
  const given = args.findLast(isChangedOption);
  if (given === undefined) return undefined;
  const git = (...argv: readonly string[]): readonly string[] =>
    execFileSync("git", argv, { cwd: root, encoding: "utf8" }).split("\0");
  return [
    ...git("diff", "--name-only", "-z", "--merge-base", option.exec(given)?.[1] ?? "HEAD", "--"),
    ...git("ls-files", "-z", "--others", "--exclude-standard"),
  ].filter((path) => path !== "" && existsSync(join(root, path)));
}
