import { expect, test } from "bun:test";
import { runFake, type FakeReply } from "./testing/fake-host.ts";

const json = (value: unknown): FakeReply => ({ body: JSON.stringify(value) });
const failed = (body: string): FakeReply => ({ status: 500, body });
const services = { "/v1/agent/services": json({ web: { Datacenter: "dc1" } }) };
const peers = (own: FakeReply, named: FakeReply): Record<string, FakeReply> => ({
  "/v1/status/peers": own,
  "/v1/status/peers?dc=dc2": named,
});

test.each<[string, string, Record<string, FakeReply>, "writes" | "warns" | "fails"]>([
  ["a service names it", "DC1", services, "writes"],
  ["a service names another", "dc2", services, "fails"],
  ["the servers differ", "dc2", peers(json(["a"]), json(["b"])), "fails"],
  ["it is unknown", "dc2", peers(json(["a"]), failed("No path to datacenter")), "fails"],
  ["a server has just joined", "dc2", peers(json(["a"]), json(["a", "b"])), "warns"],
  ["the second read fails", "dc2", peers(json(["a"]), failed("No cluster leader")), "warns"],
  ["the servers are down", "dc2", peers(failed("No known Consul servers"), json(["b"])), "warns"],
  ["no peers are known yet", "dc2", peers(json([]), json(["b"])), "warns"],
])("without agent:read, if %s, -datacenter=%s", async (...row) => {
  const [, datacenter, replies, result] = row;
  const argv = ["services", "deregister", `-datacenter=${datacenter}`, "-id=web"];
  const { exit, sent, stderr } = await runFake(argv, {
    respond: ({ method, target }) =>
      method === "PUT" ? {} : (replies[target] ?? replies[target.replace(/\?.*/u, "")] ?? { status: 403 }),
  });

  expect([exit, sent.at(-1)?.method]).toEqual(result === "fails" ? [1, "GET"] : [0, "PUT"]);
  expect(stderr.startsWith("Warning")).toBe(result === "warns");
});
