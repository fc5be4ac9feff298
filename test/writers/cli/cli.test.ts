import { expect, setDefaultTimeout, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expectChanges, openWorld } from "../rows.ts";
import { runCommand } from "./command.ts";
import { commandRows } from "./table.ts";

setDefaultTimeout(120_000);

for (const [at, row] of commandRows.entries()) {
  test(row.run, async () => {
    const world = await openWorld(`cli${100 + at}`);
    const DIR = mkdtempSync(join(tmpdir(), "writers-"));
    using _ = { [Symbol.dispose]: () => rmSync(DIR, { recursive: true }) };

    const ID = (await row.seed?.(world)) ?? "";
    const values: Record<string, string> = { NAME: world.name, AGENT: world.url("dc1"), DIR, ID };
    const fill = (text: string): string => text.replaceAll(/\b[A-Z]+\b/gu, (word) => values[word] ?? word);
    const run = (line: string): ReturnType<typeof runCommand> => runCommand(world, line.split(" ").map(fill));

    for (const [name, content] of Object.entries(row.files ?? {})) {
      writeFileSync(join(DIR, name), fill(typeof content === "string" ? content : JSON.stringify(content)));
    }
    for (const line of row.before ?? []) {
      const { exit, stderr } = await run(line);
      expect(exit, stderr).toBe(0);
    }

    await expectChanges(world, row, async () => {
      const message = row.error ?? row.warning;
      expect(await run(row.run)).toEqual({
        exit: row.error === undefined ? 0 : 1,
        stderr: message === undefined ? "" : expect.stringContaining(message),
      });
    });
  });
}
