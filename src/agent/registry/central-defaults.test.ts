import { beforeEach, expect, test } from "bun:test";
import { splitQualified } from "../../domain/qualified-name.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { ConnectProxyConfig, Upstream } from "../../wire/definitions/proxy.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { resolveServiceConfig } from "../../wire/rpc/config-entry-methods.ts";
import { NoServersError } from "../../wire/rpc/error-text.ts";
import { AgentCache } from "../cache/cache.ts";
import { CentralDefaults } from "./central-defaults.ts";
import { LocalState } from "./local-state.ts";
import { FakeServers } from "../mesh/testing/kit.ts";

const proxy = NodeService.make({
  Kind: "connect-proxy",
  ID: "web-proxy",
  Proxy: ConnectProxyConfig.make({ DestinationServiceName: "web", Config: { own: 1 } }),
});
const origin = { token: "", fromConfig: false };

const clock = new ManualClock();
let servers = new FakeServers();
let state = newState();
let defaults = newDefaults();

function newState(): LocalState {
  const changed = (): void => undefined;
  return new LocalState({ clock, random: () => 0, updateIntervalMs: 0, discardOutput: false, changed });
}

function newDefaults(): CentralDefaults {
  const rate = { burst: 2, rate: undefined };
  const cache = new AgentCache({ rpc: servers, clock, random: () => 0, metrics: noMetrics, rate });
  return new CentralDefaults({
    state,
    cache,
    clock,
    log: silentLog,
    datacenter: "dc1",
    isOn: true,
    tokens: { registration: "", user: "" },
    submit: (change) => change(),
  });
}

beforeEach(() => {
  servers = new FakeServers();
  state = newState();
  defaults = newDefaults();
});

const speak = (protocol: string): void =>
  servers.handle(resolveServiceConfig, () => ({ ProxyConfig: { protocol } }));
async function register(service: NodeService): Promise<void> {
  using prefetch = defaults.prefetch(service, "");
  await prefetch?.ready;
  defaults.put(service, origin);
}
const configOf = (id: string): unknown => state.service(id)?.Proxy.Config;

test("a registered proxy has its defaults and tracks their changes", async () => {
  speak("http");
  await register(proxy);
  expect(configOf("web-proxy")).toEqual({ own: 1, protocol: "http" });
  speak("grpc");
  await settled();
  expect(configOf("web-proxy")).toEqual({ own: 1, protocol: "grpc" });
  defaults.forget("web-proxy");
  state.removeService("web-proxy");
  await settled();
  expect(servers.open).toBe(0);
});

test("without servers, a proxy is registered as is and gets its defaults later", async () => {
  servers.failure = new NoServersError();
  await register(proxy);
  expect(configOf("web-proxy")).toEqual({ own: 1 });
  servers.failure = undefined;
  speak("http");
  await clock.pass(5_000);
  expect(configOf("web-proxy")).toEqual({ own: 1, protocol: "http" });
});

test("a re-registered proxy never appears without its defaults", async () => {
  speak("http");
  await register(proxy);
  defaults.put({ ...proxy, Port: 2 }, origin);
  expect(configOf("web-proxy")).toEqual({ own: 1, protocol: "http" });
});

test("a proxy without a prefetch gets its defaults later, and other services have no defaults", async () => {
  speak("http");
  defaults.put(proxy, origin);
  expect(configOf("web-proxy")).toEqual({ own: 1 });
  await register({ ...proxy, ID: "web", Kind: "" });
  await settled();
  expect([configOf("web"), configOf("web-proxy")]).toEqual([{ own: 1 }, { own: 1, protocol: "http" }]);
});

test("a proxy keeps what it has while its upstreams would repeat too much of the defaults", async () => {
  const Upstreams = Array.from({ length: 20 }, (_, at) =>
    Upstream.make({ DestinationName: "db", Datacenter: `d${at}` }),
  );
  const large = { ...proxy, Proxy: { ...proxy.Proxy, Upstreams } };
  const speakAtLength = (): void =>
    servers.handle(resolveServiceConfig, () => ({
      ProxyConfig: { protocol: "grpc" },
      UpstreamConfigs: [
        { Upstream: { ServiceName: splitQualified("db"), Peer: "" }, Config: { a: "a".repeat(1024 * 1024) } },
      ],
    }));

  speakAtLength();
  await register(large);
  expect(configOf("web-proxy")).toEqual({ own: 1 });
  for (const change of [() => speak("http"), speakAtLength]) {
    change();
    await settled();
    expect(configOf("web-proxy")).toEqual({ own: 1, protocol: "http" });
  }
});
