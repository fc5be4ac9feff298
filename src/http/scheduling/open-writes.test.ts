import { expect, test } from "bun:test";
import type { Agent } from "../../agent/agent.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { configEntryRoutes } from "../mesh/config-entry-routes.ts";
import { createIntentionRoutes } from "../mesh/intention-routes.ts";
import { serverRoutes } from "../server-routes.ts";
import { testApp } from "../testing/app.ts";
import { OpenWrites } from "./open-writes.ts";

type Request = readonly [line: string, body?: unknown];

/** An agent whose servers never respond. */
function setUp() {
  const signals: (AbortSignal | undefined)[] = [];
  const call: Rpc["call"] = (_method, _args, signal) => new Promise(() => void signals.push(signal));
  const app = testApp({
    routes: [...serverRoutes, ...configEntryRoutes, ...createIntentionRoutes({} as Agent)],
    context: { rpc: { call }, clock: new ManualClock() },
  });

  /** Returns the sender's connection, and a test for the reset of its RPC. */
  return async ([line, body = ""]: Request, { token = "", remoteAddress = "10.1.2.3" } = {}) => {
    const [method = "", path = "", search = ""] = line.split(/[ ?]/u);
    const connection = new AbortController();
    const at = signals.length;
    void app({
      method,
      path: `/v1/${path}`,
      search,
      header: (name) => (name === "x-consul-token" ? token : undefined),
      body: () => Promise.resolve(Buffer.from(JSON.stringify(body))),
      signal: connection.signal,
      remoteAddress,
    });
    await settled();
    expect(signals).toHaveLength(at + 1);
    return { connection, isCancelled: () => signals[at]?.aborted === true };
  };
}

const entry = (Name: string, query = "", Kind = "service-intentions"): Request => [
  `PUT config${query}`,
  { Kind, Name },
];
const exact = (method: string, source: string, destination = "db"): Request => [
  `${method} connect/intentions/exact?source=${source}&destination=${destination}`,
  { Action: "allow" },
];
const legacy = { SourceName: "web", DestinationName: "db", Action: "allow" };
const register = (more: object = {}, query = ""): Request => [
  `PUT catalog/register${query}`,
  { Node: "n", Address: "192.0.2.1", ...more },
];
const service = (Service: string, more: object = {}, query = ""): Request =>
  register({ Service: { Service }, ...more }, query);
const deregister = (more: object = {}): Request => ["PUT catalog/deregister", { Node: "n", ...more }];
const txn = (op: object): Request => ["PUT txn", [op, { KV: { Verb: "set", Key: "k" } }]];
const lease: Request = ["PUT lease/register", { Node: "n", TTL: "1m", Service: { Name: "web" } }];

const competing: Record<string, readonly [Request, Request]> = {
  "an entry in two spellings": [entry("db"), entry("DB")],
  "an entry through two datacenters": [entry("db"), entry("db", "?dc=dc2")],
  "an entry and its deletion": [entry("db"), ["DELETE config/service-intentions/db"]],
  "the global proxy defaults": [entry("", "", "proxy-defaults"), entry("global", "", "proxy-defaults")],
  "an entry of all namespaces": [entry("*", "?ns=*"), ["DELETE config/service-intentions/*?ns=*"]],
  "an intention and its entry": [exact("PUT", "web"), entry("db")],
  "an intention and its entry in a namespace": [exact("PUT", "web", "team/db"), entry("db", "?ns=team")],
  "an intention and its deletion": [exact("PUT", "web"), exact("DELETE", "default/web")],
  "a legacy intention by name": [["POST connect/intentions", legacy], exact("DELETE", "web")],
  "a legacy intention by ID": [["PUT connect/intentions/1", legacy], ["DELETE connect/intentions/1"]],
  "a node": [register(), register({ Node: "N" })],
  "a node's address": [service("web"), service("db", { Address: "192.0.2.2" })],
  "a node's metadata": [service("web", { NodeMeta: { a: "1" } }), service("db", { NodeMeta: { a: "2" } })],
  "a service": [service("web"), register({ Service: { ID: "web", Service: "other" } })],
  "a service and its deregistration": [service("web"), deregister({ ServiceID: "WEB" })],
  "a service and its node's deregistration": [service("web", { SkipNodeUpdate: true }), deregister()],
  "a check": [register({ Check: { Name: "c" } }), register({ Checks: [{ CheckID: "c", Name: "x" }] })],
  "a check and its deregistration": [service("web", { Check: { Name: "c" } }), deregister({ CheckID: "c" })],
  "a node in a transaction": [txn({ Node: { Verb: "set", Node: { Node: "n" } } }), service("web")],
  "a node's deletion in a transaction": [txn({ Node: { Verb: "delete", Node: { Node: "n" } } }), lease],
  "a service in a transaction": [txn({ Service: { Verb: "set", Node: "n", Service: { ID: "web" } } }), lease],
  "a check in a transaction": [
    txn({ Check: { Verb: "delete", Check: { Node: "n", CheckID: "c" } } }),
    register({ Check: { Name: "c" } }),
  ],
  "a lease": [lease, ["PUT lease/revoke/n/web"]],
  "a lease's update": [["PUT lease/update/n/web", {}], deregister({ ServiceID: "web" })],
};

