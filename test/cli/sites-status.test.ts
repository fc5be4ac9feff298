import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listenStandIns } from "../../src/client/sites/testing/stand-in-server.ts";
import { StandInSites } from "../../src/client/sites/testing/stand-in-sites.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { runCommand } from "../support/cluster.ts";
import { program } from "../support/program.ts";

test("the status of 200 sites names the ten frozen ones after one timeout, with 1,024 open files", async () => {
  const world = new StandInSites();
  const names = Array.from({ length: 200 }, (_, at) => `site-${at}`);
  const frozen = names.filter((_, at) => at % 20 === 0);
  for (const name of names) world.add(name, { fault: frozen.includes(name) ? "frozen" : "none" });
  await using server = await listenStandIns(world);
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(mkdtempSync(join(tmpdir(), "sites-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  writeFileSync(join(folder, "sites.hcl"), world.file(server.origin));

  const argv = ["-c", 'ulimit -n 1024 && exec "$0" sites status', program];
  const running = runCommand("sh", argv, { PROCONSUL_SITES: join(folder, "sites.hcl") });
  await until("the first site is asked", () => world.get("site-0").requests.length > 0);
  const startMs = performance.now();
  const { code, stdout, stderr } = await running;

  expect(stderr).toBe(`10 sites did not answer:\n  ${frozen.join(", ")}: timed out\n`);
  // On a busy machine, the later requests to a site may time out too.
  expect(stdout.match(/^site-\d+ +(?:passing|unknown) /gmu)).toHaveLength(190);
  expect(stdout).not.toContain("open files");
  expect(code).toBe(1);
  // Allows for a busy machine. Two timeouts in a row would take 9 s.
  expect(performance.now() - startMs).toBeLessThan(8_000);
}, 30_000);
