import { Retention } from "../../lib/retention/retention.ts";
import { afterEach, expect, test } from "bun:test";
import { until } from "../../runtime/testing/until.ts";
import type { JsonValue } from "../../wire/schema/codec.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { type Log, silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { serviceUpstream, sidecarState } from "../../mesh/envoy/testing/states.ts";
import type { ProxyQuery, ProxyState } from "../../mesh/proxy-state.ts";
import { UnknownProxyError } from "../../mesh/unknown-proxy.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { readEnvoySchema } from "../../runtime/envoy/schema.ts";
import { EnvoyCodec } from "../../wire/envoy/codec.ts";
import { decodeGrpcMessage } from "../../wire/grpc/framing.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import { createGrpcDispatcher } from "../dispatcher.ts";
import { discoveryService } from "./service.ts";

const codec = new EnvoyCodec(await readEnvoySchema());
const discovery = "envoy.service.discovery.v3";
const type = (name: string): string => `type.googleapis.com/envoy.config.${name}`;
const clusters = type("cluster.v3.Cluster");
const listeners = type("listener.v3.Listener");

interface Message {
  readonly typeUrl: string;
  readonly nonce: string;
  readonly resources?: readonly { readonly name: string; readonly resource: object }[];
}

/** Asynchronous FIFO queue. */
class Line<T> implements AsyncIterable<T> {
  readonly #values: T[] = [];
  #wake = (): void => undefined;
  #isOver = false;

  put(value: T): void {
    this.#values.push(value);
    this.#wake();
  }

  end(): void {
    this.#isOver = true;
    this.#wake();
  }

  async next(): Promise<T | undefined> {
    while (this.#values.length === 0 && !this.#isOver) await new Promise<void>((wake) => (this.#wake = wake));
    return this.#values.shift();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T> {
    for (let value = await this.next(); value !== undefined; value = await this.next()) yield value;
  }
}

/** Fixture: a proxy's stream, the agent's proxy state and the agent's log. */
class World {
  readonly states = new Line<ProxyState>();
  readonly heard = new Line<Message>();
  readonly log: string[] = [];
  readonly queries: ProxyQuery[] = [];
  readonly gauges: string[] = [];
  readonly counts: string[] = [];
  readonly retention = new Retention();
  readonly ended: Promise<string>;
  refusal: Error | undefined;
  readonly #requests = new Line<Uint8Array>();
  readonly #leaving = new AbortController();

  constructor(form: "Delta" | "Stream" = "Delta") {
    const { states, queries } = this;
    const refusal = (): Error | undefined => this.refusal;
    const say = (text: string): void => void this.log.push(text);
    const log: Log = { ...silentLog, error: say, warn: say, named: () => log };
    const service = discoveryService({
      states: {
        async *watch(query) {
          queries.push(query);
          for await (const state of states) {
            const error = refusal();
            if (error !== undefined) throw error;
            yield state;
          }
        },
      },
      encoder: () => Promise.resolve((name, json) => codec.encode(name, json)),
      retention: this.retention,
      systemRoots: () => "",
      consulVersion: "1.16.4",
      clock: new ManualClock(),
      log,
      metrics: {
        ...noMetrics,
        gauge: (name, value) => void this.gauges.push(`${name} ${value}`),
        count: (name, by, labels = []) =>
          void this.counts.push(`${name} ${by} ${labels.map(({ value }) => value).join()}`),
      },
    });
    const response = form === "Delta" ? "DeltaDiscoveryResponse" : "DiscoveryResponse";
    this.ended = new Promise((resolve) => {
      const call: GrpcCall = {
        path: `/${service.name}/${form}AggregatedResources`,
        from: "127.0.0.1:1",
        signal: this.#leaving.signal,
        metadata: (name) => (name === "x-consul-token" ? "secret" : ""),
        body: () => Promise.reject(new Error("the request is no single message")),
        messages: () => this.#requests,
        send: (bytes) => {
          this.heard.put(
            codec.decode(`${discovery}.${response}`, decodeGrpcMessage(bytes)) as unknown as Message,
          );
          return Promise.resolve();
        },
        end: (status, message) => resolve(`${status} ${message}`),
      };
      void createGrpcDispatcher([service], { log: silentLog, metrics: noMetrics })(call);
    });
  }

  request(
    request: object,
    form: "DeltaDiscoveryRequest" | "DiscoveryRequest" = "DeltaDiscoveryRequest",
  ): void {
    this.#requests.put(codec.encode(`${discovery}.${form}`, JSON.stringify(request)));
  }

