/** Secrets from configuration and requests must not appear in anything that an agent logs or serves. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

const run = promisify(execFile);
const slowMs = 180_000;
const folder = mkdtempSync(join(tmpdir(), "secrets-"));

/** Each secret is unique, so a leak identifies its source. */
const secrets = new Map<string, string>();
function secret(location: string): string {
  const text = crypto.randomUUID();
  secrets.set(location, text);
  return text;
}
const gossipKey = Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString("base64");
secrets.set("encrypt", gossipKey);
const management = secret("acl.tokens.initial_management");

const configuration = {
  encrypt: gossipKey,
  acl: {
    enabled: true,
    default_policy: "allow",
    enable_token_persistence: true,
    tokens: {
      initial_management: management,
      default: secret("acl.tokens.default"),
      agent: secret("acl.tokens.agent"),
      agent_recovery: secret("acl.tokens.agent_recovery"),
      replication: secret("acl.tokens.replication"),
      dns: secret("acl.tokens.dns"),
      config_file_service_registration: secret("acl.tokens.config_file_service_registration"),
      managed_service_provider: [{ accessor_id: secret("provider"), secret_id: secret("provider's secret") }],
    },
  },
  auto_config: {
    intro_token: secret("auto_config.intro_token"),
    server_addresses: [`provider=none password=${secret("auto_config.server_addresses")}`],
  },
  telemetry: { circonus_api_token: secret("telemetry.circonus_api_token"), prometheus_retention_time: "1m" },
  cloud: { client_secret: secret("cloud.client_secret") },
  // An unknown provider, so no request is made.
  retry_join_wan: [
    `provider=none secret_access_key=${secret("retry_join_wan")}`,
    `provider=none password="a b ${secret("quoted in retry_join_wan")}" user=u`,
    `provider=none api_token = x ${secret("without quotes in retry_join_wan")} y`,
    `provider=none url=https://u:${secret("URL in retry_join_wan")}@none.test/ token={{${secret("braces")}`,
  ],
  ui_config: {
    enabled: true,
    metrics_proxy: { add_headers: [{ name: "Authorization", value: secret("ui_config.metrics_proxy") }] },
  },
  log_level: "trace",
  log_file: join(folder, "agent.log"),
  audit: { enabled: true, sink: { all: { path: join(folder, "audit.json") } } },
  services: [
    {
      name: "web",
      token: secret("service.token"),
      checks: [
        {
          name: "headers",
          http: `http://someone:${secret("password of a check's URL")}@127.0.0.1:1/`,
          header: { Authorization: [secret("header of a check")], Cookie: [secret("cookie of a check")] },
          interval: "1s",
        },
      ],
    },
  ],
  checks: [{ name: "own", ttl: "1m", token: secret("check.token") }],
};

let agent: AgentProcess;

beforeAll(async () => {
  const file = join(folder, "agent.json");
  writeFileSync(file, JSON.stringify(configuration));
  agent = await startAgent(undefined, {
    dataDir: join(folder, "data"),
    extra: [`-config-file=${file}`],
  });
}, slowMs);
afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

/** Returns the sources of the secrets that appear in `text`. */
function found(text: string): readonly string[] {
  return [...secrets].flatMap(([location, value]) =>
    [value, encodeURIComponent(value)].some((form) => text.includes(form)) ? [location] : [],
  );
}

const get = async (path: string, token = management): Promise<string> => {
  const response = await fetch(agent.httpUrl + path, { headers: { "X-Consul-Token": token } });
  return await response.text();
};

test(
  "what an agent prints, serves and writes has no secrets",
  async () => {
    const given = secret("token of a query");
    await fetch(`${agent.httpUrl}/v1/kv/a?token=${given}&stale`);
    await fetch(`${agent.httpUrl}/v1/kv/a?token=${given}`, { method: "PATCH" });
    await fetch(`${agent.httpUrl}/v1/acl/token/${secret("secret in a path")}`);
    await fetch(`${agent.httpUrl}/v1/agent/self`, {
      headers: { Authorization: `Bearer ${secret("bearer")}` },
    });
    await fetch(`${agent.httpUrl}/v1/agent/token/default`, {
      method: "PUT",
      headers: { "X-Consul-Token": management },
      body: JSON.stringify({ Token: secret("token of the agent, over HTTP") }),
    });
    await get("/v1/agent/service/web", secret("header"));

    const debug = join(folder, "debug");
    const flags = [`-http-addr=${agent.httpUrl}`, "-duration=10s", "-interval=5s", `-output=${debug}`];
    const env = { ...process.env, CONSUL_HTTP_TOKEN: management };
    const { stdout, stderr } = await run(program, ["debug", "-archive=false", ...flags], { env });

    const locations: Record<string, readonly string[]> = {
      "standard output": found(agent.output()),
      "output of debug": found(stdout + stderr),
    };
    for (const path of [
      "/v1/agent/self",
      "/v1/agent/metrics",
      "/v1/agent/metrics?format=prometheus",
      "/v1/agent/host",
      "/v1/agent/checks",
      "/v1/agent/members",
      "/v1/operator/raft/configuration",
      "/ui/",
    ])
      locations[path] = found(await get(path));
    const files = readdirSync(debug, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    for (const file of [...files, join(folder, "agent.log"), join(folder, "audit.json")])
      locations[file.slice(folder.length)] = found(readFileSync(file, "latin1"));
    expect(Object.entries(locations).filter(([, secretPlaces]) => secretPlaces.length > 0)).toEqual([]);
    expect(Object.keys(locations).length).toBeGreaterThan(16);
    // Confirms that the outputs were really searched, and that the audit log has the accessor.
    const { AccessorID: accessor } = JSON.parse(await get("/v1/acl/token/self")) as { AccessorID: string };
    expect(readFileSync(join(folder, "audit.json"), "utf8")).toContain(`"accessor_id":"${accessor}"`);
    expect(agent.output()).toContain("<hidden>");
  },
  slowMs,
);

test("agent data, snapshots and keys are readable only by their owner", async () => {
  const headers = { "X-Consul-Token": management };
  const put = (path: string, body: unknown): Promise<Response> =>
    fetch(agent.httpUrl + path, { method: "PUT", headers, body: JSON.stringify(body) });
  expect((await put("/v1/agent/service/register", { Name: "kept", Token: management })).status).toBe(200);
  expect((await put("/v1/agent/check/register", { Name: "kept", TTL: "1m" })).status).toBe(200);
  expect((await put("/v1/agent/token/replication", { Token: secret("kept token") })).status).toBe(200);
  const env = { ...process.env, CONSUL_HTTP_TOKEN: management, CONSUL_HTTP_ADDR: agent.httpUrl };
  const local = join(folder, "own");
  mkdirSync(local);
  await run(program, ["snapshot", "save", join(local, "backup.snap")], { env });
  await run(program, ["tls", "ca", "create"], { cwd: local });

  const data = join(folder, "data");
  const names = ["", ...readdirSync(data, { recursive: true }).map(String)];
  expect(names.filter((name) => (statSync(join(data, name)).mode & 0o077) !== 0)).toEqual([]);
  const kinds = ["services/", "checks/", "acl-tokens.json", "serf/local.keyring", "raft/log/segment-"];
  expect(kinds.filter((kind) => !names.some((name) => name.startsWith(kind)))).toEqual([]);
  const secretFiles = readdirSync(local).filter((name) => !name.endsWith("-ca.pem"));
  expect(secretFiles.map((name) => (statSync(join(local, name)).mode & 0o777).toString(8))).toEqual([
    "600",
    "600",
  ]);
});
