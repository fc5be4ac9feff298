import { expect, test } from "bun:test";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { openTempDirectory } from "../data/scratch-folder.ts";
import { setSnapshotAside } from "./set-aside.ts";

test("only generated directories count towards the limit, and are removed", async () => {
  using raft = openTempDirectory("proconsul-aside-");
  const generated = [1, 2, 3].map((day) => `2020010${day}T000000000Z`);
  const operators = ["2019-incident", "notes"];
  for (const name of [...generated, ...operators]) {
    mkdirSync(join(raft.path, "damaged", name), { recursive: true });
  }
  mkdirSync(join(raft.path, "snapshots/1-2-3"), { recursive: true });

  await setSnapshotAside(join(raft.path, "snapshots"), "1-2-3");

  const left = readdirSync(join(raft.path, "damaged"));
  expect(left).toEqual(expect.arrayContaining([...generated.slice(1), ...operators]));
  expect(left).toHaveLength(5);
});
