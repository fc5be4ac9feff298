/**
 * Sends the largest requests of every route in the API table, without a token, to a server with a full store. Each must
 * be refused or answered within a budget of CPU time and memory. Both come from `/proc`, so a busy machine does not
 * change them. The CPU budget grows on a slow processor.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Parameter } from "../../src/wire/api/operation.ts";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { httpsFor } from "../../tools/harness/http2-proxy.ts";
import { GrpcClient } from "../support/grpc-client.ts";
import { largestRequests, type LargeRequest } from "../support/largest-requests.ts";

/** About three times the cost of the largest request that must be decoded before it can be authorized. */
const cpuMsAtLeast = 600;
/** The same as a share of the time that filling the store takes. */
const shareOfFilling = 0.25;
/** A request that exceeds the budget by less than this factor is measured again. */
const noiseFactor = 2;
const attemptsMax = 3;
const grownMbMax = 100;
const root = "11111111-1111-4111-8111-111111111111";
const keyCount = 60_000;
const nodeCount = 4_000;
const objectCount = 200;
/** A few rights, so that requests also get past the first permission check. */
const anonymousRules = `
  key_prefix "own/" { policy = "write" }
  mesh = "read"
  service "own" { policy = "read" }
  node_prefix "node-1" { policy = "read" }`;

let agent: AgentProcess;
let dataDir: string;
let cpuMsMax = cpuMsAtLeast;
/** A stream position before the catalog was filled. */
let resumeAt = "";

