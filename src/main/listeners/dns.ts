/** Builds the DNS server and listens on the configured addresses. */
import type { AgentCache } from "../../agent/cache/cache.ts";
import { CachedRpc } from "../../agent/cache/cached-rpc.ts";
import type { Config } from "../../config/config.ts";
import { CallerDns } from "../../dns/caller-dns.ts";
import { DnsServer } from "../../dns/dns-server.ts";
import { Recursors } from "../../dns/recursor.ts";
import { DnsResolver } from "../../dns/resolver.ts";
import type { DnsClient } from "../../dns/resolver-deps.ts";
import type { DnsSettings } from "../../dns/settings.ts";
import type { Clock } from "../../lib/clock.ts";
import { KeyedBuckets } from "../../lib/async/keyed-buckets.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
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
  /** Returns the token for lookups, since DNS queries carry none. */
  token(): string;
  random(limit: number): number;
}

export interface DnsService {
  /** Answers a query received over another transport. Returns `undefined` if it is not a query. Never rejects. */
  ask(question: Uint8Array, client: DnsClient, token: string): Promise<Uint8Array | undefined>;
  /** Applies reloadable settings. */
  reload(config: Config): void;
  close(): Promise<void>;
}

/** Listens on all addresses or none. Rejects with `NetworkError`. */
export async function openDns(deps: DnsDeps): Promise<DnsService> {
  const log = deps.log.named("dns");
  const common = { net: deps.net, clock: deps.clock, log };
  let settings = dnsSettings(deps.config, deps.config.dns);
  const rpc = new CachedRpc(deps, () => settings);
  const recursors = new Recursors({ ...common, random: (limit) => deps.random(limit) });
  const sources = new KeyedBuckets(deps.config.limits.dnsRatePerClient);

  const serverFor = (token: () => string, retention: Retention | undefined): DnsServer => {
    const resolver = new DnsResolver({
      settings: () => settings,
      rpc,
      recursors,
      clock: withOwnTurn(deps.clock, "dns"),
      log,
      metrics: deps.metrics,
      timerLabels: [{ name: "node", value: deps.config.nodeName }],
      retention,
      hasLocalCatalog: deps.config.server,
      token,
      random: (limit) => deps.random(limit),
    });
    return new DnsServer({
      ...common,
      sources,
      metrics: deps.metrics,
      resolver,
      compression: () => settings.compression,
    });
  };

  const server = serverFor(() => deps.token(), deps.retention);
  const callers = new CallerDns(server, (token) => serverFor(() => token, undefined));

  try {
    for (const address of deps.config.addresses.dns) {
      const bound = await server.listen(address);
      deps.log.info("Started DNS server", { address: hostPort(bound), network: "tcp and udp" });
    }
  } catch (error) {
    await server.close();
    throw error;
  }

  return {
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
