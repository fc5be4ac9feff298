/** `debug` against a real agent: the archive is complete, and Go's tools can read the profiles. */
import { expect, test } from "bun:test";
import { execFile, execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

const run = promisify(execFile);
const slowMs = 180_000;

test(
  "the archive contains agent information, metrics, logs and profiles",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "debug-"));
    try {
      await using agent = await startAgent();
      const found = join(folder, "found");
      const flags = [`-http-addr=${agent.httpUrl}`, "-duration=10s", "-interval=5s", `-output=${found}`];
      const { stderr } = await run(program, ["debug", "-archive=false", ...flags]);
      expect(stderr).toBe("");
      const names = readdirSync(found, { recursive: true }).map((name) =>
        String(name).replace(/^\d[^/]*Z/u, "TIME"),
      );
      expect([...new Set(names)].toSorted()).toEqual([
        "TIME",
        "TIME/goroutine.prof",
        "TIME/heap.prof",
        "TIME/load-agent.json",
        "TIME/load-servers.json",
        "agent.json",
        "consul.log",
        "host.json",
        "index.json",
        "members.json",
        "metrics.json",
        "profile.prof",
        "trace.out",
      ]);
      if (Bun.which("go") === null) {
        console.log("skipped: go not found, profiles are not read");
        return;
      }
      const top = (file: string): string =>
        execFileSync("go", ["tool", "pprof", "-top", join(found, file)], { encoding: "utf8", stdio: "pipe" });
      expect(top("profile.prof")).toContain("Type: cpu");
      const moment = readdirSync(found).find((name) => /^\d/u.test(name)) ?? "";
      expect(top(`${moment}/heap.prof`)).toContain("(bytes of all objects)");
      expect(top(`${moment}/goroutine.prof`)).toContain("(main thread)");
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
  slowMs,
);

test(
  "an interrupt archives the partial log, and leaves the files of others",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "debug-"));
    try {
      await using agent = await startAgent();
      const debug = (output: string) =>
        run(program, [
          "debug",
          `-http-addr=${agent.httpUrl}`,
          "-capture=logs",
          `-output=${folder}/${output}`,
        ]);

      mkdirSync(join(folder, "old"));
      expect(await rejection(debug("new/../old"))).toThrow("output directory already exists");

      const running = debug("found");
      await until("the log file", () => existsSync(join(folder, "found/consul.log")));
      writeFileSync(join(folder, "found/notes"), "");
      running.child.kill("SIGINT");
      expect((await running).stderr).toBe(
        "==> Error encountered during collection: stopping collection due to shutdown signal\n",
      );
      expect(readdirSync(join(folder, "found"))).toEqual(["notes"]);
      const listing = await run("tar", ["-tzf", join(folder, "found.tar.gz")]);
      expect(listing.stdout).toBe("found/consul.log\nfound/index.json\n");
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
  slowMs,
);
