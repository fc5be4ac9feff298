/** Assembles a running agent from its core, local state and listeners, and manages its reload and shutdown. */
import { VersionGate } from "../wire/gossip/version-gate.ts";
import { createAgent, type Agent } from "../agent/agent.ts";
import { AgentAccess } from "../agent/access/agent-access.ts";
import type { AgentTokens } from "../agent/access/tokens.ts";
import { noFiles } from "../agent/files.ts";
import type { Config } from "../config/config.ts";
import { exposureInEffect } from "../config/exposure.ts";
import type { AgentWatches } from "../agent/watches/agent-watches.ts";
import { createDnsRoutes } from "../http/dns/explain-routes.ts";
import { allRoutes } from "../http/all-routes.ts";
import { createApp, type App, type AppOptions } from "../http/app.ts";
import { agentGuard, allResourcesGuard } from "../http/agent/agent-acl.ts";
import { createExternalCheckRoutes } from "../http/catalog/external-check-routes.ts";
import { heldApp } from "../http/guards/held-app.ts";
import { createProfileRoutes } from "../http/agent/profile-routes.ts";
import { createQuorumRoutes } from "../http/operator/quorum-routes.ts";
import { createSecurityRoutes } from "../http/acl/security-routes.ts";
import { millisecondNs } from "../lib/duration.ts";
import { retainedBytesDefault, Retention } from "../lib/retention/retention.ts";
import { Gzip } from "../runtime/http/gzip.ts";
import { RepeatPermits } from "../lib/retention/repeat-permits.ts";
import type { Log } from "../lib/log.ts";
import type { Rng } from "../lib/rng.ts";
import type { JsonObject } from "../wire/schema/codec.ts";
import { programRunner } from "../runtime/run-program.ts";
import type { TlsReader } from "../runtime/tls/material.ts";
import { hostExposure } from "../runtime/host/exposure.ts";
import type { BuildInfo } from "../runtime/build-info.ts";
import { AgentTls } from "../runtime/tls/agent-tls.ts";
import { renderJsonLine, renderText, type LogHub } from "../runtime/logging/text-log.ts";
import { createAgentHost, type AgentHostDeps } from "./agent-host.ts";
import { agentReload, agentSettings, type ReloadInput } from "./agent-settings.ts";
import type { AgentCore } from "./agent-core.ts";
import type { Enrolment } from "./client/auto-config.ts";
import { issuedTls } from "./client/issued-tls.ts";
import { createAgentWatches } from "./agent-watches.ts";
import { CertificateExpiry } from "./certificates/expiry.ts";
import { OwnCertificates } from "./certificates/own-certificates.ts";
import { ServerCertificate } from "./certificates/server-certificate.ts";
import { CheckCertificates } from "./certificates/check-certificates.ts";
import { ExternalChecks } from "./external-checks.ts";
import { cacheRate } from "./cache-rate.ts";
import { openClientListeners, type ClientListeners } from "./listeners/listeners.ts";
import { createDns, dnsDomains, type DnsService } from "./listeners/dns.ts";
import { joinPools } from "./gossip/join-pools.ts";
import { startsUnsynced, syncAnnouncers } from "./gossip/unsynced.ts";
import { watchServers } from "./gossip/watch-servers.ts";
import { NameWatch } from "./clones/name-watch.ts";
import { openUpdateSequencer } from "./update-sequencer.ts";
import { ProcessProfiles } from "./process-profiles.ts";
import type { ProcessHost } from "./process-host.ts";
import { sendCoordinates } from "./gossip/send-coordinates.ts";
import { openTelemetry, type Telemetry } from "./telemetry.ts";
import { openMetricsProxy, openUi } from "./listeners/ui.ts";
import { features } from "../wire/gossip/features.ts";
import { ConfiguredTimeouts, sharedQueryTimes } from "./rpc-settings.ts";
import { checkAcls, withOwnFindings } from "./joining/own-findings.ts";

