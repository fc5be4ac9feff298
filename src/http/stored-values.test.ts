/** Tests values at the limits of the encodings, from a request or another leader through the log to a snapshot. */
import { describe, expect, test } from "bun:test";
import { commandType } from "../fsm/command.ts";
import { proposeConfigEntry } from "../fsm/mesh/config-commands.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { CaStore } from "../server/authority/ca-store.ts";
import { configEntryApply } from "../wire/rpc/config-entry-methods.ts";
import { catalogRegister } from "../wire/rpc/methods.ts";
import { encodeMsgpack, type Codec } from "../wire/schema/codec.ts";
import { parseJsonText } from "../wire/schema/parse-json.ts";
import { RegisterRequest } from "../wire/structs/catalog.ts";
import { codecOfKind, type ConfigKind } from "../wire/structs/config/entry.ts";
import { ConfigEntryRequest } from "../wire/structs/config/requests.ts";
import { CaConfiguration, CaRequest } from "../wire/structs/connect-ca.ts";
import { FederationState } from "../wire/structs/federation-state.ts";
import { AutopilotSetConfigRequest } from "../wire/structs/operator.ts";
import { proposeFederationState } from "../fsm/federation/federation-commands.ts";
import { HttpWorld } from "./testing/world.ts";

class TestServer extends HttpWorld {
  /** Returns the status and the body in one string. Sends a PUT if there is a body. */
  async http(path: string, sent?: string): Promise<string> {
    const { status, text } = await this.send(`${sent === undefined ? "GET" : "PUT"} ${path}`, sent);
    return `${status} ${text}`;
  }

  /** Applies a command that another leader wrote, without our checks. */
  async follow<T>(type: number, codec: Codec<T>, body: T): Promise<void> {
    await this.consensus.propose(Buffer.concat([Uint8Array.of(type), encodeMsgpack(codec, body)]));
  }

  restored(): TestServer {
    const other = new TestServer();
    other.fsm.restore(Buffer.concat([...this.fsm.snapshot()]));
    return other;
  }
}

const stored = <T>(codec: Codec<T>, json: string): T => codec.fromJson(parseJsonText(json), "");
const nested = (levels: number): string => `${'{"a":'.repeat(levels)}1${"}".repeat(levels)}`;
const gateway = (value: string): string =>
  `{"Node":"n","Address":"10.0.0.1","Service":{"ID":"g","Service":"g","Kind":"mesh-gateway","Port":1,"Proxy":{"Config":{"v":${value}}}}}`;
const proxyDefaults = (value: string): string =>
  `{"Kind":"proxy-defaults","Name":"global","Config":{"v":${value}}}`;
const upsert = (json: string): ConfigEntryRequest => {
  const { Kind } = JSON.parse(json) as { Kind: ConfigKind };
  return { Datacenter: "dc1", Op: "upsert", Token: "", Entry: stored(codecOfKind(Kind), json) };
};

describe("nesting", () => {
  test.each([70, 128])("%d levels are stored and restored", async (levels) => {
    const server = new TestServer();
    expect(await server.http("catalog/register", gateway(nested(levels)))).toBe("200 true");
    expect(await server.http("config", proxyDefaults(nested(levels)))).toBe("200 true");
    const restored = server.restored();
    expect(await restored.http("catalog/node/n")).toContain(nested(levels));
    expect(await restored.http("config/proxy-defaults/global")).toContain(nested(levels));
  });

  test.each([129, 60_000])("%d levels are refused over HTTP and RPC", async (levels) => {
    const server = new TestServer();
    const [registration, entry] = [gateway(nested(levels)), proxyDefaults(`[${nested(levels)}]`)];
    const refusal = /^400 .*nested more than 128 levels deep/u;
    expect(await server.http("catalog/register", registration)).toMatch(refusal);
    expect(await server.http("config", entry)).toMatch(refusal);
    const text = "Request cannot be stored: a free-form value is nested more than 128 levels deep";
    expect(await rejection(server.rpc.call(catalogRegister, stored(RegisterRequest, registration)))).toThrow(
      text,
    );
    expect(await rejection(server.rpc.call(configEntryApply, upsert(entry)))).toThrow(text);
    expect(await server.http("catalog/nodes")).toBe("200 []");
  });

  test("any depth that another leader wrote is applied, copied and restored", async () => {
    const server = new TestServer();
    const deep = nested(20_000);
    const registration = stored(RegisterRequest, gateway(deep));
    await server.follow(commandType.register, RegisterRequest, registration);
    // The second write compares the rows.
    await server.follow(commandType.register, RegisterRequest, registration);
    await server.follow(22, ConfigEntryRequest, upsert(proxyDefaults(deep)));
    const MeshGateways = [{ Node: null, Service: registration.Service, Checks: null }];
    const State = FederationState.make({ Datacenter: "dc1", MeshGateways });
    await proposeFederationState(server.consensus, { Op: "upsert", State });
    const restored = server.restored();
    for (const path of ["catalog/node/n", "config/proxy-defaults/global", "internal/federation-state/dc1"]) {
      expect([path, (await restored.http(path)).includes(deep)]).toEqual([path, true]);
    }
  });

  test("stored CA settings may be written back, but not made deeper", async () => {
    const server = new TestServer();
    const config = (levels: number): CaConfiguration =>
      stored(CaConfiguration, `{"Provider":"consul","Config":{"v":${nested(levels)}}}`);
    await server.follow(13, CaRequest, CaRequest.make({ Op: "set-config", Config: config(200) }));
    const ledger = new CaStore({
      consensus: server.consensus,
      store: server.store,
      datacenter: "dc1",
    });
    await ledger.setConfig({ ...config(200), State: { key: "value" } });
    expect(ledger.config()?.State).toEqual({ key: "value" });
    expect(await rejection(ledger.setConfig(config(201)))).toThrow("nested more than 128 levels deep");
  });
});

