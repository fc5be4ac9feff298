/** Short torture run with each storage fault. `npm run torture -- --storage on` is the long version. */
import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testSeed } from "../../test/support/seed.ts";
import { runCommand } from "../harness/cluster.ts";
import { have } from "../harness/needs.ts";
import { straceMissing } from "./failed-syncs.ts";
import { storageFaultNames } from "./storage-faults.ts";

const words = [
  "--seed",
  String(testSeed),
  "--rounds",
  "4",
  "--minutes",
  "5",
  "--timing",
  "fast",
  "--faults",
  storageFaultNames.join(),
];

test.if(have("strace", straceMissing()))(
  "three servers lose nothing to failed syncs, damage and wipes",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "torture-"));
    try {
      const program = join(import.meta.dirname, "main.ts");
      const { code, stdout } = await runCommand(process.execPath, [program, ...words, "--folder", folder]);
      expect({ code, stdout }).toEqual({
        code: 0,
        stdout: expect.stringMatching(
          /damaged files: [1-9].*wiped servers: [1-9].*failed syncs: [1-9].*repaired by a leader: [1-9]/u,
        ) as string,
      });
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
  600_000,
);
