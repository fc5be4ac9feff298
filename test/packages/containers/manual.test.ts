import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { blocksUnder } from "./manual.ts";

test("the manual has each section that a release step follows", () => {
  const folder = join(import.meta.dirname, "..");
  const headings = [...new Bun.Glob("{containers,kubelet}/*.ts").scanSync(folder)].flatMap(
    (path) => readFileSync(join(folder, path), "utf8").match(/(?<=blocksUnder\(")[^"]+/gu) ?? [],
  );

  expect(headings).toContain("Upgrade and go back");
  for (const heading of headings) expect(blocksUnder(heading), heading).not.toBeEmpty();
});
