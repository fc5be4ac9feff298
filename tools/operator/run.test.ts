/** A short run. `npm run operator` is the long version. */
import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testSeed } from "../../test/support/seed.ts";
import { have } from "../harness/needs.ts";
import { namespacesMissing } from "../harness/test-network.ts";
import { actions } from "./actions.ts";
import { CommandTally } from "./command-tally.ts";
import { runSeed } from "./run.ts";

test.if(have("network namespaces", namespacesMissing()))(
  "an operator's random actions break no rule",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "operator-"));
    try {
      const { begun, violations } = await runSeed({
        seed: testSeed,
        count: 3,
        names: Object.keys(actions),
        folder,
        commands: new CommandTally(),
      });
      expect(violations, readFileSync(join(folder, "operator.log"), "utf8")).toEqual([]);
      expect(begun).toHaveLength(3);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
  300_000,
);
