import { expect, test } from "bun:test";
import { noServers } from "../../domain/errors/codes.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { RegisterRequest } from "../../wire/structs/catalog.ts";
import { addService, FakeCatalog, MemoryFiles, testAgent } from "../testing/kit.ts";

test.each([
  { answer: "passes", told: "passing" },
  { answer: "takes its time", told: "critical" },
])(
  "after a restart, a check that the catalog lacks and that $answer is first synced as $told",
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

/** Runs an agent with a passing TCP check and its alias, and restarts it with a probe that the test ends. */
async function restarted(change: (catalog: FakeCatalog) => void = () => undefined) {
  const stores = { files: new MemoryFiles(), catalog: new FakeCatalog() };
  const before = testAgent({ ...stores, io: { tcp: () => Promise.resolve() } });
  await before.agent.start();
  await addService(before, "web", [{ TCP: "127.0.0.1:80", Interval: 60e9, FailuresBeforeCritical: 3 }]);
  await addService(before, "proxy", [{ AliasService: "web" }]);
  await before.clock.pass(1_000);
  await before.agent.stop();
  change(stores.catalog);
  stores.catalog.calls.length = 0;
  const probe = Promise.withResolvers<void>();
  const after = testAgent({ ...stores, io: { tcp: () => probe.promise } });
  const { agent, clock, catalog } = after;
  await agent.start();
  await clock.pass(9_000);
  const published = (): readonly string[] =>
    catalog.calls.flatMap(({ request }) => {
      const { Check, Checks } = request as Partial<RegisterRequest>;
      return [Check, ...(Checks ?? [])].flatMap((one) => (one ? `${one.ServiceID} ${one.Status}` : []));
    });
  return { ...after, probe, published };
}

test("a slow check and its alias keep their last result until the first probe, whose failure counts", async () => {
  const { clock, probe, published } = await restarted();
  expect(published()).toEqual([]);
  probe.reject(new Error("connection refused"));
  await clock.pass(1);
  expect(published()).toEqual(["web critical", "proxy critical"]);
});

test("the result of another kind of probe does not hold", async () => {
  const { published } = await restarted(({ checks }) => {
    for (const [id, one] of checks) if (one.Type === "tcp") checks.set(id, { ...one, Type: "http" });
  });
  expect(published()).toContain("web critical");
});

test("a local change after a failed first comparison publishes no check without a result", async () => {
  const after = await restarted((catalog) => void (catalog.failure = new RpcError("No cluster leader")));
  after.catalog.failure = undefined;
  await addService(after, "db", []);
  await after.agent.synced();
  expect(after.published()).toEqual([]);
  expect(after.catalog.services.has("db")).toBe(true);
});

test("a probe that fails while the listeners close is not published", async () => {
  const { agent, clock, probe, published } = await restarted();
  using _ = agent.registrar.pauseProbes();
  probe.reject(new Error("connection refused"));
  await clock.pass(1_000);
  await agent.stop();
  expect(published()).toEqual([]);
});

test("no probe starts before the listeners are open", async () => {
  let probes = 0;
  const kit = testAgent({ io: { tcp: () => Promise.resolve(void probes++) } });
  const pause = kit.agent.registrar.pauseProbes();
  await addService(kit, "web", [{ TCP: "127.0.0.1:80", Interval: 1e9 }]);
  await kit.clock.pass(2_000);
  expect(probes).toBe(0);
  pause[Symbol.dispose]();
  await kit.clock.pass(1);
  expect(probes).toBe(1);
});

test("an alias of another node does not fail while the agent has yet to join", async () => {
  const kit = testAgent();
  kit.catalog.failure = new RpcError(noServers.text);
  await addService(kit, "proxy", [{ AliasNode: "n2", Status: "passing" }]);
  await kit.clock.pass(4_000);
  expect(kit.agent.state.check("service:proxy")?.Status).toBe("passing");
});

test("a failure counts only once the agent has had a second to rejoin", async () => {
  const kit = testAgent({ io: { tcp: () => Promise.reject(new Error("no servers")) } });
  const pause = kit.agent.registrar.pauseProbes();
  await addService(kit, "web", [{ TCP: "127.0.0.1:80", Interval: 60e9, Status: "passing" }]);
  await kit.clock.pass(60_000);
  pause[Symbol.dispose]();
  await kit.clock.pass(900);
  expect(kit.agent.state.check("service:web")?.Status).toBe("passing");
  await kit.clock.pass(200);
  expect(kit.agent.state.check("service:web")?.Status).toBe("critical");
});
