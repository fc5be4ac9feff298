/** Searches, damages and removes the Raft files in a data directory. */
import { readdirSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import type { Rng } from "../../src/lib/rng.ts";
import { isMissing } from "../../src/runtime/data/missing-file.ts";
import { damageFile, damageKinds } from "../../src/runtime/raft-store/testing/file-damage.ts";
import { runCommand } from "../harness/cluster.ts";

/** Hit three times as often as marks, locks and metadata. */
const dataFile = /(?:manifest|segment-\d+|state\.bin)$/u;

/** Damages one file of `raft/log` or `raft/snapshots`, also beside a running server. Returns a description. */
export function damageRaftFile(dataDir: string, rng: Rng): string {
  const kind = damageKinds[rng.below(damageKinds.length)] ?? "flipped byte";
  for (;;) {
    try {
      const files = ["log", "snapshots"].flatMap((folder) => listFiles(join(dataDir, "raft", folder)));
      const weighted = files.flatMap((file) => (dataFile.test(file) ? [file, file, file] : [file]));
      const path = weighted[rng.below(weighted.length)];
      if (path === undefined) return "no file";
      return `${relative(dataDir, path)}: ${damageFile(path, kind, rng)}`;
    } catch (error) {
      // The server may have deleted a snapshot meanwhile.
      if (!isMissing(error) || !readdirSync(join(dataDir, "raft")).includes("snapshots")) throw error;
    }
  }
}

/** Removes `raft`, or with `isComplete` everything but the node ID. Returns a description. */
export function wipe(dataDir: string, isComplete: boolean): string {
  const names = isComplete ? readdirSync(dataDir).filter((name) => name !== "node-id") : ["raft"];
  for (const name of names) rmSync(join(dataDir, name), { recursive: true });
  return isComplete ? "removed all but node-id" : "removed raft";
}

/** Tests whether a log in one of the data directories holds this text. */
export async function hasStored(dataDirs: readonly string[], text: string): Promise<boolean> {
  const logs = dataDirs.map((dataDir) => join(dataDir, "raft", "log"));
  return (await runCommand("grep", ["-rqsF", text, ...logs], { LC_ALL: "C" })).code === 0;
}

function listFiles(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .toSorted();
}
