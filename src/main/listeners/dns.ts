/** Builds the DNS server and listens on the configured addresses. */
import type { Access } from "../../acl/access.ts";
import type { AgentTokens } from "../../agent/access/tokens.ts";
import type { AgentCache } from "../../agent/cache/cache.ts";
import { CachedRpc } from "../../agent/cache/cached-rpc.ts";
import type { Config } from "../../config/config.ts";
import { CallerDns } from "../../dns/caller-dns.ts";
import { DnsServer } from "../../dns/dns-server.ts";
import type { ExplainDns } from "../../http/dns/explain-routes.ts";
import { Recursors } from "../../dns/recursor.ts";
import { DnsResolver } from "../../dns/resolver.ts";
import type { DnsClient, ResolverDeps } from "../../dns/resolver-deps.ts";
import type { DnsSettings } from "../../dns/settings.ts";
import type { Clock } from "../../lib/clock.ts";
import { KeyedBuckets } from "../../lib/async/keyed-buckets.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { noMetrics, type Metrics } from "../../lib/metrics.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import { hostPort, type Net } from "../../lib/net.ts";
import { fullName } from "../../wire/dns/name.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { withOwnTurn } from "../../lib/scheduling/scheduler.ts";

export interface DnsDeps {
  readonly config: Config;
  readonly rpc: Rpc;
  /** Serves lookups if `dns_config.use_cache` is set. */
  readonly cache: AgentCache;
  readonly retention: Retention;
  readonly net: Net;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly tokens: AgentTokens;
  /** Absent if ACLs are disabled. */
  readonly access: Access | undefined;
  random(limit: number): number;
}

type Lookups = Pick<ResolverDeps, "rpc" | "token" | "retention" | "log" | "metrics">;

export interface DnsService {
  /** Listens on the configured addresses. Rejects with `NetworkError`; the caller must then still `close`. */
  listen(): Promise<void>;
  readonly explain: ExplainDns;
  /** Answers a query received over another transport. Returns `undefined` if it is not a query. Never rejects. */
  ask(question: Uint8Array, client: DnsClient, token: string): Promise<Uint8Array | undefined>;
  /** Applies reloadable settings. */
  reload(config: Config): void;
  close(): Promise<void>;
}

export function createDns(deps: DnsDeps): DnsService {
  const log = deps.log.named("dns");
  const common = { net: deps.net, clock: deps.clock, log };
  let settings = dnsSettings(deps.config, deps.config.dns);
  const rpc = new CachedRpc(deps, () => settings);
  const recursors = new Recursors({ ...common, random: (limit) => deps.random(limit) });
  const sources = new KeyedBuckets(deps.config.limits.dnsRatePerClient);

  const serverFor = (lookups: Lookups): DnsServer => {
    const resolver = new DnsResolver({
      settings: () => settings,
      recursors,
      clock: withOwnTurn(deps.clock, "dns"),
      timerLabels: [{ name: "node", value: deps.config.nodeName }],
      hasLocalCatalog: deps.config.server,
      random: (limit) => deps.random(limit),
      ...lookups,
    });
    return new DnsServer({
      ...common,
      ...lookups,
      sources,
      resolver,
      compression: () => settings.compression,
    });
  };

  const listening = {
    rpc,
    log,
    metrics: deps.metrics,
    retention: deps.retention,
    token: () => deps.tokens.dns,
  };
  const server = serverFor(listening);
  const callers = new CallerDns(server, (token) =>
    serverFor({ ...listening, token: () => token, retention: undefined }),
  );
  const addresses: string[] = [];

  return {
    listen: async () => {
      for (const configured of deps.config.addresses.dns) {
        const address = hostPort(await server.listen(configured));
        addresses.push(address);
        deps.log.info("Started DNS server", { address, network: "tcp and udp" });
      }
    },
    explain: async (request) => {
      const { explainName } = await import("../../dns/explain/explain.ts");
      const unobserved = { log: silentLog, metrics: noMetrics, retention: undefined };
      const resolverFor = (through: Rpc, token: string): DnsServer =>
        serverFor({ ...unobserved, rpc: through, token: () => token });
      return explainName({ ...deps, settings, addresses, cachedRpc: rpc, resolverFor }, request);
    },
    reload: (config) => {
      sources.configure(config.limits.dnsRatePerClient);
      settings = dnsSettings(deps.config, config.dns);
    },
    ask: (question, client, token) => callers.ask(question, client, deps.config.acl.enabled ? token : ""),
    close: () => server.close(),
  };
}

/** Domains are not reloaded, because resolvers keep forwarding the original ones. */
function dnsSettings(started: Config, current: Config["dns"]): DnsSettings {
  const { dns, datacenter, nodeName, translateWanAddrs } = started;
  return {
    ...current,
    allowStale: current.allowStale || current.useCache,
    domain: zoneName(dns.domain),
    altDomain: dns.altDomain === undefined ? undefined : zoneName(dns.altDomain),
    datacenter,
    nodeName,
    translateWanAddrs,
  };
}

/** Returns the DNS domains without a trailing dot. */
export function dnsDomains({ domain, altDomain }: Config["dns"]): readonly string[] {
  return [domain, altDomain ?? ""].map((one) => one.replace(/\.$/u, "")).filter((one) => one !== "");
}

function zoneName(domain: string): string {
  return fullName(domain.toLowerCase());
}
