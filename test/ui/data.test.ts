/** Tests the web UI's data layer against a real agent. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { eventFire } from "../../src/client/agent/event.ts";
import { kvDelete, kvGet, kvPut } from "../../src/client/kv/kv.ts";
import { kvImport } from "../../src/client/kv/import.ts";
import { listOf, text } from "../../src/client/json/reader.ts";
import { readPage } from "../../src/client/http/indexed-read.ts";
import { sessionCreate } from "../../src/client/sessions/session.ts";
import type { AgentApi, LiveData, PagesSource, Source } from "../../src/ui/data/live.ts";
import { createLiveData } from "../../src/ui/data/live-data.ts";
import { openOwnHub } from "../../src/ui/data/own-hub.ts";
import { serverMembers as members, servers } from "../../src/ui/data/sources/cluster.ts";
import { coordinates } from "../../src/ui/data/sources/coordinates.ts";
import { events } from "../../src/ui/data/sources/events.ts";
import * as health from "../../src/ui/data/sources/health.ts";
import { queries } from "../../src/ui/data/sources/queries.ts";
import { permissionsTo } from "../../src/ui/data/sources/permissions.ts";
import { sessions } from "../../src/ui/data/sources/sessions.ts";
import { openTestTab, until } from "../../src/ui/data/testing/kit.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { openPages } from "../../src/ui/data/live-pages.ts";

let agent: AgentProcess;
beforeAll(async () => {
  agent = await startAgent(undefined, { extra: ["-hcl=http_config { reject_kv_path_traversal = false }"] });
}, 120_000);
afterAll(async () => agent[Symbol.asyncDispose]());

/** Opens tabs that share one hub. */
function openTabs(count: number): { readonly tabs: readonly LiveData[] } & Disposable {
  const hub = openOwnHub();
  const tabs = Array.from({ length: count }, () =>
    createLiveData({ base: agent.httpUrl, token: "", environment: openTestTab({ hub }) }),
  );
  return { tabs, [Symbol.dispose]: () => tabs.forEach((tab) => tab.close()) };
}

async function register(api: AgentApi, service: string, status: string): Promise<void> {
  const Check = { CheckID: `${service}-up`, Name: "up", Status: status, ServiceID: service };
  const json = { Node: "rack", Address: "10.0.0.9", Service: { Service: service }, Check };
  await api.send({ method: "PUT", path: "/v1/catalog/register", json });
}

test("each source loads the agent's data and updates live", async () => {
  using browser = openTabs(1);
  const [data] = browser.tabs as [LiveData];
  const shown = <T>(source: Source<T>, isWanted: (value: T) => boolean): Promise<unknown> =>
    until(data.open(source).value, (value) => value !== undefined && isWanted(value));
  await Promise.all([
    shown(health.services, (all) => all.some(({ Name }) => Name === "consul")),
    shown(health.nodes, (all) => all.some(({ Node, IsServer }) => Node === "n1" && IsServer)),
    shown(health.nonPassingChecks, (all) => all.length === 0),
    shown(health.instancesOf("web", ""), (all) => all.length === 0),
    shown(sessions, (all) => all.length === 0),
    shown(events, (all) => all.length === 0),
    shown(queries, (all) => all.length === 0),
    shown(members, ([member]) => member?.Name === "n1"),
    shown(servers, ({ Leader }) => Leader !== ""),
    shown(coordinates, (all) => Array.isArray(all)),
    shown(permissionsTo([{ Resource: "key", Access: "write", Segment: "a" }]), ([may]) => may === true),
  ]);
  await register(data.agent, "web", "critical");
  const session = await sessionCreate(data.agent, { name: "lock", ttl: "" });
  const event = { name: "deploy", payload: undefined, nodeFilter: "", serviceFilter: "", tagFilter: "" };
  await eventFire(data.agent, event);
  await Promise.all([
    shown(health.services, (all) => all.some((one) => one.Name === "web" && one.InstancesCritical === 1)),
    shown(health.nodes, (all) => all.some((one) => one.Node === "rack" && one.ChecksCritical === 1)),
    shown(
      health.nonPassingChecks,
      ([check]) => check?.CheckID === "web-up" && check.LastTransition !== undefined,
    ),
    shown(health.instancesOf("web", ""), ([instance]) => instance?.Checks[0]?.Status === "critical"),
    shown(health.nodeOf("rack"), ({ Services }) => Services[0]?.Service === "web"),
    shown(sessions, ([one]) => one?.ID === session),
    shown(events, ([one]) => one?.Name === "deploy"),
  ]);
  await register(data.agent, "web", "passing");
  await Promise.all([
    shown(health.services, (all) => all.some((one) => one.Name === "web" && one.InstancesCritical === 0)),
    shown(health.nonPassingChecks, (all) => all.length === 0),
    shown(health.checksOf("rack"), ([check]) => check?.Status === "passing"),
  ]);
}, 60_000);

