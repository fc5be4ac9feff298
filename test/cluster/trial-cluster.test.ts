/** `agent -dev-cluster` end to end. */
import { expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { program } from "../../tools/harness/program.ts";

const slowMs = 180_000;

/** Retries until the request succeeds, since the servers are still starting. */
async function answerOf(url: string, init?: RequestInit): Promise<string> {
  for (;;) {
    try {
      const response = await fetch(url, init);
      if (response.ok) return await response.text();
    } catch (error) {
      if (!(error instanceof Error)) throw error;
    }
    await Bun.sleep(50);
  }
}

test(
  "three servers share their data, and exit together without leaving files",
  async () => {
    const scratch = mkdtempSync(join(tmpdir(), "trial-"));
    const first = await freePortRun(27);
    const names = ["http", "dns", "server", "serf-lan", "serf-wan", "grpc", "grpc-tls"];
    const ports = names.map((name, index) => `-${name}-port=${first + index}`);
    const child = spawn(program, ["agent", "-dev-cluster=3", ...ports], {
      env: { ...process.env, TMPDIR: scratch },
      stdio: ["ignore", "pipe", "inherit"],
    });
    let output = "";
    child.stdout.on("data", (piece: Buffer) => (output += piece.toString()));
    try {
      const url = (server: number): string => `http://127.0.0.1:${first + 10 * (server - 1)}`;
      expect(await answerOf(`${url(1)}/v1/kv/a`, { method: "PUT", body: "shared" })).toBe("true");
      expect(await answerOf(`${url(3)}/v1/kv/a?raw`)).toBe("shared");
      expect(output).toContain(`    server-2    HTTP ${url(2)}    DNS ${first + 11}\n`);
      expect(output).toMatch(/^server-3 \| .*agent/mu);
      child.kill("SIGINT");
      await once(child, "exit");
      expect(readdirSync(scratch).filter((name) => name.startsWith("proconsul-"))).toEqual([]);
    } finally {
      child.kill("SIGKILL");
      rmSync(scratch, { recursive: true, force: true });
    }
  },
  slowMs,
);
