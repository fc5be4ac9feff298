import { afterAll, beforeAll, expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rejection } from "../lib/testing/rejection.ts";
import { program } from "../../tools/harness/program.ts";
import { startAgent, type TestAgent } from "./testing.ts";

const slowMs = 180_000;
let agent: TestAgent;

beforeAll(async () => {
  agent = await startAgent({ program });
}, slowMs);
afterAll(async () => agent[Symbol.asyncDispose]());

test(
  "locks are exclusive, signal their loss and have increasing fencing tokens",
  async () => {
    const { consul } = agent;
    const first = await consul.lock("jobs/nightly", { value: "one", lockDelayMs: 0 });
    expect(await consul.get("/v1/kv/{key}", { key: "jobs/nightly", raw: true })).toBe("one");
    expect(await rejection(consul.lock("jobs/nightly", { waitMs: 50 }))).toThrow(
      expect.objectContaining({ code: "TIMEOUT" }),
    );

    const [entry] = (await consul.get("/v1/kv/{key}", { key: "jobs/nightly" })) ?? [];
    const lost = new Promise((resolve) => first.signal.addEventListener("abort", resolve));
    await consul.put("/v1/session/destroy/{id}", { id: entry?.Session ?? "" });
    await lost;
    await first.release();

    // The fencing token increases even after the key is deleted.
    await consul.delete("/v1/kv/{key}", { key: "jobs/nightly" });
    for await (const term of consul.lead("jobs/nightly")) {
      expect(term.fencingToken).toBeGreaterThan(first.fencingToken);
      break;
    }
    await using slot = await consul.semaphore("jobs/places", 1);
    expect(slot.signal.aborted).toBe(false);
    expect(await rejection(consul.semaphore("jobs/places", 1, { waitMs: 50 }))).toThrow(
      "not acquired within 50 ms",
    );
  },
  slowMs,
);

test(
  "a paused leader learns of its loss and has the lower fencing token",
  async () => {
    const { consul } = agent;
    const script = `
      import { Consul } from ${JSON.stringify(new URL("consul.ts", import.meta.url).href)};
      for await (const { fencingToken, signal } of new Consul("${agent.address}").lead("office", { lockDelayMs: 0 })) {
        console.log(fencingToken);
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        console.log("lost");
        break;
      }
    `;
    const sleeper = spawn(process.execPath, ["-e", script], { stdio: ["ignore", "pipe", "inherit"] });
    const [first] = await once(sleeper.stdout, "data");
    sleeper.kill("SIGSTOP");
    const [entry] = (await consul.get("/v1/kv/{key}", { key: "office" })) ?? [];
    await consul.put("/v1/session/destroy/{id}", { id: entry?.Session ?? "" });
    const lost = once(sleeper.stdout, "data");
    for await (const { fencingToken } of consul.lead("office")) {
      expect(fencingToken).toBeGreaterThan(Number(first));
      sleeper.kill("SIGCONT");
      expect(String(await lost)).toBe("lost\n");
      break;
    }
    if (sleeper.exitCode === null) await once(sleeper, "exit");
  },
  slowMs,
);

test(
  "an agent exits and cleans up even if its test process is killed",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "killed test "));
    const script = `
      import { startAgent } from ${JSON.stringify(new URL("testing.ts", import.meta.url).href)};
      console.log((await startAgent()).address);
      setInterval(() => {}, 1000);
    `;
    const child = spawn(process.execPath, ["-e", script], {
      stdio: ["ignore", "pipe", "inherit"],
      env: { ...process.env, TMPDIR: folder },
    });
    const [line] = await once(child.stdout, "data");
    const address = String(line).trim();
    expect((await fetch(`${address}/v1/status/leader`)).status).toBe(200);
    child.kill("SIGKILL");
    const isOver = async (): Promise<boolean> =>
      !(await responds(address)) && readdirSync(folder).length === 0;
    while (!(await isOver())) await new Promise((tick) => setTimeout(tick, 20));
    rmSync(folder, { recursive: true });
  },
  slowMs,
);

async function responds(address: string): Promise<boolean> {
  try {
    await fetch(`${address}/v1/status/leader`);
    return true;
  } catch (error) {
    if (error instanceof Error) return false;
    throw error;
  }
}
