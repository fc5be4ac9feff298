import { expect, test } from "bun:test";
import { allowAll } from "../../acl/authorizer.ts";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { must } from "../../lib/assert.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { ServiceUpdate, type UpdatedService } from "../../wire/definitions/service-update.ts";
import { ServiceConnect, ServiceDefinition } from "../../wire/definitions/service.ts";
import { RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import { ServiceConfigResponse } from "../../wire/structs/service-config.ts";
import {
  addService,
  FakeCatalog,
  MemoryFiles,
  testAgent,
  type TestAgent,
  type TestAgentOptions,
} from "../testing/kit.ts";

const web = { Name: "web", Port: 80, Tags: ["a"], Meta: { k: "1" } };
const sidecarId = "web-sidecar-proxy";

function withSidecar(sidecar: Partial<ServiceDefinition> = {}): ServiceDefinition {
  const Connect = ServiceConnect.make({ SidecarService: ServiceDefinition.make(sidecar) });
  return ServiceDefinition.make({ ...web, Connect });
}

async function started(options: TestAgentOptions = {}): Promise<TestAgent> {
  const parts = testAgent(options);
  await parts.agent.start();
  await parts.agent.synced();
  return parts;
}

function update({ agent }: TestAgent, change: Partial<ServiceUpdate>, token = ""): Promise<UpdatedService> {
  return agent.registrar.updateService("web", ServiceUpdate.make(change), { token });
}

test("concurrent updates all apply, and survive a restart", async () => {
  const files = new MemoryFiles();
  const parts = await started({ files });
  await addService(parts, web, [{ TTL: 10e9 }]);
  const Tags = Array.from({ length: 100 }, (_, at) => `t${at}`);
  await Promise.all([
    ...Tags.map((tag) => update(parts, { AddTags: [tag, tag, "t0"], RemoveTags: ["a"] })),
    update(parts, { SetMeta: { n: "2" }, Weights: { Passing: 7, Warning: null } }),
    update(parts, { RemoveMeta: ["k"], Weights: { Passing: null, Warning: 0 } }),
  ]);
  for (const { catalog } of [parts, await started({ files })]) {
    expect(catalog.services.get("web")).toMatchObject({ Tags, Weights: { Passing: 7, Warning: 0 } });
    expect(catalog.services.get("web")?.Meta).toEqual({ n: "2" });
    expect(catalog.checks.get("service:web")?.ServiceTags).toEqual(Tags);
  }
});

test("keeps a check's result, its TTL and maintenance mode", async () => {
  const parts = await started();
  const { agent, clock, catalog } = parts;
  await addService(parts, web, [{ TTL: 10e9 }]);
  await agent.registrar.reportTtl("service:web", { status: "warning", output: "slow", token: "" });
  await agent.registrar.setServiceMaintenance("web", { enable: true, reason: "r", token: "" });
  await clock.pass(9_000);
  await update(parts, { Tags: ["b"] });
  expect([...catalog.checks.values()]).toMatchObject([
    { Status: "warning", Output: "slow", ServiceTags: ["b"] },
    { Status: "critical", Notes: "r", ServiceTags: ["b"] },
  ]);
  await clock.pass(1_500);
  expect(agent.state.check("service:web")?.Status).toBe("critical");
});

test("a reload of an unchanged file undoes the update", async () => {
  const files = new MemoryFiles();
  const definitions = { services: [{ ...web, Weights: { Passing: 1, Warning: 1 }, Checks: [] }], checks: [] };
  const parts = await started({ files, settings: { definitions } });
  expect(await update(parts, { Tags: ["b"] })).toMatchObject({ Tags: ["b"], FromFile: true });
  expect(await files.list("services")).toEqual([]);
  await parts.agent.reload(definitions);
  expect(parts.agent.state.service("web")?.Tags).toEqual(["a"]);
});

test("a sidecar follows only in the fields that it shares, also after a restart", async () => {
  const files = new MemoryFiles();
  await addService(await started({ files }), withSidecar({ Meta: { own: "1" } }));
  const parts = await started({ files });
  await update(parts, { Tags: [] });
  await update(parts, { AddTags: ["b"], SetMeta: { k: "2" }, Weights: { Passing: 5, Warning: null } });
  const { Tags, Meta, Weights } = must(parts.agent.state.service(sidecarId), "the sidecar is restored");
  expect([Tags, Meta, Weights?.Passing]).toEqual([["b"], { own: "1" }, 1]);
});

test("a proxy keeps its central defaults, and its file does not get them", async () => {
  class WithDefaults extends FakeCatalog {
    override call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
      if (method.name !== "ConfigEntry.ResolveServiceConfig") return super.call(method, request);
      if ((request as { MinQueryIndex: number }).MinQueryIndex > 0) return Promise.withResolvers<R>().promise;
      return Promise.resolve({
        ...ServiceConfigResponse.zero,
        Index: 1,
        ProxyConfig: { protocol: "grpc" },
      } as R);
    }
  }
  const files = new MemoryFiles();
  const parts = await started({
    files,
    catalog: new WithDefaults(),
    settings: { centralServiceConfig: true },
  });
  await addService(parts, withSidecar());
  await update(parts, { SetMeta: { k: "2" } });
  expect(parts.catalog.services.get(sidecarId)).toMatchObject({
    Meta: { k: "2" },
    Proxy: { Config: { protocol: "grpc" } },
  });
  expect(files.stored.get(`services:${sidecarId}`)).not.toContain("grpc");
});

