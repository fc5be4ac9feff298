/** Under default settings, no response and no later snapshot holds a value that was replaced or deleted. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { startEtcd } from "../../tools/harness/etcd-server.ts";
import { fast, outputs, voters, write } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { hasEtcd } from "../etcd/nodes.ts";

/** Its length is a multiple of three, so its Base64 does not depend on what follows. */
const marker = "marker-of-a-secret";
const cluster = new Cluster(loopbackNetwork(5));
let client: ClusterAgent;
let other: ClusterAgent;

function start(name: string, host: number, ...args: readonly string[]): ClusterAgent {
  return cluster.start({ name, host, args: [...fast(cluster), ...args] });
}

beforeAll(async () => {
  const server = start("server", 1, "-server", "-bootstrap");
  client = start("client", 2, `-retry-join=${server.address}`);
  other = start("other", 3, "-server", "-bootstrap");
  await Promise.all([client, other].map((agent) => write(agent, "ready", "")));
});
afterAll(() => cluster[Symbol.asyncDispose]());

async function send(agent: ClusterAgent, line: string, body: unknown = ""): Promise<string> {
  const [method = "", path] = line.split(" ");
  const sent = typeof body === "string" ? body : JSON.stringify(body);
  const { status, text } = await agent.send(`/v1/${path}`, { method, ...(sent !== "" && { body: sent }) });
  expect(`${status} ${text}`, line).toStartWith("200");
  return text;
}

async function run(agent: ClusterAgent, line: string): Promise<string> {
  const { code, stdout, stderr } = await agent.cli(...line.split(" "));
  return `${code} ${stdout}${stderr}`;
}

/** Writes the marker under a prefix, and removes it in each way. Returns an index at which it was stored. */
async function writeAndRemove(agent: ClusterAgent, prefix: string, ns = "default"): Promise<string> {
  const put = (name: string, query = "", value = marker) =>
    send(agent, `PUT kv/${prefix}${name}?ns=${ns}&${query}`, value);
  const { Config } = await agent.json<{ Config: { NodeName: string } }>("/v1/agent/self");
  await until(
    "the node's registration",
    async () => (await agent.json(`/v1/catalog/node/${Config.NodeName}`)) !== null,
  );
  const session = { Behavior: "delete", NodeChecks: [], LockDelay: "0s" };
  const { ID } = JSON.parse(await send(agent, `PUT session/create?ns=${ns}`, session));
  for (const name of ["replaced", "deleted", "tree/a", "txn", "locked"]) await put(name);
  await put("repeated", `idempotency-key=${prefix}`);
  await put("locked", `acquire=${ID}`);
  const index = (await agent.send(`/v1/kv/${prefix}?keys&ns=${ns}`)).headers.get("x-consul-index") ?? "";

  await put("expired", "ttl=1ms");
  for (const name of ["replaced", "repeated"]) await put(name, "", "harmless");
  await send(agent, `DELETE kv/${prefix}deleted?ns=${ns}`);
  await send(agent, `DELETE kv/${prefix}tree/?recurse&ns=${ns}`);
  await send(agent, `PUT txn?ns=${ns}`, [{ KV: { Verb: "delete", Key: `${prefix}txn` } }]);
  await send(agent, `PUT session/destroy/${ID}?ns=${ns}`);
  await until("two keys remain", async () => (await keysOf(agent, prefix, ns)).length === 2);
  return index;
}

function keysOf(agent: ClusterAgent, prefix: string, ns = "default"): Promise<string[]> {
  return agent.json(`/v1/kv/${prefix}?keys&ns=${ns}`);
}

async function savedBytes(agent: ClusterAgent): Promise<string> {
  const file = join(cluster.folder, "saved.snap");
  expect(await run(agent, `snapshot save ${file}`)).toStartWith("0 ");
  return gunzipSync(readFileSync(file)).toString("latin1");
}

/** Returns the start of a stream, through its first event. */
async function firstEvents(agent: ClusterAgent, query: string): Promise<string> {
  let text = "";
  for await (const chunk of (await fetch(`${agent.url}/v1/stream?${query}`)).body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes(btoa("harmless"))) break;
  }
  return text;
}

