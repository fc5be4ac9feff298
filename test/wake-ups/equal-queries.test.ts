/** Equal blocking queries at a server and at a client agent, with ACLs and namespaces. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster } from "../../tools/harness/cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { ApiCaller } from "../support/api-caller.ts";

const slowMs = 120_000;
const count = 30;
const secret = "3a5ebf6b-ca6f-1e4f-9f0d-f0a4c4b6e0c5";
const cluster = new Cluster(loopbackNetwork(2));
const acl = `-hcl=acl { enabled = true default_policy = "deny" tokens { agent = "${secret}" initial_management = "${secret}" } }`;
const metrics = '-hcl=telemetry { prometheus_retention_time = "1h", disable_hostname = true }';
const server = cluster.start({ name: "server", host: 1, args: ["-server", "-bootstrap", acl, metrics] });
const client = cluster.start({
  name: "client",
  host: 2,
  args: [`-retry-join=${server.address}`, "-retry-interval=200ms", acl],
});
const atServer = new ApiCaller({ httpUrl: server.url }, secret);

beforeAll(() => new ApiCaller({ httpUrl: client.url }, secret).until("PUT kv/a", /^200/u), slowMs);
afterAll(() => cluster[Symbol.asyncDispose]());

async function blockingCount(): Promise<number> {
  const text = await atServer.send("GET agent/metrics?format=prometheus");
  return Number(/^consul_rpc_queries_blocking\S* (\d+)/mu.exec(text)?.[1] ?? 0);
}

/** Writes a key, and returns the query that waits for its change. */
async function prepare(key: string): Promise<string> {
  await atServer.json(`PUT ${key}`, 1);
  const [entry] = await atServer.json<{ ModifyIndex: number }[]>(`GET ${key}`);
  return `GET ${key}&raw&index=${entry?.ModifyIndex}`;
}

const sendAll = (caller: ApiCaller, line: string): Promise<string[]> =>
  Promise.all(Array.from({ length: count }, () => caller.send(line)));

describe.each([
  ["server", server, count],
  ["client", client, 3],
] as const)("at a %s", (Name, { url }, gauge) => {
  const root = new ApiCaller({ httpUrl: url }, secret);
  const key = `kv/a?ns=${Name}`;
  beforeAll(() => atServer.json("PUT namespace", { Name }), slowMs);

  test(
    "a write wakes all, and a revoked token ends all",
    async () => {
      const reader = await root.withNewToken({ Policies: [{ Name: "global-management" }] });
      const { AccessorID } = await reader.json("GET acl/token/self");
      for (const [change, reply] of [
        [`PUT ${key}`, /^200 2$/u],
        [`DELETE acl/token/${AccessorID}`, /^403 .*ACL not found/u],
      ] as const) {
        const before = await blockingCount();
        const line = await prepare(key);
        const replies = sendAll(reader, line);
        await until("the queries block", async () => (await blockingCount()) >= before + gauge);
        expect(await blockingCount()).toBeLessThan(before + gauge + count / 2);
        await atServer.json(change, 2);
        for (const one of [await reader.send(line), ...(await replies)]) expect(one).toMatch(reply);
      }
    },
    slowMs,
  );

  test(
    "a namespace's rate counts each",
    async () => {
      const line = await prepare(key);
      await atServer.json(`PUT namespace/${Name}`, { Name, Quota: { RequestsPerSecond: 4 } });
      const replies = await sendAll(root, `${line}&wait=200ms`);
      expect(replies.filter((reply) => reply === "200 1").length).toBeGreaterThanOrEqual(4);
      expect(replies).toContainEqual(expect.stringMatching(/^429 /u));
    },
    slowMs,
  );
});
