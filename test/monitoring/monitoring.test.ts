/** Checks deploy/monitoring: Prometheus accepts the files, and agents export the metrics that they use. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";
import { Daemon, eventually } from "../../tools/harness/programs.ts";
import { scrapeComponents, scrapeSecondary } from "./rare-metrics.ts";

const root = join(import.meta.dirname, "../..");
const slowMs = 180_000;
const hasTool = haveProgram("promtool", ["--version"]);

interface Rule {
  readonly alert: string;
  readonly expr: string;
}
interface RuleTest {
  readonly alert_rule_test?: readonly {
    readonly alertname: string;
    readonly exp_alerts?: readonly unknown[];
  }[];
}
interface Panel {
  readonly targets?: readonly { readonly expr: string }[];
}

const read = (path: string): string => readFileSync(join(root, path), "utf8");
const rules = (
  parse(read("deploy/monitoring/alerts.yml")) as { groups: { rules: readonly Rule[] }[] }
).groups.flatMap((group) => group.rules);
const panels = (JSON.parse(read("deploy/monitoring/dashboard.json")) as { panels: readonly Panel[] }).panels;
const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));

let folder: string;
beforeAll(() => void (folder = mkdtempSync(join(tmpdir(), "monitoring-"))));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function promtool(...words: readonly string[]): void {
  execFileSync("promtool", words, { cwd: root, encoding: "utf8", stdio: "pipe" });
}

test.if(hasTool)(
  "Prometheus accepts the config and alert rules, and each alert fires when expected",
  () => {
    promtool("check", "config", "deploy/monitoring/prometheus.yml");
    const cases = ["alerts", "days", "timing"].map((name) => `test/monitoring/${name}.test.yml`);
    promtool("test", "rules", ...cases);
    const fired = cases
      .flatMap((path) => (parse(read(path)) as { tests: readonly RuleTest[] }).tests)
      .flatMap(({ alert_rule_test: checks = [] }) => checks)
      .filter(({ exp_alerts: expected = [] }) => expected.length > 0)
      .map(({ alertname }) => alertname);
    expect(rules.map(({ alert }) => alert).filter((name) => !fired.includes(name))).toEqual([]);
  },
  slowMs,
);

test.if(hasTool)("Prometheus parses every dashboard query", () => {
  expect(queries.length).toBeGreaterThan(20);
  const recorded = queries.map((expr, at) => ({
    record: `panel_${at}`,
    expr: expr.replaceAll("$__rate_interval", "5m").replaceAll(/\$(?:datacenter|instance)/gu, ".*"),
  }));
  const file = join(folder, "panels.json");
  writeFileSync(file, JSON.stringify({ groups: [{ name: "panels", rules: recorded }] }));
  promtool("check", "rules", file);
});

test.if(hasTool)("the manual's rule fires for a vanished service, and its relabeling is valid", () => {
  const blocks = Array.from(
    read("docs/operate/monitoring.md").matchAll(/```yaml\n(.*?)```/gsu),
    ([, text]) => text,
  );
  const save = (start: string): string => {
    const file = join(folder, `${start}.yml`);
    writeFileSync(file, blocks.find((text) => text?.startsWith(start)) ?? "missing");
    return file;
  };
  promtool("check", "config", save("alerting"));

  const input_series = [
    { series: 'consul_service_instances{service="old", status="passing"}', values: "1 0x5" },
    { series: 'consul_service_instances{service="db", status="passing"}', values: "1 0x5" },
    { series: 'consul_service_instances{service="db", status="maintenance"}', values: "0 1x5" },
    { series: 'consul_service_instances{service="db", exported_namespace="shop"}', values: "1 0x5" },
  ];
  const exp_alerts = [
    { exp_labels: { severity: "warning", service: "old" } },
    { exp_labels: { severity: "warning", service: "db", exported_namespace: "shop" } },
  ];
  const alert_rule_test = [{ eval_time: "5m", alertname: "ServiceVanished", exp_alerts }];
  const file = join(folder, "vanished.json");
  const tests = [{ interval: "1m", input_series, alert_rule_test }];
  writeFileSync(file, JSON.stringify({ rule_files: [save("groups")], tests }));
  promtool("test", "rules", file);
});

test("queries that keep namespaces apart also do so if a target's label displaces ours", () => {
  const lists =
    [...queries, ...rules.map(({ expr }) => expr)].join("\n").match(/(?:by|on) \([^)]*\)/gu) ?? [];
  for (const label of ["namespace", "service"]) {
    const using = lists.filter((list) => list.split(/\W+/u).includes(label));
    expect(using.length).toBeGreaterThan(2);
    expect(using.filter((list) => !list.includes(`exported_${label}`))).toEqual([]);
  }
});

test("the manual explains each alert", () => {
  const rows = [...read("docs/operate/monitoring.md").matchAll(/^\| `(Proconsul\w+)` \|/gmu)].map(
    ([, name]) => name,
  );
  expect(rows).toEqual(rules.map(({ alert }) => alert));
});

const telemetry = `telemetry {
  prometheus_retention_time = "1h"
  disable_hostname          = true
  enable_host_metrics       = true
}`;

async function metricsOf(httpUrl: string): Promise<readonly string[]> {
  return namesIn(await (await fetch(`${httpUrl}/v1/agent/metrics?format=prometheus`)).text());
}

/** Returns the metrics of a scrape, except counters that are still 0. */
function namesIn(text: string): readonly string[] {
  return [...text.matchAll(/^(consul_\w+).* (\S+)$/gmu)]
    .filter(([, name, value]) => value !== "0" || !text.includes(`# TYPE ${name} counter`))
    .map(([, name = ""]) => name);
}

