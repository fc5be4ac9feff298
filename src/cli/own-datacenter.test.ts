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

test.each([
  ["services register -datacenter=dc1 -name=web", 0, /^$/u],
  ["services register -datacenter=dc2 -name=web", 1, /^Cannot register a service in dc2/u],
  ["acl set-agent-token -datacenter=dc1 default a", 0, /^$/u],
  ["acl set-agent-token -datacenter=dc2 default a", 0, /^Warning: -datacenter is ignored/u],
])("at an agent of dc1, %s exits with %d", async (line, code, message) => {
  const { exit, sent, stderr } = await runFake(line.split(" "), {
    respond: ({ method, target }) => {
      if (method === "PUT") return {};
      return target.startsWith("/v1/agent/services") ? services["/v1/agent/services"] : { status: 403 };
    },
  });

  expect([exit, sent.some(({ method }) => method === "PUT")]).toEqual([code, code === 0]);
  expect(stderr).toMatch(message);
});

test.each([
  ["dc1", /^$/u],
  ["dc2", /^Warning: -datacenter is ignored/u],
])("at an agent of dc1, connect proxy -register -datacenter=%s registers", async (datacenter, message) => {
  const registered = new AbortController();
  const addresses = "-listen=127.0.0.1:1 -service-addr=127.0.0.1:2";
  const line = `connect proxy -register -datacenter=${datacenter} -service=web ${addresses}`;
  const { exit, stderr } = await runFake(line.split(" "), {
    interrupt: registered.signal,
    respond: ({ method, target }) => {
      if (method === "PUT") registered.abort();
      return target.startsWith("/v1/agent/services") ? services["/v1/agent/services"] : { status: 403 };
    },
  });

  expect([exit, stderr]).toEqual([0, expect.stringMatching(message)]);
});
