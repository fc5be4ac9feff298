import { expect, test } from "bun:test";
import { addService, FakeCatalog, MemoryFiles, testAgent } from "../testing/kit.ts";

test.each([
  { answer: "passes", told: "passing" },
  { answer: "takes its time", told: "critical" },
])(
  "after a restart, a check that $answer is first synced as $told",
  async ({ answer: response, told: synced }) => {
    const files = new MemoryFiles();
    const catalog = new FakeCatalog();
    await addService(testAgent({ files, catalog }), "web", [{ TCP: "127.0.0.1:80", Interval: 60e9 }]);
    const { agent, clock } = testAgent({
      files,
      catalog,
      io: { tcp: () => (response === "passes" ? Promise.resolve() : new Promise(() => undefined)) },
    });
    await agent.start();
    await agent.synced();
    expect(catalog.checks.size).toBe(0);
    await clock.pass(3_000);
    await agent.synced();
    expect([...catalog.checks.values()].map(({ Status }) => Status)).toEqual([synced]);
    await agent.stop();
  },
);
