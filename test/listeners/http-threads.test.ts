/** A server with HTTP threads: every change reaches every connection before it is acknowledged. */
import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { OneConnection } from "../../src/runtime/http/testing/client.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";

const folder = mkdtempSync(join(tmpdir(), "http-threads-"));
const file = join(folder, "agent.hcl");
const root = "5f0f6e1c-0000-4000-8000-000000000001";
const auditFile = join(folder, "audit.json");
const settings = `http_config { threads = 2 }
audit {
  enabled = true
  sink "main" { path = "${auditFile}", endpoints = ["/v1/kv/audited", "-/v1/snapshot"], methods = ["GET"] }
}
leave_on_terminate = true
telemetry { prometheus_retention_time = "1h" }
acl { enabled = true, default_policy = "deny", tokens { initial_management = "${root}" } }\n`;
writeFileSync(file, settings);
const agent = await startAgent(undefined, { dataDir: join(folder, "data"), extra: [`-config-file=${file}`] });
const clients = Array.from({ length: 4 }, () => new OneConnection(agent.httpUrl));
afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

async function send(method: string, path: string, body?: string | object): Promise<Response> {
  const response = await fetch(`${agent.httpUrl}/v1${path}`, {
    method,
    headers: { "X-Consul-Token": root },
    body: body instanceof Blob || typeof body === "string" ? body : JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response;
}

const roundCount = 4;

/** Reads on every connection, often enough to get a permit. Returns the distinct bodies, or statuses other than 200. */
async function seen(path: string, token = root): Promise<readonly (string | number)[]> {
  const found = new Set<string | number>();
  for (let round = 0; round < roundCount; round += 1) {
    const responses = await Promise.all(
      clients.map((one) => one.get(`/v1${path}`, { "X-Consul-Token": token })),
    );
    for (const { status, text } of responses) found.add(status === 200 ? text : status);
  }
  return [...found];
}

async function reader(
  name: string,
): Promise<{ readonly policy: string; readonly secret: string; readonly id: string }> {
  const Rules = 'key_prefix "" { policy = "read" }';
  const { ID } = (await (await send("PUT", "/acl/policy", { Name: name, Rules })).json()) as { ID: string };
  const made = await send("PUT", "/acl/token", { Policies: [{ ID }] });
  const { SecretID, AccessorID } = (await made.json()) as { SecretID: string; AccessorID: string };
  await send("PUT", `/kv/${name}`, "v");
  expect(await seen(`/kv/${name}?raw`, SecretID)).toEqual(["v"]);
  return { policy: ID, secret: SecretID, id: AccessorID };
}

test("a read after an acknowledged write sees it on every connection", async () => {
  for (let value = 0; value < 10; value += 1) {
    await send("PUT", "/kv/a/b", `${value}`);
    expect(await seen("/kv/a/b?raw")).toEqual([`${value}`]);
    expect(await seen("/kv/a/?recurse")).toEqual([expect.stringContaining(btoa(`${value}`))]);
    const Check = { Name: "c", ServiceID: "web", Output: `output ${value}` };
    await send("PUT", "/catalog/register", {
      Node: "n",
      Address: "10.0.0.1",
      Service: { Service: "web" },
      Check,
    });
    for (const path of ["/health/service/web", "/health/state/any"])
      expect(await seen(path)).toEqual([expect.stringContaining(Check.Output)]);
  }
  await send("DELETE", "/kv/a/b");
  expect(await seen("/kv/a/b?raw")).toEqual([404]);
});

test("a restore ends repetition", async () => {
  await send("PUT", "/kv/restored", "old");
  const snapshot = await (await send("GET", "/snapshot")).blob();
  await send("PUT", "/kv/restored", "new");
  expect(await seen("/kv/restored?raw")).toEqual(["new"]);
  await send("PUT", "/snapshot", snapshot);
  expect(await seen("/kv/restored?raw")).toEqual(["old"]);
});

test("a change of a policy, a token or the default token ends repetition", async () => {
  const first = await reader("first");
  await send("PUT", `/acl/policy/${first.policy}`, { Name: "first", Rules: "" });
  expect(await seen("/kv/first?raw", first.secret)).toEqual([403]);
  const second = await reader("second");
  await send("PUT", "/agent/token/default", { Token: second.secret });
  expect(await seen("/kv/second?raw", "")).toEqual(["v"]);
  await send("PUT", "/agent/token/default", { Token: "" });
  expect(await seen("/kv/second?raw", "")).toEqual([403]);
  expect(await seen("/kv/second?raw", second.secret)).toEqual(["v"]);
  await send("DELETE", `/acl/token/${second.id}`);
  expect(await seen("/kv/second?raw", second.secret)).toEqual([403]);
});

test("the audit log sees every read", async () => {
  await send("PUT", "/kv/audited", "v");
  expect(await seen("/kv/audited?raw")).toEqual(["v"]);
  const logged = (): number => readFileSync(auditFile, "utf8").split("OperationComplete").length - 1;
  await until("the audit lines", async () => logged() >= roundCount * clients.length || undefined);
  expect(logged()).toBe(roundCount * clients.length);
});

test("metrics count repeated responses", async () => {
  await seen("/catalog/nodes");
  const count = roundCount * clients.length;
  const lines = [
    new RegExp(`^consul_api_http_count\\{.*v1_catalog_nodes.*\\} ${count}$`, "mu"),
    new RegExp(`^consul_client_api_success_catalog_nodes\\{.*\\} ${count}$`, "mu"),
  ];
  const text = await until("the counts", async () => {
    const now = await (await send("GET", "/agent/metrics?format=prometheus")).text();
    return lines.every((line) => line.test(now)) ? now : undefined;
  });
  expect(text).toMatch(/^consul_rpc_query [1-9]/mu);
});

test("a rate limit applies from its reload, and the agent stops gracefully", async () => {
  await reader("limited");
  expect(await seen("/kv/limited?raw")).toEqual(["v"]);
  writeFileSync(file, `${settings}limits { http_max_rate_per_client = 0.01 }`);
  await send("PUT", "/agent/reload");
  expect(await seen("/kv/limited?raw")).toContain(429);
  expect(await agent.end("SIGTERM")).toBe(0);
  expect(agent.output()).not.toContain("HTTP thread failed");
});
