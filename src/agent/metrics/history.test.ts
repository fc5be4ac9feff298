import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { MetricsRegistry } from "./registry.ts";

test("the history aggregates each ended interval over its labels, whatever the prefix", () => {
  const clock = new ManualClock();
  const registry = new MetricsRegistry(clock, { prefix: "other", gaugeHost: "host" });
  for (const value of ["GET", "PUT"]) registry.timer("api.http", 1, [{ name: "method", value }]);
  for (const ms of [2, 6]) registry.timer("raft.commitTime", ms);
  registry.count("raft.apply", 30);
  registry.gauge("runtime.sys_bytes", 5e7);
  clock.advance(10_000);
  const last = Object.entries(registry.history().Series ?? {}).map(([name, values]) => [
    name,
    values?.at(-1),
  ]);
  expect(Object.fromEntries(last)).toMatchObject({
    HTTPRequests: 0.2,
    DNSQueries: 0,
    Writes: 3,
    CommitTime: 4,
    CommitTimeMax: 6,
    GossipTime: null,
    Memory: 5e7,
  });
});

test("the history keeps an hour, and leaves a gap where the agent did not run", () => {
  const clock = new ManualClock();
  const registry = new MetricsRegistry(clock);
  for (let turn = 1; turn <= 400; turn += 1) {
    registry.gauge("runtime.sys_bytes", turn);
    clock.advance(10_000);
  }
  clock.advance(20_000);
  expect(registry.history().Series?.["Memory"]).toEqual([
    ...Array.from({ length: 358 }, (_, at) => at + 43),
    null,
    null,
  ]);
});
