import { expect, test } from "bun:test";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../tools/harness/programs.ts";

test("the UI build names a missing development dependency instead of failing", async () => {
  const folder = mkdtempSync(join(tmpdir(), "ui-packages-"));
  try {
    const tools = ["pack-ui", "ui", "ui-language-plugin", "reader-plugin"].map(
      (name) => `tools/build/${name}.ts`,
    );
    for (const path of [...tools, "src/ui", "src/client/json", "src/lib"]) {
      cpSync(join(import.meta.dirname, "../..", path), join(folder, path), { recursive: true });
    }
    const output = await run(process.execPath, ["--no-install", join(folder, "tools/build/pack-ui.ts")]);
    expect(JSON.parse(output)).toEqual({ kind: "absent", reason: expect.stringContaining("(oxc-parser)") });
  } finally {
    rmSync(folder, { recursive: true });
  }
});