test("seven concurrent tabs update live", async () => {
  using browser = openTabs(7);
  const shown = browser.tabs.map((tab) => tab.open(health.services));
  const [first] = browser.tabs as [LiveData];
  await Promise.all(shown.map(({ freshness }) => until(freshness, ({ isLive }) => isLive)));
  await register(first.agent, "seven", "passing");
  const isThere = (all: readonly { readonly Name: string }[] | undefined): boolean =>
    all?.some(({ Name }) => Name === "seven") === true;
  await Promise.all(shown.map(({ value }) => until(value, isThere)));
}, 60_000);

const folder: PagesSource<string> = {
  key: "big/",
  topics: ["kv:big/"],
  readPage: (api, options) =>
    readPage(
      api,
      { method: "GET", path: "/v1/kv/big/", query: { keys: "" } },
      { ...options, to: listOf(text) },
    ),
  cursorOf: (key) => key,
  cursorOfChange: ({ key }) => key,
  hasNamesOnly: true,
};

test("a long list loads in pages that update live", async () => {
  using browser = openTabs(1);
  const [data] = browser.tabs as [LiveData];
  const keys = Array.from({ length: 500 }, (_, at) => `big/${String(at).padStart(3, "0")}`);
  const put = (key: string): Promise<boolean> =>
    kvPut(data.agent, { key, value: new Uint8Array(), flags: 0n, condition: { kind: "always" } });
  const entries = keys.map((key) => ({ key, value: new Uint8Array(), flags: 0n }));
  for await (const _ of kvImport(data.agent, entries, { wallMs: Date.now }));
  const list = openPages(data, folder);
  await until(list.rows, (rows) => rows?.length === 200);
  expect([list.total.value, list.hasMore.value]).toEqual([500, true]);
  list.more();
  await until(list.rows, (rows) => rows?.length === 400);
  // Inserts into the first part, the second, and after both.
  await Promise.all(["big/100x", "big/300x", "big/499x"].map(put));
  await until(list.rows, (rows) => rows?.length === 401);
  await until(list.total, (total) => total === 503);
  await kvDelete(data.agent, { kind: "key", key: "big/000" });
  await until(list.rows, (rows) => rows?.[0] === "big/001");
  for (let page = 0; list.hasMore.value && page < 5; page += 1) {
    const before = list.rows.value?.length ?? 0;
    list.more();
    await until(list.rows, (rows) => (rows?.length ?? 0) > before);
  }
  const all = [...keys.slice(1), "big/100x", "big/300x", "big/499x"].toSorted();
  expect(list.rows.value).toEqual(all);
  list.close();
}, 60_000);

test("keys round-trip their names, bytes and flags", async () => {
  using browser = openTabs(1);
  const [data] = browser.tabs as [LiveData];
  const names = ["a/../b", "a//b", "?#%&+,<>", "ü 😀", "..a/.", "a/edit/", "%2F"];
  const value = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  const flags = 2n ** 64n - 1n;
  for (const key of names) {
    expect(await kvPut(data.agent, { key, value, flags, condition: { kind: "cas", modifyIndex: 0n } })).toBe(
      true,
    );
    expect(await kvGet(data.agent, key)).toMatchObject({ Key: key, Value: value, Flags: flags });
    expect(await kvDelete(data.agent, { kind: "key", key })).toBe(true);
  }
}, 60_000);
