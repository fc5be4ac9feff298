/**
 * A real agent with durable data: acknowledged writes survive `kill -9`, and signals and the directory lock work. The
 * tests share one data directory and run in order.
 */
import { afterAll, expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

const slowMs = 180_000;
/** `RESTART_ROUNDS=100` for the long run. */
const rounds = Number(process.env["RESTART_ROUNDS"] ?? 2);
const folder = mkdtempSync(join(tmpdir(), "proconsul-restart-"));
const dataDir = join(folder, "data");
let agent: AgentProcess | undefined;

afterAll(async () => {
  await agent?.[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

/** Replaces the current agent with a new one on the same data directory. */
async function restarted(): Promise<AgentProcess> {
  await agent?.[Symbol.asyncDispose]();
  agent = await startAgent(undefined, { dataDir });
  return agent;
}

async function get(url: string, path: string): Promise<string> {
  return (await fetch(`${url}/v1${path}`)).text();
}

/** Writes numbered keys until the agent dies, and records the acknowledged ones. */
async function putUntilGone(url: string, prefix: string, acknowledged: Set<string>): Promise<void> {
  for (let n = 0; ; n += 1) {
    try {
      const response = await fetch(`${url}/v1/kv/${prefix}/${n}`, { method: "PUT", body: `${prefix}-${n}` });
      if ((await response.text()).trim() === "true") acknowledged.add(`${prefix}/${n}`);
    } catch {
      return; // The agent was killed.
    }
  }
}

async function put(url: string, path: string, body: object = {}): Promise<void> {
  const response = await fetch(`${url}/v1${path}`, { method: "PUT", body: JSON.stringify(body) });
  expect(response.status).toBe(200);
}

async function nodeIdOf(url: string): Promise<string> {
  return (JSON.parse(await get(url, "/agent/self")) as { Config: { NodeID: string } }).Config.NodeID;
}

test(
  "acknowledged registrations survive kill -9 and the removal of the raft directory",
  async () => {
    const local = join(folder, "without-raft");
    await using first = await startAgent(undefined, { dataDir: local });
    const names = Array.from({ length: 40 }, (_, at) => `web-${at}`);
    for (const Name of names) await put(first.httpUrl, "/agent/service/register", { Name });
    await put(first.httpUrl, `/agent/service/deregister/${names.shift()}`);
    await first.end("SIGKILL");
    rmSync(join(local, "raft"), { recursive: true });
    await using second = await startAgent(undefined, { dataDir: local });
    const services = JSON.parse(await get(second.httpUrl, "/agent/services")) as object;
    expect(Object.keys(services).sort()).toEqual(names.sort());
  },
  slowMs,
);

test(
  "kill -9 while many write costs no acknowledged write, service, TTL state, session or id",
  async () => {
    const acknowledged = new Set<string>();
    let nodeId = "";
    for (let round = 0; round < rounds; round += 1) {
      const { httpUrl, end } = await restarted();
      if (round === 0) {
        nodeId = await nodeIdOf(httpUrl);
        await put(httpUrl, "/agent/service/register", { Name: "kept", Port: 1, Check: { TTL: "1h" } });
        await put(httpUrl, "/agent/check/pass/service:kept");
        await put(httpUrl, "/session/create", { Name: "kept", NodeChecks: [] });
      }
      const before = acknowledged.size;
      const writers = Array.from({ length: 8 }, (_, i) =>
        putUntilGone(httpUrl, `r${round}w${i}`, acknowledged),
      );
      while (acknowledged.size < before + 50) await new Promise((tick) => setTimeout(tick, 1));
      await end("SIGKILL");
      await Promise.all(writers);
    }
    const { httpUrl } = await restarted();
    const stored = new Map(
      (JSON.parse(await get(httpUrl, "/kv/r?recurse")) as { Key: string; Value: string }[]).map((row) => [
        row.Key,
        atob(row.Value),
      ]),
    );
    expect(acknowledged.size).toBeGreaterThanOrEqual(50 * rounds);
    for (const key of acknowledged) expect(stored.get(key)).toBe(key.replace("/", "-"));
    // Unacknowledged writes are either complete or absent.
    for (const [key, value] of stored) expect(value).toBe(key.replace("/", "-"));

    expect(await nodeIdOf(httpUrl)).toBe(nodeId);
    expect(JSON.parse(await get(httpUrl, "/agent/checks"))).toMatchObject({
      "service:kept": { Status: "passing" },
    });
    expect(JSON.parse(await get(httpUrl, "/session/list"))).toMatchObject([{ Name: "kept" }]);
  },
  rounds * slowMs,
);

test(
  "a second agent on the same data directory refuses to start and reports why",
  async () => {
    const { pid } = agent ?? (await restarted());
    const second = spawnSync(
      program,
      ["agent", "-server", "-bootstrap-expect=1", "-bind=127.0.0.1", "-http-port=-1", `-data-dir=${dataDir}`],
      { encoding: "utf8", timeout: 20_000 },
    );
    expect(second.stderr).toContain(`is in use by another agent (pid ${pid})`);
    expect(second.status).toBe(1);
  },
  slowMs,
);

test(
  "an agent exits with Consul's exit codes",
  async () => {
    const stopped = agent ?? (await restarted());
    expect(await stopped.end("SIGINT")).toBe(1);
    const leaving = await restarted();
    await put(leaving.httpUrl, "/agent/leave");
    expect(await leaving.end("SIGCONT")).toBe(0);
  },
  slowMs,
);
