/** An agent's client listeners: HTTP, DNS and gRPC. */
import type { Agent } from "../../agent/agent.ts";
import { AgentProxyStates } from "../../agent/mesh/proxy-states.ts";
import type { Config } from "../../config/config.ts";
import type { App } from "../../http/app.ts";
import { auditedApp } from "../../http/audit/audited-app.ts";
import { heldApp } from "../../http/guards/held-app.ts";
import { releasingApp } from "../../http/releasing-app.ts";
import type { AuditLog } from "../../ports/audit.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { RepeatPermits } from "../../lib/retention/repeat-permits.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { ProxyStates } from "../../mesh/proxy-state.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import type { AgentCore } from "../agent-core.ts";
import { openAudit, type AuditDeps } from "../audit.ts";
import { dnsDomains, type DnsService } from "./dns.ts";
import type { ListenerCertificateDeps } from "../certificates/listener-certificate.ts";
import type { GrpcListeners } from "./grpc.ts";
import { openListeners, type HttpListeners } from "./http.ts";
import type { ProcessHost } from "../process-host.ts";

export interface ClientListenerDeps {
  readonly host: ProcessHost;
  readonly app: App;
  readonly dns: DnsService;
  readonly config: Config;
  readonly core: AgentCore;
  readonly agent: Agent;
  readonly tls: Pick<AgentTls, "given" | "awaitIssued">;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly permits: RepeatPermits | undefined;
  readonly retention: Retention;
}

export interface ClientListeners {
  readonly http: HttpListeners;
  readonly dns: DnsService;
  readonly grpc: GrpcListeners;
  close(): Promise<void>;
}

/** Opens all listeners or none. Rejects if an address cannot be bound or a certificate is invalid. */
export async function openClientListeners(deps: ClientListenerDeps): Promise<ClientListeners> {
  const { host, app, config, core, agent, dns, log } = deps;
  const opened: { close(): Promise<void> }[] = [];
  const close = async (): Promise<void> => {
    for (const one of opened.splice(0).reverse()) await one.close();
  };

  try {
    const { writerOf } = host;
    const audit = await openAudit(config, {
      log,
      metrics: deps.metrics,
      identify: tokenLookup(agent),
      writerOf,
    });
    if (audit !== undefined) {
      opened.push(audit);
      core.attachAudit?.(audit);
    }

    opened.push(dns);
    await dns.listen();

    const grpc = await openGrpc(deps, { dns, audit });
    opened.push(grpc);

    // Open HTTP last, because clients treat an HTTP response as a sign that the agent is up.
    const releasing = releasingApp(app, host.clock);
    const audited = audit === undefined ? releasing.app : auditedApp(releasing.app, audit);
    const handler = heldApp(audited, core.firstElection?.over);
    const http = await openListeners(handler, {
      ...certificateDeps(deps),
      host,
      log,
      metrics: deps.metrics,
      permits: deps.permits,
      retention: deps.retention,
    });
    opened.push(http, { close: () => releasing.release() });
    return { http, dns, grpc, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Returns a lookup of the token for a request's secret. An empty secret means the default token. */
function tokenLookup({ access, tokens }: Agent): AuditDeps["identify"] {
  if (access === undefined) return () => undefined;
  return (secret) => {
    const token = secret === "" ? tokens.user : secret;
    try {
      return access.authorizerNow(token) ?? access.authorizer(token);
    } catch {
      // The request handler reports the token's error.
      return undefined;
    }
  };
}

/** Imports the gRPC code lazily, since few client agents enable it. */
async function openGrpc(
  deps: ClientListenerDeps,
  { dns, audit }: { readonly dns: DnsService; readonly audit: AuditLog | undefined },
): Promise<GrpcListeners> {
  const { config, core, log, metrics } = deps;
  const { grpc, grpcTls } = config.addresses;
  if (grpc.length + grpcTls.length === 0) {
    return { prepareReload: () => () => undefined, close: async () => undefined };
  }

  const { openGrpcListeners } = await import("./grpc.ts");
  return openGrpcListeners({
    ...certificateDeps(deps),
    ...core.admission,
    clock: deps.agent.clock,
    log,
    metrics,
    ...(audit === undefined ? {} : { audit }),
    servers: core.readyServers,
    ...(core.peerStreams === undefined ? {} : { peerStreams: core.peerStreams }),
    access: deps.agent.access,
    retention: deps.retention,
    proxyStates: proxyStatesOf(deps),
    answerDns: (question, client, token) => dns.ask(question, client, token),
  });
}

function proxyStatesOf({ config: { dns, acl }, core, agent, log }: ClientListenerDeps): ProxyStates {
  const { settings, clock, cache, leaves, state, access, tokens } = agent;
  const { nodeName, datacenter, advertiseAddress, isIpv6Node } = settings;
  const userToken = (): string => tokens.user;
  return new AgentProxyStates({
    nodeName,
    datacenter,
    domains: dnsDomains(dns),
    clock,
    log: log.named("proxycfg"),
    cache,
    leaves,
    state,
    staleProxies: agent.staleProxies,
    advertiseAddress,
    isIpv6Node,
    unmergedProxy: (id) => agent.registrar.unmergedProxy(id),
    exposedChecks: (proxied) => agent.registrar.exposedChecks(proxied),
    access,
    // As in Consul, Envoy gets the default ACL policy even while ACLs are disabled.
    intentionPolicy: settings.intentionPolicy ?? acl.defaultPolicy,
    userToken,
    streamLimiter: core.proxyStreamLimiter,
  });
}

function certificateDeps({ config, core, agent, tls }: ClientListenerDeps): ListenerCertificateDeps {
  const { rpc, ownSecret: secret } = core;
  const deps = {
    config,
    rpc,
    leaves: agent.leaves,
    given: () => tls.given,
    awaitIssued: (timeoutMs: number) => tls.awaitIssued(timeoutMs),
  };
  return secret === undefined ? deps : { ...deps, secret };
}
