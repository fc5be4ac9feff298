/**
 * Acknowledged writes survive `kill -9`: a real process is killed at random moments and its directory reopened.
 * DURABILITY_ROUNDS sets the number of rounds (default 10).
 *
 * This covers process crashes only. `sync-order.test.ts` verifies the sync before the acknowledgement, and
 * the simulator drops unsynced writes.
 */
import { expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openServer } from "./durability-server.ts";

const rounds = Number(process.env["DURABILITY_ROUNDS"] ?? 10);
const program = join(import.meta.dir, "durability-server.ts");

/** Runs the server briefly after it is ready, kills it and returns the acknowledged ids. */
async function runAndKill(dir: string, round: number): Promise<readonly string[]> {
  const child = spawn(process.execPath, [program, dir, String(round)], { stdio: ["ignore", "pipe", "pipe"] });
  let out = "";
  let errors = "";
  child.stderr.on("data", (data: Buffer) => (errors += data.toString()));
  const ended = new Promise<NodeJS.Signals | null>((resolve) =>
    child.once("close", (_code, signal) => resolve(signal)),
  );
  await new Promise<void>((resolve) => {
    child.stdout.on("data", (data: Buffer) => {
      out += data.toString();
      if (out.includes("ready\n")) resolve();
    });
    child.once("close", () => resolve());
  });
  setTimeout(() => child.kill("SIGKILL"), Math.random() * 150);
  if ((await ended) !== "SIGKILL") throw new Error(`round ${round}: the program ended by itself: ${errors}`);
  // Drops the last line, which the kill may have truncated.
  return out
    .split("\n")
    .slice(0, -1)
    .filter((line) => line.startsWith("ack "))
    .map((line) => line.slice(4));
}

test(
  `${rounds} times killed, nothing acknowledged is lost and nothing is half there`,
  async () => {
    const dir = mkdtempSync(join(tmpdir(), "durability-"));
    try {
      const acknowledged: string[] = [];
      for (let round = 1; round <= rounds; round += 1) {
        acknowledged.push(...(await runAndKill(dir, round)));
        const { node, machine } = await openServer(dir);
        const lost = acknowledged.filter((id) => !machine.left.has(id));
        expect({ round, lost }).toEqual({ round, lost: [] });
        expect([...machine.right]).toEqual([...machine.left]);
        expect(machine.repeated).toEqual([]);
        await node.close();
      }
      expect(acknowledged.length).toBeGreaterThan(0);
      console.log(`${rounds} rounds, ${acknowledged.length} acknowledged writes, none lost`);
    } finally {
      rmSync(dir, { recursive: true, force: true });
    }
  },
  20_000 + rounds * 5_000,
);
