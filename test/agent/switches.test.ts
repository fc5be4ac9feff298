/** Switches and identity settings that need a real process. */
import { afterAll, expect, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hostNodeId } from "../../src/runtime/host/id.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { eventually } from "../../tools/harness/programs.ts";

const slowMs = 120_000;
const dataDir = mkdtempSync(join(tmpdir(), "switches-"));
afterAll(() => rmSync(dataDir, { recursive: true, force: true }));

async function send({ httpUrl }: AgentProcess, path: string, init?: RequestInit): Promise<string> {
  return (await fetch(`${httpUrl}${path}`, init)).text();
}

async function expectLeave(agent: AgentProcess, signal: NodeJS.Signals): Promise<void> {
  process.kill(agent.pid, signal);
  const output = await eventually(
    async () => agent.output(),
    (text) => text.includes("Graceful"),
  );
  expect(output).toContain("Gracefully shutting down");
}

test(
  "a server without mesh or keyring file leaves on SIGTERM",
  async () => {
    const NodeID = "11111111-2222-3333-4444-555555555555";
    const extra = [
      `-node-id=${NodeID}`,
      `-encrypt=${Buffer.alloc(32, 1).toString("base64")}`,
      "-disable-keyring-file",
      "-hcl=connect { enabled = false } leave_on_terminate = true enable_debug = true",
    ];
    await using agent = await startAgent(undefined, { dataDir, extra, nodeName: "named" });
    expect(JSON.parse(await send(agent, "/v1/agent/self"))).toMatchObject({
      Member: { Name: "named", Tags: { id: NodeID } },
    });
    expect(existsSync(join(dataDir, "serf/local.keyring"))).toBe(false);
    expect((await fetch(`${agent.httpUrl}/debug/pprof/`)).status).toBe(200);
    expect(await send(agent, "/v1/connect/ca/roots")).toContain("Connect must be enabled");
    expect(JSON.parse(await send(agent, "/v1/peerings"))).toEqual([]);
    const post = { method: "POST", body: '{"PeerName":"east"}' };
    expect(await send(agent, "/v1/peering/token", post)).toContain("connect.enabled");
    await expectLeave(agent, "SIGTERM");
  },
  slowMs,
);

test(
  "a server without peering, with a host ID, leaves on SIGINT",
  async () => {
    const extra = [
      "-hcl=peering { enabled = false } disable_host_node_id = false skip_leave_on_interrupt = false",
    ];
    await using agent = await startAgent(undefined, { extra });
    expect(await send(agent, "/v1/peerings")).toContain("peering must be enabled");
    expect(await send(agent, "/v1/agent/self")).toContain(hostNodeId() ?? "");
    await expectLeave(agent, "SIGINT");
  },
  slowMs,
);