  leave(): void {
    this.#requests.end();
    this.states.end();
  }
}

let world = new World();
afterEach(() => {
  world.leave();
  world = new World();
});

const node = {
  id: "web-proxy",
  metadata: { node_name: "n7" },
  userAgentName: "envoy",
  userAgentBuildVersion: { version: { majorNumber: 1, minorNumber: 26, patch: 6 } },
};
const namesOf = (message: Message | undefined): readonly string[] =>
  (message?.resources ?? []).map(({ name }) => name.replace(/\..*|:.*/u, ""));

test("a proxy receives its resources as Envoy API messages and can disconnect", async () => {
  world.request({ node, typeUrl: clusters });
  world.states.put(sidecarState({ upstreams: [serviceUpstream("db", 9191)] }));
  const first = await world.heard.next();
  expect([first?.typeUrl, namesOf(first)]).toEqual([clusters, ["local_app", "db"]]);
  expect(first?.resources?.[0]?.resource).toMatchObject({ "@type": clusters, name: "local_app" });
  expect(world.queries).toEqual([{ id: "web-proxy", node: "n7", token: "secret" }]);
  expect(world.retention.bytes).toBeGreaterThan(1_000);
  world.leave();
  expect(await world.ended).toBe("0 ");
  expect(world.gauges).toEqual(["xds.server.streams 1", "xds.server.streams 0"]);
  expect(world.retention.bytes).toBe(0);
});

test("a NACK is logged once, and the stream continues", async () => {
  world.request({ node, typeUrl: listeners });
  world.states.put(sidecarState());
  for (const at of [1, 2]) {
    const { nonce = "" } = (await world.heard.next()) ?? {};
    world.request({
      typeUrl: listeners,
      responseNonce: nonce,
      errorDetail: { code: 13, message: "no such port" },
    });
    const { proxy } = sidecarState();
    world.states.put(sidecarState({ proxy: { ...proxy, Config: { bind_port: 2000 + at } } }));
  }
  await world.heard.next();
  expect(world.log).toEqual(["Envoy rejected a listener and keeps its previous configuration: no such port"]);
  expect(world.counts).toEqual(["xds.server.refused 1 listener", "xds.server.refused 1 listener"]);
});

const misspelled = JSON.stringify({ name: "own", nmae: "x" });

test.each<[string, JsonValue, string]>([
  ["envoy_public_listener_json", misspelled, "nmae"],
  ["envoy_public_listener_json", "{", "not a JSON object"],
  ["envoy_public_listener_json", [{ name: "own" }], "not a JSON object"],
  ["envoy_local_cluster_json", misspelled, "nmae"],
  ["envoy_listener_json", misspelled, "nmae"],
  ["envoy_cluster_json", { name: "own", nmae: "x" }, "nmae"],
])("a proxy whose %s is %j gets nothing until that is corrected", async (setting, value, problem) => {
  const { proxy } = sidecarState();
  const Config = { [setting]: value };
  const db = serviceUpstream("db", 9191);
  const upstreams = [{ ...db, upstream: { ...db.upstream, Config } }];
  world.request({ node, typeUrl: clusters });
  world.states.put(sidecarState({ proxy: { ...proxy, Config }, upstreams }));
  await until("the error", () => world.log.length > 0);
  expect(world.log).toEqual([expect.stringMatching(`^${setting}.* gets no updates: .*${problem}`)]);

  world.states.put(sidecarState({ upstreams: [serviceUpstream("cache", 9191)] }));
  expect(namesOf(await world.heard.next())).toEqual(["local_app", "cache"]);
});

test("invalid tracing settings are skipped", async () => {
  const { proxy } = sidecarState();
  world.request({ node, typeUrl: clusters });
  world.states.put(
    sidecarState({ proxy: { ...proxy, Config: { envoy_listener_tracing_json: "{" } }, upstreams: [] }),
  );
  expect(namesOf(await world.heard.next())).toEqual(["local_app"]);
  expect(world.log).toEqual([expect.stringContaining("envoy_listener_tracing_json is ignored")]);
});

test("sends nothing before the node is identified, and ignores unsupported types", async () => {
  world.request({ typeUrl: clusters });
  world.request({ typeUrl: type("core.v3.TypedExtensionConfig") });
  world.states.put(sidecarState());
  await settled();
  expect(world.queries).toEqual([]);
  world.request({ node, typeUrl: listeners });
  expect((await world.heard.next())?.typeUrl).toBe(clusters);
});

test("serves state-of-the-world xDS too", async () => {
  world = new World("Stream");
  world.request({ node, typeUrl: clusters }, "DiscoveryRequest");
  world.states.put(sidecarState());
  expect(await world.heard.next()).toMatchObject({ typeUrl: clusters, resources: [{ name: "local_app" }] });
});

test.each([
  { status: "7 Permission denied: no right", refusal: new PermissionDeniedError("no right") },
  { status: "5 nobody knows it", refusal: new UnknownProxyError("nobody knows it") },
])("a watch error ends the stream with $status", async ({ refusal, status }) => {
  world.refusal = refusal;
  world.request({ node, typeUrl: clusters });
  world.states.put(sidecarState());
  expect(await world.ended).toBe(status);
  expect(world.log).toEqual(["rejected an xDS request; Envoy keeps its previous configuration"]);
});

test("requests without a type and Envoys that are too old are refused", async () => {
  world.request({ node });
  expect(await world.ended).toBe("3 type URL is required for ADS");
  world = new World();
  const version = { majorNumber: 1, minorNumber: 20, patch: 1 };
  world.request({ node: { ...node, userAgentBuildVersion: { version } }, typeUrl: clusters });
  expect(await world.ended).toBe("3 Envoy 1.20.1 is too old: the minimum supported version is 1.23");
});
