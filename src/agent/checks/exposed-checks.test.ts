import { afterEach, beforeEach, expect, test } from "bun:test";
import type { CheckType } from "../../wire/definitions/check.ts";
import { ConnectProxyConfig, ExposeConfig } from "../../wire/definitions/proxy.ts";
import type { ServiceDefinition } from "../../wire/definitions/service.ts";
import { addService, testAgent, type TestAgent } from "../testing/kit.ts";

let world: TestAgent;
let requests: string[];
const record =
  (status: number) =>
  (probe: {
    readonly url?: string;
    readonly address?: string;
    readonly service?: string;
  }): Promise<never> => {
    requests.push(probe.url ?? `${probe.address}/${probe.service}`);
    return Promise.reject(new Error(String(status)));
  };

beforeEach(() => {
  requests = [];
  const exposedPorts = { min: 21_500, max: 21_501 };
  world = testAgent({ settings: { exposedPorts }, io: { http: record(1), grpc: record(2) } });
});
afterEach(() => world.agent.registrar.stop());

function register(
  service: Partial<ServiceDefinition>,
  checks: readonly Partial<CheckType>[] = [],
): Promise<unknown> {
  return addService(
    world,
    service,
    checks.map((one) => ({ Interval: 10e9, ...one })),
  );
}

const proxy = (Checks: boolean, changes: Partial<ServiceDefinition> = {}): Promise<unknown> =>
  register({
    Kind: "connect-proxy",
    ID: "web-proxy",
    Name: "web-proxy",
    Port: 21_000,
    Proxy: ConnectProxyConfig.make({
      DestinationServiceName: "web",
      DestinationServiceID: "web",
      Expose: ExposeConfig.make({ Checks }),
    }),
    ...changes,
  });

/** Returns the targets of the next probes, and the exposed ports in the local state. */
async function checkRoutes(): Promise<readonly unknown[]> {
  requests = [];
  await world.clock.pass(10_000);
  const ports = world.agent.state.checksOf("web", false).map(({ ExposedPort }) => ExposedPort);
  return [[...new Set(requests)].toSorted(), ports];
}

const web = [
  { CheckID: "h", HTTP: "http://localhost:8080/health?full" },
  { CheckID: "g", GRPC: "localhost:9090/shop" },
];
const direct = [
  ["http://localhost:8080/health?full", "localhost:9090/shop"],
  [0, 0],
];
const led = [
  ["10.0.0.7:21501/shop", "http://10.0.0.7:21500/health?full"],
  [21_500, 21_501],
];

test("checks go through their service's proxy while it exposes them", async () => {
  await register({ ID: "web", Name: "web" }, web);
  expect(await checkRoutes()).toEqual(direct);
  await proxy(true, { Address: "10.0.0.7" });
  expect(await checkRoutes()).toEqual(led);
  const { registrar } = world.agent;
  const open = registrar.exposedChecks("web");
  expect(open.map(({ ProxyHTTP, ProxyGRPC }) => ProxyHTTP + ProxyGRPC)).toEqual([
    "http://10.0.0.7:21500/health?full",
    "10.0.0.7:21501/shop",
  ]);
  expect(registrar.exposedChecks("web")).toBe(open);
  await register({ ID: "web", Name: "web" }, web);
  expect(await checkRoutes()).toEqual(led);
  await proxy(false, { Address: "10.0.0.7" });
  expect(await checkRoutes()).toEqual(direct);
  await proxy(true, { Address: "10.0.0.7" });
  expect(await checkRoutes()).toEqual(led);
  await registrar.removeService("web-proxy");
  expect(await checkRoutes()).toEqual(direct);
  expect(registrar.exposedChecks("web")).toEqual([]);
});

test("a check probes the service directly if no port is left", async () => {
  await proxy(true, { Address: "::1" });
  await register({ ID: "web", Name: "web" }, [...web, { CheckID: "x", HTTP: "http://localhost:1" }]);
  expect(await checkRoutes()).toEqual([
    ["[::1]:21501/shop", "http://[::1]:21500/health?full", "http://localhost:1"],
    [21_500, 21_501, 0],
  ]);
  await world.agent.registrar.removeCheck("h");
  await register({ ID: "web", Name: "web" }, [{ CheckID: "x", HTTP: "http://localhost:1" }]);
  expect((await checkRoutes())[1]).toEqual([21_501, 21_500]);
});

test("an exposed check keeps the credentials of its URL", async () => {
  await register({ ID: "web", Name: "web" }, [{ CheckID: "h", HTTP: "http://u:p@localhost:8080/" }]);
  await proxy(true, { Address: "10.0.0.7" });
  expect(await checkRoutes()).toEqual([["http://u:p@10.0.0.7:21500/"], [21_500]]);
});
