/** Sends HTTP/2 requests through a client agent, whose RPC connection has a budget of its own. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { connect, constants, type ClientHttp2Session } from "node:http2";
import { sendHttp2 } from "../../src/runtime/http/testing/http2.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster } from "../../tools/harness/cluster.ts";
import { httpsCertificates, httpsSettings } from "../../tools/harness/http2-proxy.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const cluster = new Cluster(loopbackNetwork(2));
const metrics = '-hcl=telemetry { prometheus_retention_time = "1h", disable_hostname = true }';
const server = cluster.start({ name: "server", host: 1, args: ["-server", "-bootstrap", metrics] });
const args = [
  `-retry-join=${server.address}`,
  "-retry-interval=200ms",
  `-hcl=${httpsSettings(cluster.folder, 8501)}`,
];
const client = cluster.start({ name: "client", host: 2, args });
let session: ClientHttp2Session;

beforeAll(async () => {
  await until("a write", async () => (await client.send("/v1/kv/a", { method: "PUT" })).status === 200);
  const options = { ca: httpsCertificates().authority.cert, servername: "localhost" };
  session = connect(`https://${client.address}:8501`, options).on("error", () => undefined);
}, 180_000);
afterAll(() => cluster[Symbol.asyncDispose]());

async function blockingCount(): Promise<number> {
  const { text } = await server.send("/v1/agent/metrics?format=prometheus");
  return Number(/^consul_rpc_queries_blocking\S* (\d+)/mu.exec(text)?.[1] ?? 0);
}

test("cancelled streams end their blocking queries on the server", async () => {
  const streams = Array.from({ length: 50 }, (_, at) =>
    session.request({ ":path": `/v1/kv/${at}?index=999999` }),
  );
  await until("the queries block", async () => (await blockingCount()) >= 50);
  for (const stream of streams) stream.close(constants.NGHTTP2_CANCEL);
  await until("the queries end", async () => (await blockingCount()) < 10);
}, 180_000);

test("one write wakes more large responses than the budgets hold, and all arrive", async () => {
  const index = String((await sendHttp2(session, "/v1/kv/a")).headers["x-consul-index"]);
  const value = randomBytes(500_000);
  const logStart = client.output().length;
  // Equal queries would share one reply.
  const watches = Array.from({ length: 200 }, async (_, at) =>
    (await sendHttp2(session, `/v1/kv/a?raw&index=${index}&wait=${300 + at}s`)).body.equals(value),
  );
  await until("the queries block", async () => (await blockingCount()) >= watches.length);
  await sendHttp2(session, "/v1/kv/a", { body: value });
  expect(await Promise.all(watches)).not.toContain(false);
  expect(client.output().slice(logStart)).not.toContain("RPC failed");
}, 180_000);

test.each(["max-age=5 stale-if-error=9", "max-age=5,stale-if-error=9"])(
  "accepts Cache-Control: %s",
  async (value) => {
    const headers = { "cache-control": value };
    expect((await sendHttp2(session, "/v1/catalog/services?cached", { headers })).status).toBe(200);
  },
);