export interface AgentProcessDeps {
  readonly host: ProcessHost;
  readonly config: Config;
  readonly tokens: AgentTokens;
  readonly nodeId: string;
  readonly build: BuildInfo;
  debugConfig(): JsonObject;
  readonly logs: LogHub;
  /** Lists the files that may contain secrets. */
  secretFiles(config: Config): Promise<readonly string[]>;
  /** Lists the keys whose values in `latest` take effect only at a restart. */
  pendingKeys(latest: Config): readonly string[];
  /** The `auto_config` response, already merged into `config`. */
  readonly configured?: Enrolment;
  /** Handles a leave requested over HTTP. Resolves once the agent has left the cluster, and then stops it. */
  leave(): Promise<void>;
  reload(): Promise<void>;
  /** Called when the agent has joined the LAN pool, or has no join addresses. */
  joined(): void;
  failed(error: unknown): void;
  /** Settles when the agent must stop, which also ends a wait during startup. */
  readonly ended?: Promise<unknown>;
}

export interface AgentProcess extends Pick<AgentCore, "quorum" | "pools" | "store"> {
  readonly agent: Agent;
  readonly consensus: AgentCore["consensus"];
  /** Resolves when requests are no longer held for a sole voter's election. Never rejects. */
  readonly serving: Promise<void>;
  /**
   * Applies reloadable settings, and calls `applied` in the same tick. Rejects, changing nothing, if definitions,
   * watches or certificates are invalid.
   */
  reload(loaded: ReloadInput, applied: () => void): Promise<void>;
  /** Leaves the cluster gracefully. Call `stop` afterwards. Never rejects. */
  leave(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts everything. Rejects, with nothing left running, when a part cannot start. */
export async function startAgentProcess(deps: AgentProcessDeps): Promise<AgentProcess> {
  const { config, logs, host } = deps;
  const log = logs.logger("agent");
  const telemetry = await openTelemetry({ net: host.net, clock: host.clock, log }, config);
  let renewal: ServerCertificate | undefined;
  try {
    const tls = new AgentTls(config, log.named("tlsutil"));
    const file = host.openPrivateFile("server-certificate.pem");
    renewal = new ServerCertificate({ config, tls, file, clock: host.clock, log });
    await renewal.start();
    return await startCore(deps, { log, telemetry, tls, renewal });
  } catch (error) {
    renewal?.[Symbol.dispose]();
    telemetry[Symbol.dispose]();
    throw error;
  }
}

async function startCore(
  deps: AgentProcessDeps,
  { log, telemetry, tls, renewal }: Pick<Assembly, "log" | "telemetry" | "tls" | "renewal">,
): Promise<AgentProcess> {
  const { config, logs, host } = deps;
  const { registry } = telemetry;
  const { rng } = host;
  const { configured, tokens } = deps;
  if (configured !== undefined) tls.use(issuedTls(configured.response));

  const files = host.openFiles(log);
  // Before the core opens the Raft journal, whose padding may hold registrations of data format 6.
  await files?.replayJournal();

  const retention = new Retention(Math.min(retainedBytesDefault, host.memoryLimitBytes / 8));
  const isUnsynced = await startsUnsynced(config, files);
  const shared = { log, rng, tls, renewal, retention, ownCertificates: new OwnCertificates(config, tls) };
  const core = await openCore(deps, { ...shared, registry, isUnsynced });

  try {
    const { access } = core;
    const current = { config };
    const permits = config.server ? new RepeatPermits(host.clock) : undefined;
    tokens.onUpdate(() => permits?.revokeAll());
    const certificates = new CheckCertificates(config, tls);
    const servers = new VersionGate(core.pools.lan, config.datacenter);

    const agent = createAgent({
      settings: agentSettings(config, deps.nodeId, deps.build),
      rpc: core.rpc,
      outages: core.outages,
      updates: await openUpdateSequencer(host, { rpc: core.rpc, servers, log }),
      tokens,
      ...(access === undefined ? {} : { access: new AgentAccess(access, tokens) }),
      clock: host.clock,
      random: (limit) => rng.below(limit),
      uuid: host.uuid,
      log,
      metrics: registry,
      registry,
      retention,
      userEvents: core.pools.lan,
      ...syncAnnouncers(core.pools.lan, log),
      ignoresUnsynced: () => !servers.has(features.unsyncedTag),
      leafTools: async () => (await import("../runtime/certificates/leaf-tools.ts")).leafTools,
      files: files ?? noFiles,
      io: host.checkIo({ dockerHost: process.env["DOCKER_HOST"] ?? "", tls: () => certificates.material }),
      ...(config.remoteExec ? { runProgram: programRunner(deps.ended) } : {}),
      host: createAgentHost(hostDeps(deps, core, current)),
      logs: {
        subscribe: ({ level, json }, fn) => {
          // A monitor may ask for the request log, which a repeated response would bypass.
          permits?.revokeAll();
          return logs.subscribe(levelOf(level), (record) =>
            fn(`${json ? renderJsonLine(record) : renderText(record)}\n`),
          );
        },
      },
    });

    return await assemble({ ...shared, deps, core, agent, certificates, telemetry, permits, current });
  } catch (error) {
    await core.close();
    throw error;
  }
}

/** Starts the server or client core. */
function openCore(
  { host, config, tokens, configured, nodeId, build, failed, ended }: AgentProcessDeps,
  base: Pick<Assembly, "log" | "rng" | "tls" | "retention" | "ownCertificates"> & {
    readonly registry: Telemetry["registry"];
    readonly isUnsynced: boolean;
  },
): Promise<AgentCore> {
  const coreDeps = {
    ...base,
    config,
    tokens,
    nodeId,
    version: build.compatibleVersion,
    net: host.net,
    clock: host.clock,
    rng: base.rng.fork("core"),
    metrics: base.registry,
    failed: (error: unknown) => failed(error),
    ended,
  };

  // A new leader's first writes would delay the listeners. Requests wait for the election.
  if (config.server) return host.startServerCore({ ...coreDeps, defersElection: !config.devMode });
  const clusterIdFile = host.openPrivateFile("cluster-id");
  return host.startClientCore({
    ...coreDeps,
    clusterIdFile,
    ...(configured === undefined ? {} : { configured }),
  });
}

function hostDeps(deps: AgentProcessDeps, core: AgentCore, current: Assembly["current"]): AgentHostDeps {
  const { consensus } = core;
  return {
    config: deps.config,
    nodeId: deps.nodeId,
    version: deps.build.compatibleVersion,
    pools: core.pools,
    ...(consensus === undefined ? {} : { consensus: () => consensus.status() }),
    knownServers: () => core.knownServers(),
    onJoined: core.onJoined,
    currentConfig: () => current.config,
    debugConfig: () => deps.debugConfig(),
    quorum: core.quorum,
    leave: () => deps.leave(),
    reload: () => deps.reload(),
  };
}

type Level = "trace" | "debug" | "info" | "warn" | "error";
const levels: readonly Level[] = ["trace", "debug", "info", "warn", "error"];

/** Parses a Consul log level name. Unknown names mean info. */
export function levelOf(name: string): Level {
  const lower = name.toLowerCase();
  return lower === "err" ? "error" : (levels.find((level) => level === lower) ?? "info");
}

interface Assembly extends Pick<Reloadable, "current" | "renewal"> {
  readonly deps: AgentProcessDeps;
  readonly log: Log;
  readonly core: AgentCore;
  readonly agent: Agent;
  readonly certificates: CheckCertificates;
  readonly telemetry: Telemetry;
  readonly rng: Rng;
  readonly tls: AgentTls;
  readonly ownCertificates: OwnCertificates;
  /** Permits on repeated HTTP responses. Servers only. */
  readonly permits: RepeatPermits | undefined;
  readonly retention: Retention;
}

async function assemble(assembly: Assembly): Promise<AgentProcess> {
  const { deps, log, core, agent, telemetry, rng, renewal } = assembly;
  const { config, host } = deps;
  const profiles = new ProcessProfiles(config, host.clock);
  const dns = dnsOf(assembly);
  const app = openApp(assembly, profiles, dns);
  const ending = new AbortController();
  const election = core.firstElection;
  const serving = election?.over ?? Promise.resolve();

  const watches = createAgentWatches({ app: heldApp(app, election?.over), config, log, agent, host });
  const watching = watchServers(core, () => {
    agent.serverUp();
    watches.serverUp();
  });
  const nameWatch = new NameWatch({ lan: core.pools.lan, agent, clock: host.clock, log });
  const reporting = startReporting(assembly);
  const external = new ExternalChecks({ host, core, agent, log, rng, metrics: telemetry.registry });
  const sweeping = assembly.retention.sweepWith(host.clock);

  let clientListeners: ClientListeners | undefined;
  const closeListeners = async (): Promise<void> => {
    ending.abort();
    for (const part of [watches, watching, nameWatch, reporting, external, sweeping, renewal]) {
      part[Symbol.dispose]();
    }
    using _ = agent.registrar.pauseProbes();
    await clientListeners?.close();
    await agent.stop();
  };

  try {
    using _ = agent.registrar.pauseProbes();
    // Restore persisted registrations before the listeners open.
    await agent.start();
    if (config.join.retryLan.length > 0) core.expectServers?.();
    clientListeners = await openClientListeners({
      ...assembly,
      host,
      app,
      dns,
      config,
      metrics: telemetry.registry,
    });
    election?.start();
    watches.replace(config.watches);
    external.prepareReload(config)();
  } catch (error) {
    await closeListeners();
    throw error;
  }

  const joined = (): void => void serving.then(() => ending.signal.aborted || deps.joined());
  const random = (limit: number): number => rng.below(limit);
  joinPools({ config, core, log, host, joined, random, signal: ending.signal }).catch((error: unknown) =>
    deps.failed(error),
  );

  const parts = { reporting, listeners: clientListeners, watches, profiles, external };
  const running: Reloadable = { ...assembly, ...parts };
  return {
    agent,
    quorum: core.quorum,
    pools: core.pools,
    store: core.store,
    consensus: core.consensus,
    serving,
    reload: (next, applied) => applyReload(next, running, applied),
    leave: () => leaveCluster(assembly),
    stop: async () => {
      await closeListeners();
      await core.close();
      telemetry[Symbol.dispose]();
    },
  };
}

function leaveCluster({ agent, core }: Assembly): Promise<void> {
  agent.leaving();
  return core.leave();
}

/** Components affected by a reload. */
interface Reloadable {
  readonly renewal: ServerCertificate;
  readonly tls: AgentTls;
  /** The latest configuration, for components that read it per request. */
  readonly current: { config: Config };
  readonly reporting: Reporting;
  readonly certificates: CheckCertificates;
  readonly listeners: ClientListeners;
  readonly watches: AgentWatches;
  readonly external: ExternalChecks;
  readonly agent: Agent;
  readonly telemetry: Telemetry;
  readonly profiles: ProcessProfiles;
  readonly core: AgentCore;
  readonly permits: RepeatPermits | undefined;
}

/** Reads and validates the whole configuration before it applies any of it. */
async function applyReload(loaded: ReloadInput, running: Reloadable, applied: () => void): Promise<void> {
  const { agent } = running;
  const { config: next, readTls } = loaded;
  const prepared = [
    running.tls.prepareReload(next, readTls),
    running.certificates.prepareReload(next, readTls),
    running.listeners.http.prepareReload(next, readTls),
    running.listeners.grpc.prepareReload(next, readTls),
    running.reporting.prepareReload(next, readTls),
    running.watches.prepareReload(next.watches),
    running.external.prepareReload(next, readTls),
  ];

  // The callback runs only if the definitions are valid. It runs in the agent's reload queue, so the later of two
  // overlapping reloads wins for all components.
  await agent.reload(agentReload(loaded), () => {
    running.permits?.revokeAll();
    applied();
    for (const apply of prepared) apply();
    running.telemetry.reload(next);
    running.profiles.reload(next);
    running.core.reload(next);
    running.listeners.dns.reload(next);
    agent.cache.reload(cacheRate(next));
    running.current.config = next;
  });

  await running.renewal.check();
}

function dnsOf({
  deps: { config, host },
  core,
  agent,
  telemetry,
  retention,
  log,
  rng,
}: Assembly): DnsService {
  const { cache, tokens, access } = agent;
  const runtime = { net: host.net, clock: host.clock, log, metrics: telemetry.registry, retention };
  const random = (limit: number): number => rng.below(limit);
  return createDns({ ...runtime, config, rpc: core.rpc, cache, tokens, access, random });
}

/** Builds the HTTP handler, without listeners. */
function openApp(assembly: Assembly, profiles: ProcessProfiles, dns: DnsService): App {
  const { deps, core, agent, current } = assembly;
  const { config, host } = deps;
  const log = assembly.log.named("http");
  const ui = openUi(() => current.config, deps.build, { log, retention: assembly.retention });

  return createApp({
    routes: [
      ...allRoutes(agent),
      ...createProfileRoutes(profiles, agentGuard(agent)),
      ...openMetricsProxy(() => current.config, log, allResourcesGuard(agent)),
      ...createExternalCheckRoutes(agent, () => current.config.externalChecks.kvPath),
      ...createDnsRoutes(agent, dns.explain),
      ...createQuorumRoutes(agent, withOwnFindings(agent, core)),
      ...createSecurityRoutes(agentGuard(agent), async () => [
        ...exposureInEffect(
          { started: config, latest: current.config, pendingKeys: deps.pendingKeys(current.config) },
          await hostExposure(config.dataDir, await deps.secretFiles(current.config)),
        ),
        ...(await checkAcls(agent, core, config.primaryDatacenter)),
      ]),
    ],
    context: {
      ...httpContext(assembly),
      foreignServer: () => new VersionGate(core.pools.lan, config.datacenter).findOlder(features.keyTtl),
      serversSupport: (feature) => new VersionGate(core.pools.lan, config.datacenter).has(feature),
      gatherLoad: core.gatherLoad,
      agentToken: () => agent.tokens.user,
      requestDeregister: (gone, target) => agent.requestDeregister(gone, target),
      ...(config.http.useCache ? { cache: agent.cache } : {}),
    },
    blockedEndpoints: config.http.blockEndpoints,
    bodyBytesMax: config.http.bodyBytesMax,
    responseHeaders: config.http.responseHeaders,
    unprintableCharFilter: config.http.unprintableCharFilter,
    clock: host.clock,
    allowWriteFrom: config.http.allowWriteFrom,
    apiHeaders: {
      "X-Consul-Default-Acl-Policy": config.acl.defaultPolicy,
      ...(config.translateWanAddrs ? { "X-Consul-Translate-Addresses": "true" } : {}),
    },
    permits: assembly.permits,
    retention: assembly.retention,
    gzip: new Gzip(assembly.retention),
    queryTimes: () => new ConfiguredTimeouts(current.config),
    sharedQueryTimes: () => sharedQueryTimes(current.config),
    alwaysPretty: config.devMode,
    ...(ui === undefined ? {} : { ui }),
  });
}

interface Reporting extends Disposable {
  prepareReload(config: Config, readTls?: TlsReader): () => void;
}

/** Starts periodic reporting: coordinates to the servers, process metrics and certificate expiry. */
function startReporting({ deps, log, core, agent, telemetry, ownCertificates, rng }: Assembly): Reporting {
  const { config, build, host } = deps;
  const random = (limit: number): number => rng.below(limit);
  const sending = sendCoordinates({
    config,
    core,
    clock: host.clock,
    log,
    token: () => agent.tokens.agent,
    random,
  });

  const reporting = host.reportProcess({
    config,
    clock: host.clock,
    metrics: telemetry.registry,
    version: build.compatibleVersion,
  });

  const metrics = telemetry.registry;
  const expiry = new CertificateExpiry(
    { ownCertificates, leaves: agent.leaves, clock: host.clock, metrics, log },
    config,
  );

  return {
    prepareReload: (next, readTls) => expiry.prepareReload(next, readTls),
    [Symbol.dispose]: () => {
      sending[Symbol.dispose]();
      reporting[Symbol.dispose]();
      expiry[Symbol.dispose]();
    },
  };
}

function httpContext({ deps, log, core, telemetry }: Assembly): AppOptions["context"] {
  const { config } = deps;
  return {
    rpc: core.rpc,
    datacenter: config.datacenter,
    nodeName: config.nodeName,
    log: log.named("http"),
    metrics: telemetry.registry,
    kvValueBytesMax: config.limits.kvMaxValueSize,
    rejectsKeyTraversal: config.http.rejectsKeyTraversal,
    rejectsPaddedKeys: config.http.rejectsPaddedKeys,
    txnOpsMax: config.limits.txnMaxOps,
    txnBytesMax: config.limits.txnMaxReqLen,
    translateWanAddrs: config.translateWanAddrs,
    coordinatesOff: !config.coordinates,
    dnsDomains: dnsDomains(config.dns),
    discoveryMaxStaleNs: (config.queryTimes.discoveryMaxStaleMs ?? 0) * millisecondNs,
    snapshots: core.snapshots,
  };
}
