/** Tests the client behind a resolver that is slower than its timeouts. */
import { expect, spyOn, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { until } from "../../runtime/testing/until.ts";
import { Consul } from "../consul.ts";

const dns = process.getBuiltinModule("node:dns");

/** Answers each lookup after `delayMs`: with the error `code`, or else with the loopback address. */
function slowResolver(delayMs: number, code?: string) {
  const lookup = (host: string, options: { all?: boolean }, done: (...result: unknown[]) => void): void => {
    const error =
      code === undefined ? null : Object.assign(new Error(`getaddrinfo ${code} ${host}`), { code });
    const answer = options.all === true ? [[{ address: "127.0.0.1", family: 4 }]] : ["127.0.0.1", 4];
    setTimeout(() => done(error, ...answer), delayMs);
  };
  return spyOn(dns, "lookup").mockImplementation(lookup as never);
}

function serve() {
  const headers = { Connection: "close" };
  return Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => Response.json("leader", { headers }) });
}

test("a call whose timeout is shorter than each lookup succeeds when it is repeated", async () => {
  using _resolver = slowResolver(2_000);
  using agent = serve();
  await using consul = new Consul({ address: `a.test:${agent.port}`, timeoutMs: 1_000, retries: 0 });
  const call = (): Promise<boolean> => consul.get("/v1/status/leader").then(Boolean, () => false);

  expect(await call()).toBe(false);
  await until("a first response", call);
  await until("a response on a new connection", call);
}, 20_000);

test("a slow lookup is no missed ping if every agent has a name", async () => {
  using _resolver = slowResolver(2_500);
  using agent = serve();
  const address = ["a.test", "b.test"].map((host) => `${host}:${agent.port}`);
  await using consul = new Consul({ address, pingTimeoutMs: 600, retries: 0 });
  expect(await consul.get("/v1/status/leader")).toBe("leader");
}, 20_000);

test("a slow lookup does not delay the failover to an IP address", async () => {
  using _resolver = slowResolver(15_000, "EAI_AGAIN");
  using agent = serve();
  const address = ["a.test", "127.0.0.1"].map((host) => `${host}:${agent.port}`);
  await using consul = new Consul({ address, pingTimeoutMs: 600, timeoutMs: 10_000, retries: 0 });
  expect(await consul.get("/v1/status/leader")).toBe("leader");
}, 20_000);

test.each(["ENOTFOUND", "EAI_AGAIN"])("the message of a failed lookup names %s", async (code) => {
  using _resolver = slowResolver(0, code);
  await using consul = new Consul({ address: "a.test:8500", retries: 0 });
  expect(await rejection(consul.get("/v1/status/leader"))).toThrow(`${code} a.test:8500`);
});
