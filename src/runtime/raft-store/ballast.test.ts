import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ballastIn, ballastName } from "./ballast.ts";

const mib = 1_048_576;
let raft = "";

beforeEach(() => {
  raft = mkdtempSync(join(tmpdir(), "ballast-"));
});
afterEach(() => rmSync(raft, { recursive: true, force: true }));

test.each([
  { system: "virtiofs", bsize: mib, frsize: 4_096 },
  { system: "a system without a fragment size", bsize: 4_096, frsize: 0 },
])("measures the free space of $system", async ({ bsize, frsize }) => {
  const ballast = ballastIn(raft, () =>
    Promise.resolve({ type: 0, bsize, frsize, blocks: 1_024, bavail: 256 }),
  );
  expect((await ballast.measure()).availableBytes).toBe(mib);
});

test("the ballast cannot be compressed", async () => {
  await ballastIn(raft).grow(mib);
  expect(Bun.zstdCompressSync(readFileSync(join(raft, ballastName))).length).toBeGreaterThanOrEqual(mib);
});

// Set TMPDIR to a directory on XFS to cover its speculative preallocation.
test("a ballast that grows in steps takes no more space than it reports", async () => {
  const ballast = ballastIn(raft);
  for (const bytes of [4 * mib, 4 * mib, mib]) await ballast.grow(bytes);
  expect((await ballast.measure()).heldBytes).toBe(9 * mib);
  expect(statSync(join(raft, ballastName)).blocks * 512).toBeLessThan(10 * mib);
});