test.each<[Partial<ServiceUpdate>, string[]]>([
  [{ SetMeta: { k: "2" } }, ["a", "primary"]],
  [{ AddTags: ["b"] }, ["a", "primary", "b"]],
  [{ RemoveTags: ["primary"] }, ["a"]],
])("%j applies to tags that the catalog has just overridden", async (change, expected) => {
  const parts = await started();
  const { services } = parts.catalog;
  await addService(parts, { ...web, EnableTagOverride: true });
  services.set("web", { ...must(services.get("web"), "web is synced"), Tags: ["a", "primary"] });
  await update(parts, change);
  expect(services.get("web")?.Tags).toEqual(expected);
});

test("requires write on each changed service, and keeps the registration's token", async () => {
  const access = testAccess((token) =>
    token.startsWith("only ") ? mayOnly((_, name) => token === `only ${name}`) : allowAll,
  );
  const files = new MemoryFiles();
  const parts = await started({ access, files });
  await parts.agent.registrar.registerService(withSidecar(), {
    token: "owner",
    replaceExistingChecks: false,
  });
  for (const token of ["only db", "only web"]) {
    expect(await rejection(update(parts, { Tags: ["b"] }, token))).toThrow("Permission denied");
  }
  expect(await update(parts, { Weights: { Passing: 2, Warning: null } }, "only web")).toMatchObject({
    Tags: ["a"],
  });
  expect(parts.catalog.calls.at(-1)?.request).toMatchObject({ Token: "owner" });
  expect(files.stored.get("services:web")).toContain('"Token":"owner"');
});

test.each<[string, Partial<ServiceUpdate>]>([
  ["both added and removed", { RemoveTags: ["b"] }],
  ["both set and removed", { SetMeta: { k: "" }, RemoveMeta: ["k"] }],
  ["Passing must be greater than 0", { Weights: { Passing: 0, Warning: null } }],
  ["reserved", { SetMeta: { "consul-x": "" } }],
  ["more than 64", { SetMeta: Object.fromEntries(Array.from({ length: 64 }, (_, at) => [`k${at}`, ""])) }],
  ["beyond 8 KiB", { Tags: ["x".repeat(8192)] }],
])("a refusal changes nothing: %s", async (message, change) => {
  const parts = await started();
  await addService(parts, web);
  expect(await rejection(update(parts, { AddTags: ["b"], ...change }))).toThrow(message);
  expect(parts.agent.state.service("web")?.Tags).toEqual(["a"]);
});

test("reports an unknown service, and a refusal by the servers", async () => {
  const parts = await started();
  expect(await rejection(update(parts, { Tags: [] }))).toThrow("Unknown service ID");
  await addService(parts, web);
  parts.catalog.registerFailure = new RpcError("refused");
  expect(await update(parts, { Tags: [] })).toMatchObject({ SyncError: "refused" });
});