async function put(path: string, body: unknown, method = "PUT"): Promise<void> {
  const options = { method, headers: { "X-Consul-Token": root }, body: JSON.stringify(body) };
  const response = await fetch(`${agent.httpUrl}/v1/${path}`, options);
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${text}`);
}

async function transact(count: number, opsOf: (at: number) => readonly object[]): Promise<void> {
  const ops = Array.from({ length: count }, (_, at) => opsOf(at)).flat();
  for (let at = 0; at < ops.length; at += 128) await put("txn", ops.slice(at, at + 128));
}

/** Half of the keys are deleted, and so fill the history. */
async function fillStore(): Promise<void> {
  await put("acl/policy", { Name: "anonymous", Rules: anonymousRules });
  await put("acl/token/00000000-0000-0000-0000-000000000002", { Policies: [{ Name: "anonymous" }] });
  const Value = btoa("v".repeat(100));
  await transact(keyCount, (at) => [{ KV: { Verb: "set", Key: `${at % 2 ? "key" : "gone"}/${at}`, Value } }]);
  await put("kv/gone/?recurse", undefined, "DELETE");
  await put("kv/own/start", "");
  resumeAt = (await fetch(`${agent.httpUrl}/v1/kv/own/start`)).headers.get("X-Consul-Index") ?? "";
  await transact(nodeCount, (at) => {
    const [Node, ID] = [`node-${at}`, at % 2 === 0 ? "own" : `service-${at % objectCount}`];
    const Check = { Node, CheckID: "c", ServiceID: ID, Status: "passing", Output: "ok ".repeat(30) };
    return [
      { Node: { Verb: "set", Node: { Node, Address: "192.0.2.1", Meta: { k0: "v" } } } },
      { Service: { Verb: "set", Node, Service: { ID, Service: ID, Tags: ["v0"] } } },
      { Check: { Verb: "set", Check } },
    ];
  });
  const each = (write: (name: string) => Promise<void>): Promise<unknown> =>
    Promise.all(Array.from({ length: objectCount }, (_, at) => write(`service-${at}`)));
  await each((Name) => put("session/create", { Name, Node: "node-0", NodeChecks: [] }));
  await each((Name) => put("acl/token", { ServiceIdentities: [{ ServiceName: Name }] }));
  await each((Name) => put("query", { Name, Service: { Service: Name } }, "POST"));
  await each((Name) => put("config", { Kind: "service-defaults", Name }));
  await each((Name) =>
    put("config", { Kind: "service-intentions", Name, Sources: [{ Name: "own", Action: "allow" }] }),
  );
}

const procFile = (name: string): string => `/proc/${agent.pid}/${name}`;

/** Returns the CPU time of the main thread, which holds the state and so can stall every client. */
function cpuMs(): number {
  return Number(readFileSync(procFile(`task/${agent.pid}/schedstat`), "utf8").split(" ")[0]) / 1e6;
}

function peakMb(): number {
  return Number(/VmHWM:\s+(\d+)/u.exec(readFileSync(procFile("status"), "utf8"))?.[1]) / 1024;
}

/** Resolves to the status line when the response has ended, or when a stream has gone quiet. */
function send(method: string, { target, body = "" }: LargeRequest): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  const socket = connect(Number(new URL(agent.httpUrl).port), "127.0.0.1");
  let head = "";
  let quiet: ReturnType<typeof setTimeout> | undefined;
  socket.write(
    `${method} ${target} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n`,
  );
  let sent = 0;
  const sendBody = (): void => {
    while (sent < body.length && head === "") if (!socket.write(body.slice(sent, (sent += 262_144)))) return;
  };
  socket.on("drain", sendBody);
  sendBody();
  socket.on("data", (bytes: Buffer) => {
    head ||= bytes.toString("latin1", 0, 1_000);
    clearTimeout(quiet);
    if (head.includes("text/event-stream")) quiet = setTimeout(() => socket.destroy(), 200);
  });
  socket.on("end", () => socket.destroy()).on("error", () => undefined);
  socket.on("close", () => resolve(head.split("\r")[0] ?? ""));
  return promise;
}

/**
 * Describes the cost of a request if it exceeds the budget. `sendRequest` resolves to the status, or "" for none.
 *
 * A garbage collection or a Raft snapshot may coincide with a request, and a reset may overtake the refusal of a body.
 */
async function excessOf(title: string, sendRequest: () => Promise<string>): Promise<string | undefined> {
  for (let attempt = 1; ; attempt += 1) {
    // Resets the peak to the current size.
    writeFileSync(procFile("clear_refs"), "5");
    const [cpuBefore, peakBefore] = [cpuMs(), peakMb()];
    const status = await sendRequest();
    const [cpu, grown] = [cpuMs() - cpuBefore, peakMb() - peakBefore].map(Math.round) as [number, number];
    const share = Math.max(cpu / cpuMsMax, grown / grownMbMax);
    if (share <= 1 && status !== "") return undefined;
    if (share > noiseFactor || attempt === attemptsMax)
      return `${title}: ${cpu} ms, ${grown} MB, ${status || "no response"}`;
  }
}

const manyNames = Array.from({ length: 2_000 }, (_, at) => `n${at}`);
const ops = (op: object): string => JSON.stringify(Array.from({ length: 128 }, () => op));

/** Requests whose cost comes from what their values mean, which the table does not say. */
const meaningful = (): Readonly<Record<string, readonly LargeRequest[]>> => ({
  "PUT /v1/txn": [
    { title: "all keys", target: "/v1/txn", body: ops({ KV: { Verb: "get-tree", Key: "key/" } }) },
    {
      title: "all keys, with a write",
      target: "/v1/txn",
      body: ops({ KV: { Verb: "get-tree", Key: "key/" } }).replace(
        '"get-tree","Key":"key/"',
        '"set","Key":"own/a"',
      ),
    },
  ],
  "GET /v1/stream": [
    { title: "one topic, repeated", target: `/v1/stream?${"topic=kv:&".repeat(256)}` },
    ...["health:service-", "transitions:service/service-", "kv:key/", "folder:key/"].map((kind) => ({
      title: `${kind}, resumed`,
      target: `/v1/stream?index=${resumeAt}${Array.from({ length: 256 }, (_, at) => `&topic=${kind}${at}`).join("")}`,
    })),
    {
      title: "nested topics",
      target: `/v1/stream?${["", "k", "ke", "key", "key/"].map((prefix) => `topic=kv:${prefix}`).join("&")}`,
    },
  ],
  "GET /v1/connect/intentions/match": [
    { title: "many names", target: `/v1/connect/intentions/match?by=source${"&name=own".repeat(1_000)}` },
  ],
  "PUT /api/multicluster/v2/exportedservices/{name}": [
    {
      title: "many services and peers",
      target: "/api/multicluster/v2/exportedservices/any",
      body: JSON.stringify({ data: { services: manyNames, consumers: manyNames.map((peer) => ({ peer })) } }),
    },
  ],
  "PUT /v1/kv-history/purge": [{ title: "missing key", target: "/v1/kv-history/purge?key=own/none" }],
  "GET /v1/kv/{key}": [
    { title: "search", target: "/v1/kv/?match=none&values" },
    { title: "long separator", target: `/v1/kv/?keys&separator=${"k".repeat(500_000)}` },
  ],
  "PUT /v1/event/fire/{name}": [
    {
      title: "costly pattern",
      target: `/v1/event/fire/any?node=${encodeURIComponent(`(?i)${"[B-\\x{1E942}]".repeat(2_000)}`)}`,
    },
  ],
});

describe.skipIf(process.platform !== "linux")("the largest anonymous requests stay within the budget", () => {
  beforeAll(async () => {
    dataDir = mkdtempSync(join(tmpdir(), "bounds-"));
    const acl = `acl { enabled = true, default_policy = "deny", tokens { initial_management = "${root}" } }`;
    agent = await startAgent(undefined, {
      dataDir,
      https: httpsFor(import.meta.url),
      extra: [`-hcl=${acl}`, "-hcl=limits { http_max_conns_per_client = 500 }"],
    });
    const startMs = cpuMs();
    await fillStore();
    cpuMsMax = Math.max(cpuMsAtLeast, (cpuMs() - startMs) * shareOfFilling);
  }, 180_000);

  afterAll(async () => {
    await agent[Symbol.asyncDispose]();
    rmSync(dataDir, { recursive: true, force: true });
  });

  const seen = new Set<Parameter>();
  test.each(areas.flatMap(entriesOf).map((entry) => [`${entry.method} ${entry.path}`, entry] as const))(
    "%s",
    async (name, entry) => {
      const excessive: string[] = [];
      const names = ["own", "", "any"];
      for (const request of [...largestRequests(entry, { names, seen }), ...(meaningful()[name] ?? [])]) {
        const cost = await excessOf(request.title, () => send(entry.method, request));
        if (cost !== undefined) excessive.push(cost);
      }
      expect(excessive).toEqual([]);
    },
    180_000,
  );

  test.each([
    "/grpc.health.v1.Health/Check",
    "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources",
    "/hashicorp.consul.internal.peerstream.PeerStreamService/StreamResources",
  ])(
    "gRPC %s",
    async (path) => {
      using client = new GrpcClient(agent.grpcPort);
      const emptyFields = Buffer.alloc(8_000_000, Uint8Array.of(0x1a, 0));
      expect(
        await excessOf(path, () => client.call(path, emptyFields).then(() => "OK", String)),
      ).toBeUndefined();
    },
    180_000,
  );

  test("RPC", async () => {
    const text = (word: string): Uint8Array => Buffer.from([0xa0 + word.length, ...Buffer.from(word)]);
    const header = [Uint8Array.of(0, 0x81), text("ServiceMethod"), text("Catalog.Register")];
    const emptyChecks = [
      Uint8Array.of(0x81),
      text("Checks"),
      Uint8Array.of(0xdd, 0, 0x20, 0, 0),
      Buffer.alloc(0x20_0000, 0x80),
    ];
    const sendRequest = (): Promise<string> =>
      new Promise((resolve) => {
        const socket = connect(agent.dnsPort + 1, "127.0.0.1");
        socket.on("data", () => socket.destroy()).on("error", () => undefined);
        socket.on("close", () => resolve("closed")).write(Buffer.concat([...header, ...emptyChecks]));
      });
    expect(await excessOf("empty checks", sendRequest)).toBeUndefined();
  }, 180_000);

  test("a long request is not retained by the agent cache", async () => {
    const cacheHeader = async (name: string): Promise<string | null> =>
      (await fetch(`${agent.httpUrl}/v1/catalog/service/${name}?cached`)).headers.get("X-Cache");
    expect([await cacheHeader("short"), await cacheHeader("x".repeat(5_000))]).toEqual(["MISS", null]);
  });
});
