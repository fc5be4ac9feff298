import { expect, test } from "bun:test";
import { addCheck, testAgent, type TestAgent } from "../testing/kit.ts";

test.each([
  { end: "a quarter of the TTL", outageMs: 60_000, waitMs: 1_000 },
  { end: "an outage", outageMs: 200, waitMs: 200 },
])("a new status waits for the catalog until $end", async ({ outageMs, waitMs }) => {
  const made: TestAgent = testAgent({
    outages: { watch: (report) => made.clock.after(outageMs, () => report("unreachable")) },
  });
  const { agent, catalog, clock } = made;
  await agent.start();
  await addCheck(made, { TTL: 4e9 });
  catalog.call = () => new Promise(() => undefined);
  let isAcknowledged = false;
  const report = { status: "passing", output: "", token: "" };
  void agent.registrar.reportTtl("c", report)?.then(() => (isAcknowledged = true));
  await clock.pass(waitMs - 1);
  expect(isAcknowledged).toBe(false);
  await clock.pass(1);
  expect(isAcknowledged).toBe(true);
});
