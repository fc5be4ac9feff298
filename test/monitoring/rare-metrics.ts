/** Provokes the failures that are too slow or too hard to cause in a real agent, and scrapes their metrics. */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SimCluster } from "../../sim/agents/cluster.ts";
import { http } from "../../sim/agents/http.ts";
import { managementSecret } from "../../sim/cluster/host-config.ts";
import { StaleProxies } from "../../src/agent/mesh/stale-proxies.ts";
import { MetricsRegistry } from "../../src/agent/metrics/registry.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { must } from "../../src/lib/assert.ts";
import { silentLog } from "../../src/lib/log.ts";
import { CertificateExpiry } from "../../src/main/certificates/expiry.ts";
import { watchStorage } from "../../src/main/server/storage-watch.ts";
import { openAuditLog } from "../../src/runtime/audit/audit-log.ts";
import { openTempDirectory } from "../../src/runtime/data/scratch-folder.ts";
import { tlsConfig } from "../../src/runtime/tls/testing/authority.ts";
import { World } from "../../src/server/peering/testing/world.ts";
import { InstantConsensus, stoppedClock, testServer } from "../../src/server/testing/kit.ts";
import { StateStore } from "../../src/state/store/store.ts";

/** Scrapes a simulated secondary that replicates tokens, has a damaged log, and gets too many DNS connections. */
export function scrapeSecondary(): string {
  const config = {
    primary_datacenter: "dc1",
    retry_join_wan: ["10.0.0.1"],
    acl: { enable_token_replication: true, tokens: { replication: managementSecret } },
    telemetry: { prometheus_retention_time: "1h", disable_hostname: true },
  };
  const plan = { serverCount: 2, agentCount: 0, datacenters: ["dc1", "dc2"], hasAcls: true };
  const cluster = new SimCluster({ plan, config }).start();
  const server = must(cluster.servers[1], "dc2 has a server");
  const net = cluster.network.netOf({ address: server.address, isOver: false, stalledUntilMs: 0 });
  const connect = (): Promise<unknown> =>
    net.connect({ host: server.address, port: 8600 }, { timeoutMs: 1_000 });
  cluster.run(() => Promise.allSettled(Array.from({ length: 1_001 }, connect)));
  server.disk.data.damageLog("flipped byte", cluster.rng);
  cluster.pass(60_000);
  const headers = { "x-consul-token": managementSecret };
  return cluster.run(() => http(server, "GET /v1/agent/metrics?format=prometheus", { headers })).text;
}

/** Scrapes a registry after running the components that the simulator lacks. */
export async function scrapeComponents(): Promise<string> {
  using folder = openTempDirectory("rare-metrics-");
  const metrics = new MetricsRegistry(stoppedClock);
  const deps = { clock: stoppedClock, log: silentLog, metrics };

  const consensus = new InstantConsensus(stateMachine(new StateStore()));
  await watchStorage(folder.path, { ...deps, nodeId: testServer.id }, consensus)[Symbol.asyncDispose]();

  new StaleProxies(deps).report("stream", {
    id: "web-proxy",
    service: "web",
    reason: "no leader",
  });

  reportAutomaticCertificate(metrics);
  await loseAuditEvent(join(folder.path, "audit"), metrics);

  const peers = await World.open(["10.0.0.1:8503"]);
  peers.lines.listeners.set("10.0.0.1:8503", peers.east.work);
  for (const { work } of [peers.east, peers.west]) work.start();
  await peers.pass(9_000);
  for (const { work } of [peers.east, peers.west]) work.stop();
  for (const [series, value] of peers.gauges) metrics.gauge(series.replace(/ .*/u, ""), value);
  return metrics.prometheus();
}

function reportAutomaticCertificate(metrics: MetricsRegistry): void {
  const beginsMs = stoppedClock.wallMs();
  const own = {
    label: "own",
    beginsMs,
    endsMs: beginsMs + 86_400_000,
    isAuthority: false,
    isAutomatic: true,
  };
  const ownCertificates = {
    verdicts: () => [{ stanza: "tls.internal_rpc", problems: [], lifetimes: [own] }] as const,
    report: () => [],
    certainFacts: () => new Set<string>(),
    prepareReload: () => () => undefined,
  };
  const leaves = { reportMetrics: () => undefined };
  const deps = { ownCertificates, leaves, clock: stoppedClock, metrics, log: silentLog };
  new CertificateExpiry(deps, tlsConfig({}))[Symbol.dispose]();
}

async function loseAuditEvent(folder: string, metrics: MetricsRegistry): Promise<void> {
  const rotation = { rotateBytes: undefined, rotateDurationMs: undefined, filesMax: undefined };
  const sink = { name: "main", path: join(folder, "audit.json"), mode: 0o600, isEnforced: false };
  const audit = openAuditLog([{ ...sink, ...rotation, endpoints: [], methods: [], statuses: [] }], {
    clock: stoppedClock,
    log: silentLog,
    metrics,
    identify: () => undefined,
  });
  renameSync(folder, `${folder}-moved`);
  writeFileSync(folder, "not a directory");
  const caller = { remoteAddress: "127.0.0.1:4000", userAgent: "", host: "", secret: "" };
  audit.begin({ type: "HTTPEvent", operation: "PUT", endpoint: "/v1/kv/a", ...caller });
  await audit.close();
}
