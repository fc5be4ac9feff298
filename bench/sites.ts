/**
 * Times `sites status` over 200 stand-in sites, of which ten are frozen: `bun bench/sites.ts [--program PROGRAM]`.
 *
 * The time includes the command's start.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { listenStandIns } from "../src/client/sites/testing/stand-in-server.ts";
import { StandInSites } from "../src/client/sites/testing/stand-in-sites.ts";
import { runCommand } from "../tools/harness/cluster.ts";
import { program } from "../tools/harness/program.ts";
import { range } from "./dns-load.ts";
import { printHead, printRow } from "./support/table.ts";

const { values } = parseArgs({ options: { program: { type: "string", default: program } } });
const folder = mkdtempSync(join(tmpdir(), "proconsul-bench-"));
process.on("exit", () => rmSync(folder, { recursive: true }));
const file = join(folder, "sites.hcl");

printHead(["frozen sites", "milliseconds", "summary"]);
for (const frozenCount of [0, 10, 10, 10]) {
  const world = new StandInSites();
  for (const at of range(200)) world.add(`site-${at}`, { fault: at < frozenCount ? "frozen" : "none" });
  await using server = await listenStandIns(world);
  writeFileSync(file, world.file(server.origin));
  const startMs = performance.now();
  const { stdout } = await runCommand(values.program, ["sites", "status", `-sites=${file}`]);
  const tookMs = performance.now() - startMs;
  printRow([String(frozenCount), tookMs.toFixed(0), stdout.trim().split("\n").at(-1) ?? ""]);
}
