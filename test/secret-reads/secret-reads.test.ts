/**
 * One rule for every way to the data: no route, stream topic or command reveals a secret that its token may not read.
 *
 * Reads go to a server with HTTP threads and to a client agent, and include cached, leased and waiting ones.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { childrenOf, registry } from "../../src/cli/registry.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, outputs } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { Reader, type Seen } from "./reader.ts";
import { commandReads, otherCommands, unclassifiedRoutes, withoutSecret } from "./reads.ts";
import {
  createRows,
  listedName,
  registerSecret,
  reveals,
  secretPrefix,
  sourceToken,
  storeMirror,
  storeSecret,
  type Ids,
  type Send,
} from "./secrets.ts";

const root = "7c1d0a52-0000-4000-8000-000000000001";
const cluster = new Cluster(loopbackNetwork(2));
afterAll(() => cluster[Symbol.asyncDispose]());

function start(name: string, host: number, overrides: object): ClusterAgent {
  const file = join(cluster.folder, `${name}.json`);
  const tokens = { agent: root, ...(host === 1 && { initial_management: root }) };
  // A client agent authorizes its own routes with a token that it caches for this long.
  const acl = {
    enabled: true,
    default_policy: "deny",
    enable_key_list_policy: true,
    token_ttl: "100ms",
    tokens,
  };
  // The list of slow requests would name a key only on a busy machine.
  const telemetry = { slow_request_threshold: "0s" };
  writeFileSync(
    file,
    JSON.stringify({ acl, telemetry, limits: { http_max_conns_per_client: 2000 }, ...overrides }),
  );
  return cluster.start({ name, host, args: [...fast(cluster), `-config-file=${file}`] });
}

const server = start("server", 1, { server: true, bootstrap: true, http_config: { threads: 2 } });
const client = start("client", 2, { retry_join: [server.address] });
const agents = [server, client];

function sender(agent: ClusterAgent): Send {
  return async (line, body = "") => {
    const [method = "", path = ""] = line.split(" ");
    const init = { method, headers: { "X-Consul-Token": root } };
    const sent = method === "GET" ? null : typeof body === "string" ? body : JSON.stringify(body);
    const { status, text } = await agent.send(`/v1/${path}`, { ...init, body: sent });
    if (status !== 200) throw new Error(`${line}: ${status} ${text}`);
    return (text.startsWith("{") ? JSON.parse(text) : {}) as Record<string, string>;
  };
}

const send = sender(server);
let ids: Ids;
let secretCount = 0;

/** Stores a new secret everywhere, and returns it. */
async function rotate(): Promise<string> {
  const secret = secretPrefix + String((secretCount += 1)).padStart(3, "0");
  await storeSecret(send, ids, secret);
  await storeMirror(send, server.url, secret);
  for (const agent of agents) await registerSecret(sender(agent), secret);
  return secret;
}

beforeAll(async () => {
  await until("both agents serve", () => sender(client)("GET agent/connect/ca/leaf/vault"), {
    explain: outputs(agents),
  });
  // A peering token names the servers of the catalog.
  await until("the server is registered", async () => "Node" in (await send("GET catalog/node/server")));
  await send("PUT kv-history/rule", { Prefix: "" });
  ids = await createRows(send);
  await rotate();
});

async function tokenWith(Rules: string): Promise<{ policy: string; accessor: string; token: string }> {
  const { ID: policy = "" } = await send("PUT acl/policy", { Name: crypto.randomUUID(), Rules });
  const { AccessorID = "", SecretID = "" } = await send("PUT acl/token", { Policies: [{ ID: policy }] });
  return { policy, accessor: AccessorID, token: SecretID };
}

const named = ["key", "node", "service", "session", "event", "query", "agent"];
const onAllNames = named.map((kind) => `${kind}_prefix "" { policy = "write" }`).join("\n");
const onOtherSite = 'namespace "vault" { key_prefix "" { policy = "list" } }';
const onAll = `${onAllNames}\n${onOtherSite}\n${["acl", "operator", "keyring"].map((kind) => `${kind} = "write"`).join("\n")}`;

const readerOf = (token: string, name = "vault"): Reader =>
  new Reader({ agents, ids, token, name, resumeAt: "1" });

function revealing(seen: readonly Seen[], ...secrets: readonly string[]): readonly string[] {
  const found = seen.filter(({ text }) => secrets.some((secret) => reveals(text, secret)));
  return [...new Set(found.map(({ asked: request }) => request))];
}

test("every route and command is covered", () => {
  expect(unclassifiedRoutes()).toEqual([]);
  const commands = registry.map(({ name }) => name).filter((name) => childrenOf(name).length === 0);
  const known = new Set([...Object.keys(commandReads(ids, "")), ...otherCommands]);
  expect(commands.filter((name) => !known.has(name))).toEqual([]);
});

