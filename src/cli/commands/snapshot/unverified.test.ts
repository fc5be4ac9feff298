import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { rejection } from "../../../lib/testing/rejection.ts";
import { openCliHost, type CliDeps } from "../../../runtime/cli/host.ts";
import { openTempDirectory } from "../../../runtime/data/scratch-folder.ts";
import { removeAbandoned, unverifiedPath, type UnverifiedHost } from "./unverified.ts";

const host = openCliHost({} as CliDeps);
/** Above the limit of every system. */
const endedPid = 99_999_999;

function writer(ownPid: number, name = host.processes.pidScope()): UnverifiedHost {
  return { ...host, processes: { ...host.processes, ownPid, pidScope: () => name } };
}

/** Creates a file, and returns its name. */
function leave(path: string, ageMinutes = 0): string {
  const time = new Date(Date.now() - ageMinutes * 60_000);
  writeFileSync(path, "");
  utimesSync(path, time, time);
  return basename(path);
}

test.each([
  { kind: "ended processes", names: "one name", left: 1 },
  { kind: "ended processes", names: "new names", left: 1 },
  { kind: "a restarted container", names: "new names", left: 1 },
  { kind: "new containers", names: "one name", left: 4 },
])("100 killed saves of $kind under $names leave $left files", async ({ kind, names, left }) => {
  using folder = openTempDirectory("proconsul-save-");
  for (let count = 0; count < 100; count++) {
    const file = join(folder.path, names === "one name" ? "a.snap" : `${count}.snap`);
    const killed = writer(
      kind === "ended processes" ? endedPid + count : 1,
      kind === "new containers" ? `${count}` : "a",
    );
    await removeAbandoned(killed, file);
    leave(unverifiedPath(killed, file));
  }
  expect(readdirSync(folder.path)).toHaveLength(left);
});

test("the files of running saves and of the operator stay", async () => {
  using folder = openTempDirectory("proconsul-save-");
  const at = (name: string): string => join(folder.path, name);
  const file = at("a.snap");
  const kept = [
    ...[1, 2, 3, 4, 5].map(() => leave(unverifiedPath(writer(process.ppid), file))),
    ...[1, 2, 3, 4, 5].map((count) =>
      leave(unverifiedPath(writer(endedPid, "other"), at(`${count}.snap`)), 59),
    ),
    ...[1, 2, 3].map((minutes) => leave(unverifiedPath(writer(endedPid, "other"), file), minutes)),
    ...["a.snap", "b.snap.unverified", "a.snap.old.unverified"].map((name) => leave(at(name), 600)),
    leave(at("a.snap.unverified"), 59),
  ];
  leave(unverifiedPath(writer(endedPid, "other"), file), 4);
  leave(unverifiedPath(writer(process.ppid), at("c.snap")), 61);

  await removeAbandoned(host, file);
  expect(readdirSync(folder.path).toSorted()).toEqual(kept.toSorted());

  leave(at("a.snap.unverified"), 61);
  await removeAbandoned(host, file);
  expect(readdirSync(folder.path)).not.toContain("a.snap.unverified");
});

test("a long name fits, and what cannot be listed or removed fails no save", async () => {
  using folder = openTempDirectory("proconsul-save-");
  const file = join(folder.path, "ä".repeat(125));
  leave(unverifiedPath(writer(endedPid), file));
  const directory = unverifiedPath(writer(endedPid), file);
  mkdirSync(directory);
  const link = unverifiedPath(writer(endedPid), file);
  symlinkSync("missing", link);

  await removeAbandoned(host, join(folder.path, "missing/a.snap"));
  await removeAbandoned(host, file);

  expect(readdirSync(folder.path).toSorted()).toEqual([basename(directory), basename(link)].toSorted());
});

test("a bug is not taken for a file error", async () => {
  const files = { ...host.files, listDirectory: () => Promise.reject(new TypeError("a bug")) };
  expect(await rejection(removeAbandoned({ ...host, files }, "a.snap"))).toThrow("a bug");
});
