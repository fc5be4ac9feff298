import { expect, test } from "bun:test";
import { MetricsRegistry } from "../../src/agent/metrics/registry.ts";
import { ManualClock } from "../../src/lib/testing/manual-clock.ts";
import { RoundGauges, runReplicationLoop } from "../../src/server/leader/replication-loop.ts";

test("replication gauges outlast a blocking round, and end with the leadership", async () => {
  const clock = new ManualClock();
  const registry = new MetricsRegistry(clock, { retentionMs: 60_000 });
  const leading = new AbortController();
  const gauges = new RoundGauges(registry, "config-entries");
  const listing = Promise.withResolvers<number>();
  const loop = runReplicationLoop(
    { clock, gauges, round: () => listing.promise, failed: () => undefined },
    leading.signal,
  );
  gauges.report(7);
  clock.advance(300_000);
  expect(registry.prometheus()).toContain("consul_leader_replication_config_entries_status 1\n");
  expect(registry.prometheus()).toContain("consul_leader_replication_config_entries_index 7\n");
  leading.abort();
  listing.resolve(7);
  await loop;
  expect(registry.prometheus()).not.toContain("leader_replication");
});
