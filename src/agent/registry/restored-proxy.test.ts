import { expect, test } from "bun:test";
import { ConnectProxyConfig } from "../../wire/definitions/proxy.ts";
import { resolveServiceConfig } from "../../wire/rpc/config-entry-methods.ts";
import { NoServersError } from "../../wire/rpc/error-text.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { noServiceConfig, type ServiceConfigRequest } from "../../wire/structs/service-config.ts";
import { addService, FakeCatalog, MemoryFiles, testAgent } from "../testing/kit.ts";

const never = (): Promise<void> => new Promise(() => undefined);

class CatalogWithDefaults extends FakeCatalog {
  beforeDefaults = (): Promise<void> => Promise.resolve();

  override async call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    if (method.name !== resolveServiceConfig.name || this.failure) return super.call(method, request);
    await ((request as ServiceConfigRequest).MinQueryIndex > 0 ? never() : this.beforeDefaults());
    return { ...noServiceConfig, Index: 1, ProxyConfig: { protocol: "http" } } as R;
  }
}

/** Registers a proxy with `json` in its config. Returns its catalog row, and the agent's next run, unstarted. */
async function stoppedWithProxy(json = "1") {
  const catalog = new CatalogWithDefaults();
  const options = { catalog, files: new MemoryFiles(), settings: { centralServiceConfig: true } };
  const before = testAgent(options);
  await before.agent.start();
  const given = parseJsonText(`{"DestinationServiceName":"web","Config":{"own":${json}}}`);
  const proxy = ConnectProxyConfig.fromJson(given, "", "input");
  await addService(before, { Name: "p", Kind: "connect-proxy", Port: 81, Proxy: proxy });
  await before.agent.stop();
  const row = catalog.services.get("p");
  expect(row?.Proxy.Config?.["protocol"]).toBe("http");
  return { ...testAgent(options), catalog, row };
}

test("a restored proxy is not written again while its defaults are on their way", async () => {
  const { agent, clock, catalog, row } = await stoppedWithProxy();
  catalog.beforeDefaults = () => new Promise((resolve) => void clock.after(1_000, resolve));
  await agent.start();
  await clock.pass(5_000);
  expect(catalog.services.get("p")).toBe(row);
});

test("a proxy that is restored during an outage is not written again after it", async () => {
  const { agent, clock, catalog, row } = await stoppedWithProxy();
  catalog.failure = new NoServersError();
  await agent.start();
  await clock.pass(70_000);
  catalog.failure = undefined;
  await clock.pass(70_000);
  expect(catalog.services.get("p")).toBe(row);
});

test.each([
  ["hang", never],
  ["fail", () => Promise.reject(new NoServersError())],
])("the first sync proceeds if the defaults %s", async (_, beforeDefaults) => {
  const { agent, clock, catalog } = await stoppedWithProxy();
  catalog.beforeDefaults = beforeDefaults;
  catalog.services.clear();
  await agent.start();
  await clock.pass(5_000);
  expect(catalog.services.get("p")?.Proxy.Config).toEqual({ own: 1 });
});

test("a restored proxy has the same values and number types", async () => {
  const numbers =
    "1,0.5,9007199254740991,9007199254740992.0,1.2345678901234567e18,-1e18,1e19,-1e19,1e20,1e21";
  const nested = `${"[".repeat(127)}${numbers},null,{}${"]".repeat(127)}`;
  const { agent, clock, catalog, row } = await stoppedWithProxy(nested);
  catalog.services.clear();
  await agent.start();
  await clock.pass(5_000);
  expect(catalog.services.get("p")?.Proxy).toEqual(row?.Proxy);
});
