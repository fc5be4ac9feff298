/** A mirror between two real agents, with mutual TLS and ACLs. */
import { afterAll, expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

const folder = mkdtempSync(join(tmpdir(), "mirrors-"));
const manager = "5d2c0f1e-8f3b-4d3a-9a3e-2b8f5c1d7e60";
const Token = "6e3d1a2f-8f3b-4d3a-9a3e-2b8f5c1d7e61";
const [ca, certificate, key] = ["consul-agent-ca", "dc1-server-consul-0", "dc1-server-consul-0-key"].map(
  (name) => join(folder, `${name}.pem`),
) as [string, string, string];

afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function send(agent: AgentProcess, line: string, body?: unknown): Promise<string> {
  const [method = "", path] = line.split(" ");
  const response = await fetch(`${agent.httpUrl}/v1/${path}`, {
    method,
    headers: { "X-Consul-Token": manager },
    ...(body !== undefined && { body: typeof body === "string" ? body : JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${line}: ${response.status} ${text}`);
  return text;
}

function shows(agent: AgentProcess, path: string, expected: RegExp): Promise<unknown> {
  let text = "";
  const condition = async (): Promise<boolean> => expected.test((text = await send(agent, `GET ${path}`)));
  return until(`${path} to show ${expected}`, condition, { explain: () => text });
}

test("it verifies the source, survives a crash, and notices a changed policy", async () => {
  for (const words of ["tls ca create", "tls cert create -server"])
    execFileSync(program, words.split(" "), { cwd: folder });
  const port = await freePortRun(1);
  const settings = `ports { https = ${port} }
    tls { https { ca_file = "${ca}" cert_file = "${certificate}" key_file = "${key}" verify_incoming = true } }
    acl { enabled = true default_policy = "deny" tokens { initial_management = "${manager}" } }`;
  const options = { dataDir: join(folder, "data") };
  await using hub = await startAgent(undefined, { extra: [`-hcl=${settings}`] });
  await using site = await startAgent(undefined, options);
  const policy = { Name: "app", Rules: `key_prefix "app/" { policy = "read" }` };
  const created = await until("the policy", () => send(hub, "PUT acl/policy", policy));
  const { ID } = JSON.parse(created) as { ID: string };
  await send(hub, "PUT acl/token", { SecretID: Token, Policies: [{ ID }] });
  for (const name of ["a", "b"]) await send(hub, `PUT kv/app/${name}`, "1");

  const [CACert, ClientCert, PrivateKey] = [ca, certificate, key].map((path) => readFileSync(path, "utf8"));
  const mirror = { From: [`https://127.0.0.1:${port}`], Prefix: "app/" };
  await send(site, "PUT mirror/m", { ...mirror, Token, TLS: { ClientCert, PrivateKey } });
  await shows(site, "mirror/m", /"LastError":.*certificate/u);
  const updated = await send(site, "PUT mirror/m", { ...mirror, TLS: { CACert, ClientCert } });
  expect(updated).not.toContain("PRIVATE");
  await shows(site, "kv/app/a?raw", /^1$/u);

  await site.end("SIGKILL");
  await send(hub, "PUT kv/app/a", "2");
  await using restarted = await startAgent(undefined, options);
  await shows(restarted, "kv/app/a?raw", /^2$/u);

  await send(hub, `PUT acl/policy/${ID}`, {
    ...policy,
    Rules: `${policy.Rules} key "app/b" { policy = "deny" }`,
  });
  await shows(restarted, "mirror/m", /"Reason": ?"unreadable"/u);
  expect(await send(restarted, "GET kv/app/b?raw")).toBe("1");
  expect(site.output() + restarted.output()).not.toContain(Token);
}, 180_000);