/** Names the reads that show the marker. */
async function leaks(agent: ClusterAgent, { prefix = "", index = "", ns = "default" }): Promise<string[]> {
  const names = ["replaced", "deleted", "tree/a", "txn", "locked", "repeated", "expired"];
  const found = new Map([["snapshot", await savedBytes(agent)]]);
  found.set("stream", await firstEvents(agent, `topic=kv:${prefix}&index=${Number(index) - 7}&ns=${ns}`));
  const paths = [
    ...names.flatMap((name) => [`kv/${prefix}${name}?versions&values`, `kv/${prefix}${name}?at=${index}`]),
    `kv/${prefix}?recurse&at=${index}`,
    `kv/${prefix}?deleted&all`,
    "activity?kind=key",
  ];
  for (const path of paths) found.set(path, (await agent.send(`/v1/${path}&ns=${ns}`)).text);
  return [...found].flatMap(([name, text]) =>
    text.includes(marker) || text.includes(btoa(marker)) ? name : [],
  );
}

async function expectErased(agent: ClusterAgent, prefix: string, ns = "default"): Promise<void> {
  const index = await writeAndRemove(agent, prefix, ns);
  expect(await leaks(agent, { prefix, index, ns })).toEqual([]);
  expect(await agent.json(`/v1/kv/${prefix}deleted?versions&ns=${ns}`)).toMatchObject([
    { Operation: "delete", Time: expect.any(String) },
    { Operation: "set", ValueOmitted: true },
  ]);
}

test("in a new cluster", () => expectErased(client, "new/"));

test("in a namespace", async () => {
  await send(client, "PUT namespace", { Name: "team" });
  await expectErased(client, "app/", "team");
});

test("after limits without a rule for all keys", async () => {
  await send(client, "PUT kv-history/limits", { Rules: [{ Prefix: "elsewhere/" }] });
  await expectErased(client, "limited/");
});

test("at a mirror", async () => {
  await send(client, "PUT kv/hub/replaced", marker);
  await send(other, "PUT mirror/m", { From: [client.url], Prefix: "hub/" });
  const copy = "/v1/kv/hub/replaced?raw";
  await until("the copy", async () => (await other.send(copy)).text === marker);
  const index = (await other.send(copy)).headers.get("x-consul-index") ?? "";
  await send(client, "PUT kv/hub/replaced", "harmless");
  await until("the new copy", async () => (await other.send(copy)).text === "harmless");
  expect(await leaks(other, { prefix: "hub/", index })).toEqual([]);
});

test("after a restore of an earlier release's snapshot", async () => {
  const file = join(import.meta.dirname, "../data-formats/format-4.snap");
  expect(await run(other, `snapshot restore ${file}`)).toStartWith("0 ");
  await write(other, "ready", "");
  await expectErased(other, "restored/");
  expect(await run(other, "kv keep")).toMatch(/^"" +changes only +720h0m0s +-$/mu);
});

test.skipIf(!hasEtcd)("with the log in etcd", async () => {
  await using etcd = await startEtcd();
  const server = start("etcd", 4, "-server", "-consensus=etcd", `-etcd-endpoint=${etcd.endpoints.join()}`);
  await until("a voter", async () => (await voters(server)).length === 1, { explain: outputs([server]) });
  await write(server, "ready", "");
  await expectErased(server, "etcd/");
  await server.end("SIGKILL");
});

test("kv keep turns the values of a prefix on, and erases them again in every namespace", async () => {
  await send(client, "PUT kv/kept/early", "1");
  await send(client, "DELETE kv/kept/early");
  for (const line of ["kv revert kept/early", "kv revert -deleted kept/"]) {
    expect(await run(client, line)).toMatch(/^1 .*not kept.*snapshot restore.*kv keep PREFIX/su);
  }

  for (const words of ["-versions=5 -max-age=2h kept/", "-versions=3 kept/", "kept/"]) {
    expect(await run(client, `kv keep ${words}`)).toStartWith("0 Success!");
  }
  expect(await run(client, "kv keep")).toMatch(/^"kept\/" +3 values +2h0m0s +-$/mu);
  expect(await run(client, "operator security")).toMatch(/Key history .* under "elsewhere\/", "kept\/"$/mu);
  const reads = { prefix: "kept/", index: await writeAndRemove(client, "kept/", "team"), ns: "team" };
  expect(await leaks(client, reads)).toContainValues(["snapshot", "stream", "kv/kept/txn?versions&values"]);

  expect(await run(client, "kv keep -versions=0 kept/")).toStartWith("0 Success!");
  expect(await leaks(client, reads)).toEqual([]);
});