test("with permission, every read reveals the secret or is known to show no such field", async () => {
  const seen = await readerOf((await tokenWith(onAll)).token).readAll();
  const shown = seen.filter(({ text }) => reveals(text, secretPrefix) || reveals(text, listedName));
  const silent = new Set(seen.map(({ covers }) => covers));
  for (const { covers } of shown) silent.delete(covers);
  expect([...silent].sort()).toEqual(withoutSecret.toSorted());
  const withToken = seen.filter(({ text }) => reveals(text, sourceToken)).map(({ covers }) => covers);
  expect([...new Set(withToken)]).toEqual(["GET /v1/snapshot"]);
});

test.each([
  ["a purge", "PUT kv-history/purge?key=vault/&recurse", undefined],
  [
    "turning the history off",
    "PUT kv-history/limits",
    { Rules: [{ Prefix: "" }, { Prefix: "vault/", MaxVersions: 0 }] },
  ],
])("no earlier value is readable after %s", async (_, line, body) => {
  const [earlier, unrecorded] = ["purged-value", "replaced-val"];
  const writeAndReplace = async (value: string): Promise<Reader> => {
    const { headers } = await server.send("/v1/kv/?keys", { headers: { "X-Consul-Token": root } });
    for (const one of [value, secretPrefix]) await send("PUT kv/vault/password", one);
    return new Reader({
      agents,
      ids,
      token: root,
      name: "vault",
      resumeAt: headers.get("X-Consul-Index") ?? "",
    });
  };
  const reader = await writeAndReplace(earlier);
  expect(revealing(await reader.topics(client), earlier)).toHaveLength(3);
  await send(line, body);
  expect(revealing(await reader.readAll(), earlier)).toEqual([]);
  if (body === undefined) return;
  const later = await writeAndReplace(unrecorded);
  expect(revealing(await later.topics(client), unrecorded)).toEqual([]);
  await send(line, { Rules: [{ Prefix: "" }] });
  expect(revealing(await later.topics(client), unrecorded)).toEqual([]);
});

test.each(["policy is emptied", "token is deleted"])("nothing is readable after the %s", async (how) => {
  const { policy, accessor, token } = await tokenWith(onAll);
  using reader = readerOf(token);
  await reader.readAll();
  await reader.startWaiting();
  if (how === "token is deleted") await send(`DELETE acl/token/${accessor}`);
  else await send(`PUT acl/policy/${policy}`, { Name: policy, Rules: "" });
  const headers = { "X-Consul-Token": token };
  await until(
    "the client's cache expires",
    async () => (await client.send("/v1/agent/self", { headers })).status === 403,
  );
  const secret = await rotate();
  expect(revealing(await reader.readAll(), secretPrefix, listedName)).toEqual([]);
  expect(revealing(reader.waiting, secret)).toEqual([]);
});

test("a gained permission delivers the rows to waiting queries and open streams", async () => {
  const onKeys = (policy: string): string =>
    `key_prefix "" { policy = "list" } key_prefix "vault/" { policy = "${policy}" }`;
  const { policy, token } = await tokenWith(onKeys("deny"));
  const headers = { "X-Consul-Token": token };
  const index = (await client.send("/v1/kv/?recurse", { headers })).headers.get("X-Consul-Index");
  const waiting = client.send(`/v1/kv/?recurse&index=${index}`, { headers });
  const stream = await fetch(`${client.url}/v1/stream?topic=kv:`, { headers });
  // A change that leaves the result as it is does not end the wait.
  for (const Rules of [`${onKeys("deny")} operator = "read"`, onKeys("read")])
    await send(`PUT acl/policy/${policy}`, { Name: policy, Rules });
  expect((await waiting).text).toContain(listedName);
  let text = "";
  for await (const part of stream.body as ReadableStream<Uint8Array>) {
    text += new TextDecoder().decode(part);
    if (text.includes(listedName)) break;
  }
  expect(text).toMatch(new RegExp(`"reset":true[^]*${listedName}`, "u"));
});

test("a rule that denies a name covers the same rows in another letter case", async () => {
  const denied = named.map((kind) => `${kind}_prefix "vault" { policy = "deny" }`).join("\n");
  const { token } = await tokenWith(`${onAllNames}\n${denied}`);
  await until("the coordinate is stored", () => send("GET coordinate/node/vault"));
  const seen = await readerOf(token, "VAULT").readAll();
  expect(revealing(seen, secretPrefix, listedName)).toEqual([]);
  // The stored spelling shows that a row was read. These name it to any caller, in any spelling.
  const naming = ["GET /v1/agent/metrics", "GET /v1/query/{id}/execute"];
  const responded = seen.filter(
    ({ covers, text }) => !naming.includes(covers) && !text.includes("Permission denied"),
  );
  expect(revealing(responded, "vault")).toEqual([]);
});

test("with enable_key_list_policy, reading keys does not allow listing them", async () => {
  const { token } = await tokenWith('key_prefix "" { policy = "read" }');
  const seen = await readerOf(token).readAll();
  expect(revealing(seen, secretPrefix)).toContain("server: GET /v1/kv/vault/password?raw ");
  expect(revealing(seen, listedName, `vault/${secretPrefix}`)).toEqual([]);
});
