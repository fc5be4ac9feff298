import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openPrivateFile } from "./private-file.ts";

const root = mkdtempSync(join(tmpdir(), "private-file-"));
afterAll(() => rmSync(root, { recursive: true }));

test("keeps the last of concurrent writes, even if an earlier one takes longer", async () => {
  const file = openPrivateFile(root, "acl-tokens.json");
  await Promise.all([file.write("x".repeat(8_000_000)), file.write("last")]);
  expect((await file.read())?.slice(0, 10)).toBe("last");
});
