import { expect, test } from "bun:test";
import { rejection } from "../lib/testing/rejection.ts";
import { aclAuthMethodRead } from "../wire/rpc/acl-methods.ts";
import { configEntryGet, configEntryList, configEntryListAll } from "../wire/rpc/config-entry-methods.ts";
import { discoveryChainGet } from "../wire/rpc/discovery-chain-methods.ts";
import { intentionMatch } from "../wire/rpc/intention-methods.ts";
import type { RpcMethod } from "../wire/rpc/method.ts";
import type { JsonObject } from "../wire/schema/codec.ts";
import { BoundAPIGateway } from "../wire/structs/config/api-gateway.ts";
import type { ConfigEntry } from "../wire/structs/config/entry.ts";
import { HTTPRoute } from "../wire/structs/config/gateway-routes.ts";
import { testMethod, startTestRpcServer } from "./testing/kit.ts";

const route = (Name: string, Filters: JsonObject): ConfigEntry =>
  HTTPRoute.fromJson({ Name, Rules: [{ Filters }] }, "");
const guarded = route("admin", { JWT: { Providers: [{ Name: "sso" }] } });
const plain = route("shop", { RetryFilter: { NumRetries: 2 } });
const gatewayOf = (Name: string): ConfigEntry =>
  BoundAPIGateway.fromJson({ Name: "gw", Listeners: [{ Routes: [{ Kind: "http-route", Name }] }] }, "");
const found = (Entry: ConfigEntry): unknown => ({ ...configEntryGet.reply.zero, Entry });
const matching = (header: JsonObject): unknown =>
  intentionMatch.reply.fromJson(
    { Matches: [[{ DestinationName: "web", Permissions: [{ HTTP: { Header: [header] } }] }]] },
    "",
  );

type AnyMethod = RpcMethod<unknown, unknown>;

/** Returns calls as this release makes them, and as Consul does. */
async function callers(
  method: AnyMethod,
  reply: unknown,
): Promise<Record<"current" | "older", () => Promise<unknown>>> {
  const routes = { ...configEntryList.reply.zero, Kind: "http-route", Entries: [guarded, plain] };
  const { pool, server } = await startTestRpcServer({
    methods: [
      testMethod(method, () => Promise.resolve(reply)),
      testMethod(configEntryList, () => Promise.resolve(routes)),
    ],
  });
  const { carriesRestrictions: _, ...asConsul } = method;
  const request = method.request.zero;
  return {
    current: () => pool.call(server, { method, request }),
    older: () => pool.call(server, { method: asConsul, request }),
  };
}

test.each<[string, AnyMethod, unknown]>([
  ['http-route "admin" uses JWT', configEntryGet, found(guarded)],
  ['http-route "admin" uses JWT', configEntryGet, found(gatewayOf("admin"))],
  [
    'http-route "admin" uses JWT',
    configEntryListAll,
    { ...configEntryListAll.reply.zero, Entries: [guarded] },
  ],
  ['service-intentions "web" uses Contains', intentionMatch, matching({ Name: "x", Contains: "a" })],
])("a Consul agent is told that %s", async (text, method, reply) => {
  const { current, older } = await callers(method, reply);
  expect(await current()).toEqual(reply);
  expect(await rejection(older())).toThrow(text);
});

test.each<[string, AnyMethod, unknown]>([
  ["a route with retries", configEntryGet, found(plain)],
  ["a gateway without the guarded route", configEntryGet, found(gatewayOf("shop"))],
  ["an intention of Consul 1.16", intentionMatch, matching({ Name: "x", Exact: "a" })],
])("a Consul agent reads %s", async (_name, method, reply) => {
  expect(await (await callers(method, reply)).older()).toEqual(reply);
});

test("an agent without namespaces gets no intention of another one, and no chain that leads there", async () => {
  const Matches = [["default", "a", "*"].map((SourceNS) => ({ SourceNS }))];
  const intentions = await callers(intentionMatch, intentionMatch.reply.fromJson({ Matches }, ""));
  expect(await intentions.current()).toMatchObject({ Matches });
  expect(await intentions.older()).toMatchObject({ Matches: [[{ SourceNS: "default" }, { SourceNS: "*" }]] });
  const Chain = { ServiceName: "db", Targets: { t: { Namespace: "a" } } };
  const chains = await callers(discoveryChainGet, discoveryChainGet.reply.fromJson({ Chain }, ""));
  expect(await chains.current()).toMatchObject({ Chain });
  expect(await rejection(chains.older())).toThrow("refers to another namespace");
});

test("an agent without namespaces gets no auth method that has namespace rules", async () => {
  const AuthMethod = { NamespaceRules: [{ BindNamespace: "a" }] };
  const methods = await callers(aclAuthMethodRead, aclAuthMethodRead.reply.fromJson({ AuthMethod }, ""));
  expect(await methods.current()).toMatchObject({ AuthMethod });
  expect(await rejection(methods.older())).toThrow("refers to another namespace");
});
