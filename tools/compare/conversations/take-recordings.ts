/**
 * Imports newer Consul recordings, so that the repository stays self-contained.
 *
 *     npm run recordings -- FOLDER
 *
 * FOLDER contains `protocol/` (pages, and recorded bytes in `vectors/`), `conformance/scenarios/` (conversations) and
 * `inventory.md` (Consul's features). Files removed there are removed here too.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { recordings } from "../../recordings.ts";
import { filesBelow } from "../../check/source-files.ts";

const root = join(import.meta.dirname, "../../..");

/** Copies contents but not modes, since the source may be read-only. */
function takeFolder(from: string, to: string, wanted: (path: string) => boolean): void {
  const paths = filesBelow(from, "").filter(wanted);
  if (paths.length === 0) throw new Error(`there is nothing to take in ${from}`);
  rmSync(to, { recursive: true, force: true });
  for (const path of paths) {
    mkdirSync(dirname(join(to, path)), { recursive: true });
    writeFileSync(join(to, path), readFileSync(join(from, path)));
  }
}

/** Returns the first column of the tables between two headings. */
function firstCells(page: string, heading: string, end: string): readonly string[] {
  const section = page.split(heading)[1]?.split(end)[0] ?? "";
  return [...section.matchAll(/^\| `([^`]+)` \|/gmu)].map((match) => match[1] ?? "");
}

function main(): void {
  const folder = process.argv[2];
  if (folder === undefined) throw new Error("say which folder holds the recordings");
  const isPage = (path: string): boolean => /^[\w-]+\.md$/u.test(path);
  takeFolder(join(folder, "protocol"), join(root, "docs/internals/protocol"), isPage);
  takeFolder(join(folder, "protocol/vectors"), join(recordings, "vectors"), (path) => path.endsWith(".json"));
  const scenarios = "conversations/scenarios";
  takeFolder(join(folder, "conformance/scenarios"), join(recordings, scenarios), () => true);
  const page = readFileSync(join(folder, "inventory.md"), "utf8");
  const surface = {
    agentFlags: firstCells(page, "### Agent start flags", "\n## ").map((flag) => flag.slice(1)),
    configKeys: firstCells(page, "## 3. Agent configuration", "Deprecated spellings"),
  };
  writeFileSync(join(recordings, "surface.json"), `${JSON.stringify(surface, undefined, 2)}\n`);
}

main();