const independent: Record<string, readonly [Request, Request]> = {
  "two entries": [entry("db"), entry("api")],
  "two kinds": [entry("db"), entry("db", "", "service-defaults")],
  "entries of two namespaces": [entry("db"), entry("db", "?ns=team")],
  "two intentions of one destination": [exact("PUT", "web"), exact("PUT", "api")],
  "two nodes": [deregister(), register({ Node: "m" })],
  "nodes of two datacenters": [register(), register({ Datacenter: "dc2" })],
  "two services of one node": [service("web"), service("db")],
  "two services whose node has its fields in another order": [
    service("web", { NodeMeta: { a: "1", b: "2" }, TaggedAddresses: { lan: "::1", wan: "::2" } }),
    service("db", { NodeMeta: { b: "2", a: "1" }, TaggedAddresses: { wan: "::2", lan: "::1" } }),
  ],
  "a service and its unchanged node": [service("web"), register()],
  "a node and a service that skips it": [register(), service("db", { Address: "::1", SkipNodeUpdate: true })],
  "services of two namespaces": [service("web"), service("web", {}, "?ns=team")],
  "a service and a check of its name": [service("web"), deregister({ CheckID: "web" })],
  "a write and a read in a transaction": [register(), txn({ Node: { Verb: "get", Node: { Node: "n" } } })],
  keys: [["PUT kv/k"], ["PUT kv/k"]],
};

const cases = [competing, independent].flatMap((pairs) =>
  Object.entries(pairs).map(([name, pair]) => [name, pairs === competing, pair] as const),
);

test.each(cases)("of writes to %s, the later cancels an abandoned one: %p", async (_, expected, pair) => {
  for (const [first, second] of [pair, pair.toReversed() as [Request, Request]]) {
    const send = setUp();
    const earlier = await send(first);
    earlier.connection.abort();
    expect(earlier.isCancelled()).toBe(false);

    const later = await send(second);
    later.connection.abort();
    expect([earlier.isCancelled(), later.isCancelled()]).toEqual([expected, false]);
  }
});

test("a write is cancelled only at its close if that follows the later write", async () => {
  const send = setUp();
  const earlier = await send(entry("db"));
  await send(entry("db"));
  expect(earlier.isCancelled()).toBe(false);

  earlier.connection.abort();
  expect(earlier.isCancelled()).toBe(true);
});

test.each([{ token: "other" }, { remoteAddress: "10.1.2.4" }])(
  "a caller with %j cancels nothing",
  async (caller) => {
    const send = setUp();
    const earlier = await send(entry("db"));
    earlier.connection.abort();
    await send(entry("db"), caller);
    expect(earlier.isCancelled()).toBe(false);
  },
);

test("a write that has ended is forgotten, and leaves no listener on its connection", () => {
  const writes = new OpenWrites();
  const connection = new AbortController();
  const row = { owner: "n", part: "web" };
  const opened = [[row, row], [{ owner: "n" }], [row]].map((rows) => writes.open("app", rows, connection));
  for (const write of opened) write[Symbol.dispose]();

  connection.abort();
  expect([writes.isEmpty, ...opened.map(({ signal }) => signal.aborted)]).toEqual([
    true,
    false,
    false,
    false,
  ]);
});
