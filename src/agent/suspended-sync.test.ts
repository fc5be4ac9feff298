import { expect, test } from "bun:test";
import { addService, testAgent } from "./testing/kit.ts";

test("a suspended agent accepts changes, writes none, and syncs fully when it resumes", async () => {
  const { agent, catalog } = testAgent();
  await agent.start();
  await addService({ agent }, "web");
  await agent.synced();
  agent.suspendSync(true);
  catalog.services.clear();
  await addService({ agent }, "db");
  await agent.synced();
  expect(catalog.services.size).toBe(0);
  agent.suspendSync(false);
  await agent.synced();
  expect([...catalog.services.keys()].toSorted()).toEqual(["db", "web"]);
  await agent.stop();
});
