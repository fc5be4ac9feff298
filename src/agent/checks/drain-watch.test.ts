import { expect, test } from "bun:test";
import { testAgent, addService } from "../testing/kit.ts";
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
