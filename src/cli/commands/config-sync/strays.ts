/** Stops a deletion that a mistyped folder or exclusion has caused. */
import { keyOf } from "../../../client/config-sync/objects.ts";
import type { PlanStep } from "../../../client/config-sync/plan.ts";
import { FileError } from "../../../lib/errors/file-error.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure } from "../../command.ts";
import type { CliFiles } from "../../host.ts";
import { mistypedExclusionProblem } from "../kv/sync-exclude.ts";
import { fileBytesMax, objectsInStray } from "./files.ts";
import { folderOf } from "./layout.ts";
import type { SyncRun } from "./plan.ts";
import { limitLines } from "./source.ts";

/** Skips a broken link, and what belongs to another user, such as `lost+found`. No run could have synced these. */
function ifReadable<T>(reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((error: unknown) => {
    if (error instanceof FileError) return undefined;
    throw error;
  });
}

/** Lists the files below a path. Enters each directory once, and follows no link out of `root`. */
async function* filesBelow(
  files: CliFiles,
  path: string,
  walk: { readonly root: string; readonly visited: Set<string>; onPath(path: string): void },
): AsyncIterable<string> {
  if (/(?:^|\/)\.git$/u.test(path)) return;
  const target = await ifReadable(files.resolve(walk.root + path));
  if (target?.path.startsWith(walk.root) !== true || walk.visited.has(target.path)) return;
  walk.onPath(target.kind === "directory" ? `${path}/` : path);
  if (target.kind === "file") yield path;
  if (target.kind !== "directory") return;

  walk.visited.add(target.path);
  for (const name of (await ifReadable(files.listDirectory(target.reachable))) ?? []) {
    yield* filesBelow(files, `${path}/${name}`, walk);
  }
}

/** Rejects with `CommandFailure`, or with `FileError`. */
export async function checkDeletions(
  files: CliFiles,
  steps: readonly PlanStep[],
  run: SyncRun,
): Promise<void> {
  const { source, namespace, prune } = run;
  const dropped = new Map(
    steps
      .filter(({ action, holder }) => action === "delete" || holder !== undefined)
      .map((step) => [keyOf(step), step]),
  );
  if (!prune || dropped.size === 0) return;

  const root = (await files.resolve(source.folder)).path.replace(/\/?$/u, "/");
  // An excluded file counts too, since -exclude never lets its object be deleted. The test marks a pattern as used.
  const walk = { root, visited: new Set<string>(), onPath: source.excludesPath };
  const lines: string[] = [];
  for (const top of source.unknownNames) {
    for await (const path of filesBelow(files, top, walk)) {
      if (!/\.(?:hcl|json)$/u.test(path) || ((await files.size(root + path)) ?? Infinity) > fileBytesMax) {
        continue;
      }
      const bytes = await ifReadable(files.read(root + path));
      const objects = bytes === undefined ? [] : objectsInStray(path, bytes, namespace);
      const step = objects.map((object) => dropped.get(keyOf(object))).find((one) => one !== undefined);
      if (step === undefined) continue;
      lines.push(
        escapeInline(`${path} defines the ${step.kind} ${step.name}, but is not in ${folderOf(step.kind)}/`),
      );
    }
  }

  if (lines.length > 0) {
    const title =
      "Error! Nothing was written: -prune would delete objects whose files are in an unknown place:";
    const advice =
      "Move these files to their folders. To delete their objects, remove the files from the directory";
    throw new CommandFailure([title, ...limitLines(lines).map((line) => `  ${line}`), advice].join("\n"));
  }
  // A pattern may have matched one of the unknown files.
  const problem = mistypedExclusionProblem(source.unusedPatterns, "object");
  if (problem !== undefined) throw new CommandFailure(`Error! Nothing was written: ${problem}`);
}