const upstream = (check: string): string =>
  `{"Kind":"service-defaults","Name":"a","UpstreamConfig":{"Defaults":{"PassiveHealthCheck":{${check}}}}}`;
const router = (destination: string): string =>
  `{"Kind":"service-router","Name":"a","Routes":[{"Destination":{${destination}}}]}`;
const ingress = (limit: string): string => `{"Kind":"ingress-gateway","Name":"a","Defaults":{${limit}}}`;

describe("numbers", () => {
  test.each([
    upstream('"MaxFailures":4294967296'),
    router('"NumRetries":4294967296'),
    router('"RetryOnStatusCodes":[4294967296]'),
    ingress('"MaxConnections":4294967296'),
    ingress('"MaxPendingRequests":4294967296'),
    ingress('"MaxConcurrentRequests":4294967296'),
    ingress('"PassiveHealthCheck":{"EnforcingConsecutive5xx":4294967296}'),
    ingress('"PassiveHealthCheck":{"MaxEjectionPercent":4294967296}'),
    '{"Kind":"service-resolver","Name":"a","LoadBalancer":{"Policy":"least_request","LeastRequestConfig":{"ChoiceCount":4294967296}}}',
  ])("more than 32 bits are refused: %s", async (entry) => {
    expect(await new TestServer().http("config", entry)).toMatch(
      /^400 .*number 4294967296 overflows uint32/u,
    );
  });

  test("more than 32 bits are refused over RPC, and load if they are stored", async () => {
    const server = new TestServer();
    expect(await server.http("config", upstream('"MaxFailures":4294967295'))).toBe("200 true");
    const request = upsert(upstream('"MaxFailures":4294967296'));
    expect(await rejection(server.rpc.call(configEntryApply, request))).toThrow("overflows uint32");
    await server.follow(22, ConfigEntryRequest, request);
    expect(await server.restored().http("config/service-defaults/a")).toContain('"MaxFailures":4294967296');
    await proposeConfigEntry(server.consensus, { ...request, Op: "delete" }, "copy");
    expect(await server.http("config/service-defaults/a")).toStartWith("404");
  });

  test("64-bit integers of another leader are applied and restored exactly", async () => {
    const server = new TestServer();
    const limits = '"MaxTrailingLogs":18446744073709551615,"MinQuorum":9007199254740993';
    const autopilot = stored(AutopilotSetConfigRequest, `{"Config":{${limits}}}`);
    await server.follow(commandType.autopilot, AutopilotSetConfigRequest, autopilot);
    const service = '{"ID":"s","Service":"s","Port":9007199254740993,"CreateIndex":9223372036854775808}';
    const registration = stored(RegisterRequest, `{"Node":"n","Address":"10.0.0.1","Service":${service}}`);
    await server.follow(commandType.register, RegisterRequest, { ...registration, CreateIndex: 2 ** 63 });
    const entry = upsert('{"Kind":"service-defaults","Name":"a","ModifyIndex":18446744073709551615}');
    await server.follow(22, ConfigEntryRequest, { ...entry, Op: "upsert-cas" });
    const restored = server.restored();
    expect(await restored.http("operator/autopilot/configuration")).toContain(limits);
    expect(await restored.http("catalog/node/n")).toContain('"Port":9007199254740993');
    expect(await restored.http("config/service-defaults/a")).toStartWith("404");
  });
});

test("null in a list of proxy-defaults is refused, and loads if it is stored", async () => {
  const server = new TestServer();
  expect(await server.http("config", proxyDefaults('{"a":null}'))).toBe("200 true");
  const poison = proxyDefaults('{"a":[1,null]}');
  expect(await server.http("config", poison)).toMatch(/^400 Request cannot be stored: a list .* holds null/u);
  await server.follow(22, ConfigEntryRequest, upsert(poison));
  expect(await server.restored().http("config/proxy-defaults/global")).toContain("[1,null]");
});

test("names that differ only in lone surrogates are normalized to one name on write", async () => {
  const server = new TestServer();
  await server.http("catalog/register", String.raw`{"Node":"n\ud800","Address":"10.0.0.1"}`);
  await server.http("catalog/register", String.raw`{"Node":"n\ud801","Address":"10.0.0.2"}`);
  const nodes = await server.http("catalog/nodes");
  expect(JSON.parse(nodes.slice(4))).toMatchObject([{ Node: "n\ufffd", Address: "10.0.0.2" }]);
});

describe("durations", () => {
  const check = (definition: string): string =>
    `{"Node":"n","Address":"10.0.0.1","Check":{"CheckID":"c","Definition":{${definition}}}}`;

  test.each([
    ["catalog/register", check('"Interval":"10"')],
    ["config", router('"RequestTimeout":"15"')],
    ["txn", '[{"KV":{"Verb":"set","Key":"a","TTL":30}}]'],
  ])("a missing unit is named: %s %s", async (path, body) => {
    expect(await new TestServer().http(path, body)).toMatch(/^400 .*missing unit in duration/u);
  });

  test("a check's TTL is rendered as a number, its interval as a string", async () => {
    const server = new TestServer();
    await server.http("catalog/register", check('"TTL":"30s","Interval":10000000000'));
    expect(await server.http("health/node/n")).toContain('"Definition":{"Interval":"10s","TTL":30000000000}');
  });
});

test("a session's TTL without a unit is refused as such", async () => {
  expect(await new TestServer().http("session/create", '{"TTL":30}')).toContain(
    'TTL: missing unit in duration 30: write a string such as "30s"',
  );
});
