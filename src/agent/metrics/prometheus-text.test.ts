import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { MetricsRegistry } from "./registry.ts";

const seriesOf = (registry: MetricsRegistry): string[] => registry.prometheus().match(/^consul.*/gmu) ?? [];

test("the number of blocking queries outlasts the retention time, and a former leader's gauge does not", async () => {
  const clock = new ManualClock();
  const registry = new MetricsRegistry(clock, { retentionMs: 1000 });
  registry.gauge("rpc.queries_blocking", 3);
  registry.gauge("autopilot.healthy", 1);
  await clock.pass(60_000);
  expect(seriesOf(registry)).toEqual(["consul_rpc_queries_blocking 3"]);
});

test("labels that Prometheus cannot tell apart count in one series", () => {
  const registry = new MetricsRegistry(new ManualClock());
  for (const tags of [[], [""], ["a", "b"], ["a,b"], ["a;tag=b"]]) {
    registry.count(
      "q",
      1,
      tags.map((value) => ({ name: "tag", value })),
    );
  }
  expect(seriesOf(registry)).toEqual(["consul_q 2", 'consul_q{tag="a,b"} 2', 'consul_q{tag="a;tag=b"} 1']);
});
