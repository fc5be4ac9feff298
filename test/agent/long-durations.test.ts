/** Durations beyond 2^31 ms, at which a runtime's own timer fires at once, and beyond 2^53 ns. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { once } from "node:events";
import { connect } from "node:http2";
import { allKeys } from "../../src/config/keys/keys.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/consul.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";

const year = "8760h";
const yearMs = 8_760 * 3_600_000;
/** Keys that have a lower maximum, need another system, or would delay the start or the stop by a year. */
const skippedKeys =
  /^(?:gossip_|etcd\.|auto_config\.|consul\.raft\.)|^advertise_reconnect_timeout$|leave_drain_time/u;

let agent: AgentProcess;

beforeAll(async () => {
  const settings = allKeys
    .filter(({ type, path }) => type === "duration" && !skippedKeys.test(path))
    .map(({ path }) => path.split(".").reduceRight((inner, name) => `{ ${name} = ${inner} }`, `"${year}"`));
  agent = await startAgent(undefined, {
    https: "proxy",
    extra: ["-enable-script-checks", ...settings.map((one) => `-hcl=${one.slice(1, -1)}`)],
  });
});

afterAll(() => agent[Symbol.asyncDispose]());

test("an agent whose durations are all a year serves HTTPS and gRPC", async () => {
  const grpc = connect(`http://127.0.0.1:${agent.grpcPort}`);
  await once(grpc, "remoteSettings");

  const url = `${agent.httpUrl}/v1/kv/long`;
  await fetch(url, { method: "PUT", body: "old" });
  const index = (await fetch(url)).headers.get("X-Consul-Index");
  const blocked = fetch(`${url}?raw&index=${index}&wait=${year}`);
  await fetch(`${url}?index=${index}&wait=100ms`);
  await fetch(url, { method: "PUT", body: "new" });

  expect(await (await blocked).text()).toBe("new");
  expect(grpc.destroyed).toBe(false);
  grpc.destroy();
  expect(agent.output()).not.toContain("TimeoutOverflowWarning");
});

test("the client library accepts a timeout of a year", async () => {
  await using consul = new Consul({ address: agent.httpUrl, timeoutMs: yearMs });
  expect(await consul.instances("absent")).toEqual([]);
});

test("a script check with a timeout of a year runs to its end", async () => {
  const check = { Name: "slow", Args: ["sh", "-c", "sleep 0.05; echo done"], Interval: "1s", Timeout: year };
  await fetch(`${agent.httpUrl}/v1/agent/check/register`, { method: "PUT", body: JSON.stringify(check) });

  const read = async () =>
    (await fetch(`${agent.httpUrl}/v1/agent/checks`)).json() as Promise<{ slow: { Output: string } }>;
  await until("the first result", async () => (await read()).slow.Output !== "");
  expect(await read()).toMatchObject({ slow: { Status: "passing", Output: "done\n" } });
});
