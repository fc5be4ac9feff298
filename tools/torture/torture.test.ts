/** Short torture run on one server that is killed and paused. `npm run torture` is the long version. */
import { expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testSeed } from "../../test/support/seed.ts";

const program = join(import.meta.dirname, "main.ts");

test("one server under kill -9 and pauses stays linearizable", () => {
  const folder = mkdtempSync(join(tmpdir(), "torture-"));
  try {
    const words = ["--servers", "1", "--faults", "kill,pause", "--coordination", "on", "--folder", folder];
    const run = (...argv: readonly string[]): { readonly status: number | null; readonly stdout: string } =>
      spawnSync(process.execPath, [program, ...argv], { encoding: "utf8" });
    const { status, stdout } = run("--rounds", "2", "--minutes", "2", "--seed", String(testSeed), ...words);
    expect({ status, stdout }).toEqual({
      status: 0,
      stdout: expect.stringMatching(/kill of 1[^]*pause of 1[^]*acquisitions: [1-9]/u) as string,
    });
    const again = run("--judge", join(folder, "history.jsonl"));
    expect([again.status, again.stdout.includes("0 violations, 0 undecided")]).toEqual([0, true]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}, 300_000);
