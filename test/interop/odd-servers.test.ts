/** Compares the verdicts of Go's client, our checks and the CLI's transport on one table of servers. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must } from "../../src/lib/assert.ts";
import { haveGoProgram } from "../../tools/harness/needs.ts";
import { runCheck, runCli } from "./odd-servers/clients.ts";
import { startServers, type RunningTable } from "./odd-servers/row.ts";
import { table } from "./odd-servers/table.ts";

const folder = mkdtempSync(join(tmpdir(), "odd-servers-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const program = join(folder, "odd-servers");
const isBuilt = haveGoProgram("the odd servers", {
  cwd: join(import.meta.dirname, "../../interop/odd-servers"),
  program,
  argv: ["."],
});

describe.skipIf(!isBuilt)("odd servers", () => {
  let running: RunningTable;
  beforeAll(async () => {
    running = await startServers(program, table);
  }, 120_000);
  afterAll(() => running[Symbol.dispose]());

  test.each(table.map((row, at) => ({ ...row, at })))(
    "$name",
    async ({ at, server, verdicts }) => {
      const row = must(running.rows[at], "each row has a server");
      const outcome = (accepts: boolean): RegExp => (accepts ? /^$/u : /./u);

      expect(row.goError).toMatch(outcome(verdicts.go));
      expect(await runCheck(row, running.trusted)).toMatch(outcome(verdicts.check));
      if (server.protocols === undefined)
        expect(await runCli(row, running.trusted)).toMatch(outcome(verdicts.cli));
    },
    60_000,
  );
});
