/** Checks the version and the sources of a release, and extracts its notes from the changelog. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { commitOf } from "../build/main.ts";

/** Throws unless the lockfile, the chart and the git tag, if given, have this version. */
export function checkVersion(root: string, version: string, tag?: string): void {
  if (tag !== undefined && tag !== `v${version}`)
    throw new Error(`the tag is ${tag}, but the version in package.json needs the tag v${version}`);
  const patterns = {
    "package-lock.json": /"version": "(.*)"/u,
    "deploy/helm/proconsul/Chart.yaml": /^version: (.*)$/mu,
  };
  for (const [path, pattern] of Object.entries(patterns)) {
    const found = pattern.exec(readFileSync(join(root, path), "utf8"))?.[1] ?? "none";
    if (found !== version)
      throw new Error(`${path} has the version ${found}, but package.json has ${version}`);
  }
}

/** Returns the reason why a build of `root` will differ from that of a clean clone, or `undefined` if there is none. */
export function differenceFromCommit(root: string): string | undefined {
  if (commitOf(root).revision === "") return "git finds no commit";
  // Untracked files count: the chart and the npm package take whole directories.
  const argv = ["-C", root, "status", "--porcelain", "--untracked-files=normal"];
  const [first = ""] = execFileSync("git", argv, { encoding: "utf8" }).split("\n");
  return first === "" ? undefined : `${first.slice(3)} is not committed`;
}

/**
 * Returns the version's section, and throws if it is missing, undated or empty. Links stay relative: GitHub resolves
 * them against the repository's root at the release's tag.
 */
export function releaseNotes(changelog: string, version: string): string {
  const heading = `${version} - `;
  const section = changelog.split(/^## /mu).find((one) => one.startsWith(heading)) ?? "";
  const text = /^\d{4}-\d\d-\d\d\n(.*)/su.exec(section.slice(heading.length))?.[1]?.trim() ?? "";
  if (text === "") throw new Error(`CHANGELOG.md has no entries under "## ${heading}YYYY-MM-DD"`);
  return `# Proconsul ${version}\n\n${unwrap(text)}\n`;
}

/** Joins the lines of each paragraph and list item, because GitHub shows every line break of a release's notes. */
function unwrap(markdown: string): string {
  const codeOrWrap = /^ *```.*?^ *```$|(?<=\S)\n *(?!- |\d+\. |#|\||```)(?=\S)/gmsu;
  return markdown.replaceAll(codeOrWrap, (match) => (match.startsWith("\n") ? " " : match));
}
