import { expect, test } from "bun:test";
import { testAgent, addService, FakeCatalog } from "../testing/kit.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { drainCheckId, drainCheckType } from "../../domain/overrides/drain-check.ts";

test("a local alias follows a drain, which the agent never tries to remove", async () => {
  const world = testAgent();
  const { agent, clock, catalog } = world;
  await agent.start();
  const addAlias = (): Promise<void> =>
    addService(world, "front", [{ CheckID: "alias", AliasService: "web" }]);
  const statusAfter = async (seconds: number): Promise<string | undefined> => {
    for (let passed = 0; passed < seconds; passed += 1) await clock.pass(1000);
    return catalog.checks.get("alias")?.Status;
  };
  await addService(world, "web");
  await addAlias();
  expect(await statusAfter(3)).toBe("passing");
  const CheckID = drainCheckId("web");
  catalog.checks.set(
    CheckID,
    HealthCheck.make({ Node: "n1", CheckID, ServiceID: "web", Type: drainCheckType, Status: "critical" }),
  );
  expect(await statusAfter(3)).toBe("critical");
  await addAlias();
  expect(await statusAfter(130)).toBe("critical");
  expect(catalog.countOf("Catalog.NodeServiceList")).toBeGreaterThan(1);
  expect(catalog.countOf("Catalog.Deregister")).toBe(0);
  catalog.checks.delete(CheckID);
  expect(await statusAfter(3)).toBe("passing");
  await agent.stop();
});

test("following waits once for a silent server, and only for a second", async () => {
  const catalog = new FakeCatalog();
  catalog.call = () => new Promise(() => undefined);
  const { agent, clock } = testAgent({ catalog });
  const first = agent.registrar.drains.follow("web");
  await clock.pass(1_000);
  await first;
  await agent.registrar.drains.follow("web");
  await agent.stop();
});

test.each(["idle", "stopped"])("following ends once the agent is %s", async (end) => {
  const { agent, clock, catalog } = testAgent();
  const queriesIn = async (ms: number): Promise<number> => {
    const before = catalog.countOf("Health.NodeChecks");
    await clock.pass(ms);
    return catalog.countOf("Health.NodeChecks") - before;
  };
  for (let probe = 0; probe < 2; probe += 1) {
    await agent.registrar.drains.follow("web");
    await clock.pass(400_000);
  }
  expect(await queriesIn(2_000)).toBeGreaterThan(0);

  if (end === "idle") await clock.pass(200_000);
  else await agent.stop().then(() => agent.registrar.drains.follow("web"));
  expect(await queriesIn(2_000)).toBe(0);
});

test("the query after a change of the agent token does not block", async () => {
  const { agent, clock, catalog } = testAgent();
  await agent.registrar.drains.follow("web");
  await agent.tokens.set("agent", "new");
  await clock.pass(2_500);
  const requests = catalog.calls
    .filter(({ name }) => name === "Health.NodeChecks")
    .map(({ request }) => request);
  expect(requests.slice(1)).toMatchObject([{ Token: "new", MinQueryIndex: 0 }, { MinQueryIndex: 1 }]);
  await agent.stop();
});