async function put(agent: { readonly httpUrl: string }, path: string, body = ""): Promise<void> {
  await (await fetch(agent.httpUrl + path, { method: "PUT", body })).text();
}

/** Exceeds a server's limits. */
async function exceedLimits(server: AgentProcess, rpcPort: number): Promise<void> {
  await put(server, "/v1/kv/large", "x".repeat(600_000));
  await fetch(`${server.httpUrl}/v1/catalog/nodes?index=1000000&wait=10ms`);
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${server.dnsPort}`]);
  expect(await resolver.resolve4("consul.service.consul")).toEqual(["127.0.0.1"]);
  const socket = createSocket("udp4");
  for (let at = 0; at < 30; at += 1) socket.send("no question", server.dnsPort, "127.0.0.1");
  const sockets = Array.from({ length: 8 }, () => connect(rpcPort, "127.0.0.1").on("error", () => undefined));
  await eventually(
    () => metricsOf(server.httpUrl),
    (names) => ["consul_rpc_refused_conn", "consul_dns_limited"].every((name) => names.includes(name)),
  );
  socket.close();
  for (const one of sockets) one.destroy();
}

test(
  "agents export every metric that the dashboard and alerts use",
  async () => {
    const named = [...queries, ...rules.map(({ expr }) => expr)].join("\n").match(/\bconsul_\w+/gu) ?? [];
    expect(new Set(named).size).toBeGreaterThan(25);
    // Only these may be missing from the real agents.
    const rare =
      /^consul_(?:raft_storage_|leader_replication_|audit_lost|dns_dropped|xds_server_stale|peering_|agent_tls_cert_renewal)/u;
    const provoked = [scrapeSecondary(), await scrapeComponents()].flatMap(namesIn);
    const given = new Set(provoked.filter((name) => rare.test(name)));

    const cli = (...words: readonly string[]): unknown => execFileSync(program, words, { cwd: folder });
    cli("tls", "ca", "create");
    cli("tls", "cert", "create", "-server");
    const tls = `tls { defaults {
      ca_file = "${folder}/consul-agent-ca.pem"
      cert_file = "${folder}/dc1-server-consul-0.pem"
      key_file = "${folder}/dc1-server-consul-0-key.pem"
    } }
    ports { https = ${await freePortRun(1)} }`;
    const limits = `limits {
      dns_max_rate_per_client  = 1
      rpc_max_conns_per_client = 4
      request_limits { mode = "permissive" read_rate = 1 write_rate = 1 }
    }`;
    await using server = await startAgent([program], { extra: [`-hcl=${telemetry} ${tls} ${limits}`] });
    const headers = { Accept: "application/openmetrics-text" };
    const atStart = await (await fetch(`${server.httpUrl}/v1/agent/metrics`, { headers })).text();
    expect(atStart).toContain("\nconsul_dns_limited 0\n");
    await put(server, "/v1/operator/backup", '{"MaxAge": "2h"}');
    await put(server, "/v1/kv/jobs/?sequence");
    const mirror = { From: [server.httpUrl], Prefix: "origin/", TargetPrefix: "copy/" };
    await put(server, "/v1/mirror/copy", JSON.stringify(mirror));
    const self = (await (await fetch(`${server.httpUrl}/v1/agent/self`)).json()) as {
      readonly DebugConfig: { readonly ServerPort: number; readonly SerfPortLAN: number };
    };
    const { ServerPort: rpcPort, SerfPortLAN: serfPort } = self.DebugConfig;

    const port = await freePortRun(2);
    const client = { httpUrl: `http://127.0.0.1:${port}` };
    const ports = `ports { http = ${port} dns = -1 grpc = -1 grpc_tls = -1 serf_lan = ${port + 1} }`;
    const calls = "limits { rpc_rate = 0.001 rpc_max_burst = 50 }";
    {
      await using _ = new Daemon(program, (dataDir) => [
        "agent",
        "-node=lost",
        "-bind=127.0.0.1",
        `-data-dir=${dataDir}`,
        `-hcl=${telemetry} ${ports} ${calls}`,
      ]);
      await eventually(
        () => metricsOf(client.httpUrl),
        (names) => names.length > 0,
      );
      // First the client has no server. After the join, its requests exceed the rate limits of both agents.
      await put(client, "/v1/kv/a");
      await put(client, `/v1/agent/join/127.0.0.1:${serfPort}`);
      const seen = await eventually(
        async () => {
          await put(client, "/v1/kv/a");
          return metricsOf(client.httpUrl);
        },
        (names) => names.includes("consul_client_rpc_exceeded"),
      );
      for (const name of seen) given.add(name);
    }
    // The client is dead now. Limits are exceeded last, since they would also block the join.
    await exceedLimits(server, rpcPort);
    const missing = await eventually(
      async () => {
        for (const name of await metricsOf(server.httpUrl)) given.add(name);
        return named.filter((name) => !given.has(name));
      },
      (names) => names.length === 0,
    );
    expect(missing).toEqual([]);
  },
  slowMs,
);
