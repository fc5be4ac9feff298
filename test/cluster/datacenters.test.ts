/** Two WAN-federated datacenters: either one forwards requests to the other. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { productionWanGossip, startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

let here: AgentProcess;
let there: AgentProcess;

const send = async (path: string, body?: string): Promise<string> => {
  const response = await fetch(here.httpUrl + path, body === undefined ? {} : { method: "PUT", body });
  return response.text();
};

beforeAll(async () => {
  here = await startAgent([program], { extra: [productionWanGossip] });
  there = await startAgent([program], { extra: ["-datacenter=dc2", productionWanGossip], nodeName: "n2" });
  const members = (await (await fetch(`${there.httpUrl}/v1/agent/members?wan=1`)).json()) as readonly {
    readonly Port: number;
  }[];
  await send(`/v1/agent/join/127.0.0.1:${members[0]?.Port}?wan=1`, "");
  await until("both datacenters are known", async () =>
    (await send("/v1/catalog/datacenters")).includes("dc2"),
  );
}, 120_000);

afterAll(async () => {
  await here[Symbol.asyncDispose]();
  await there[Symbol.asyncDispose]();
});

test("keys, services and names of the other datacenter", async () => {
  expect(await send("/v1/kv/far?dc=dc2", "away")).toContain("true");
  expect(await (await fetch(`${there.httpUrl}/v1/kv/far?raw`)).text()).toBe("away");
  expect(await send("/v1/kv/far?raw&dc=dc2")).toBe("away");
  expect(await send("/v1/kv/far?raw")).toBe("");
  expect(await send("/v1/catalog/nodes?dc=dc2")).toContain('"n2"');
  expect(await send("/v1/catalog/nodes?dc=nowhere")).toBe("No path to datacenter");
});

test("a blocking query wakes on a change in the other datacenter", async () => {
  const { headers } = await fetch(`${here.httpUrl}/v1/kv/far?dc=dc2`);
  const waiting = send(`/v1/kv/far?dc=dc2&raw&wait=60s&index=${headers.get("x-consul-index")}`);
  await fetch(`${there.httpUrl}/v1/kv/far`, { method: "PUT", body: "new" });
  expect(await waiting).toBe("new");
});

test("a snapshot of the other datacenter", async () => {
  const response = await fetch(`${here.httpUrl}/v1/snapshot?dc=dc2`);
  expect(response.status).toBe(200);
  expect((await response.arrayBuffer()).byteLength).toBeGreaterThan(1_000);
});

test("the load of the other datacenter", async () => {
  await send("/v1/kv/counted?dc=dc2", "");
  const report = await send("/v1/operator/load?dc=dc2");
  expect(JSON.parse(report)).toMatchObject({ Agents: [{ Name: "n2", Error: "" }] });
  expect(report).toContain('"KVS.Apply"');
});
