import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listenStandIns } from "../../src/client/sites/testing/stand-in-server.ts";
import { StandInSites } from "../../src/client/sites/testing/stand-in-sites.ts";
import { runCommand } from "../../tools/harness/cluster.ts";
import { program } from "../../tools/harness/program.ts";

test("the status of 200 sites needs fewer than 1,024 open files", async () => {
  const world = new StandInSites();
  for (let at = 0; at < 200; at += 1) world.add(`site-${at}`);
  await using server = await listenStandIns(world);
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(mkdtempSync(join(tmpdir(), "sites-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  writeFileSync(join(folder, "sites.hcl"), world.file(server.origin));

  const argv = ["-c", 'ulimit -n 1024 && exec "$0" sites status -timeout=2m', program];
  const { code, stdout, stderr } = await runCommand("sh", argv, {
    PROCONSUL_SITES: join(folder, "sites.hcl"),
  });
  expect(stderr).toBe("");
  expect(stdout).toEndWith("200 sites: 200 passing\n");
  expect(code).toBe(0);
}, 180_000);
