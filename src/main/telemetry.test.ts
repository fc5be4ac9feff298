import { rejection } from "../lib/testing/rejection.ts";
import { expect, test } from "bun:test";
import { hostname } from "node:os";
import { ManualClock, settled } from "../lib/testing/manual-clock.ts";
import type { StatsdDeps } from "../agent/metrics/statsd-sink.ts";
import { testLoad } from "../config/testing/kit.ts";
import { silentLog } from "../lib/log.ts";
import { MemoryNet } from "../lib/testing/memory-net.ts";
import { NetworkError } from "../lib/errors/network-error.ts";
import { RoundGauges, runReplicationLoop } from "../server/leader/replication-loop.ts";
import { openTelemetry } from "./telemetry.ts";

function configured(telemetry: object) {
  return testLoad("-config-file a.json", { "a.json": { bind_addr: "127.0.0.1", telemetry } }).config;
}

/** Creates a network on which `stats` resolves only after `failures` failed lookups. */
function deps(failures: number): {
  readonly deps: Omit<StatsdDeps, "openUnix">;
  readonly clock: ManualClock;
  packets: string[];
} {
  const memory = new MemoryNet();
  const clock = new ManualClock();
  const packets: string[] = [];
  void memory.host("10.0.0.2").bindUdp({ host: "10.0.0.2", port: 8125 }, (bytes) => {
    packets.push(new TextDecoder().decode(bytes));
  });
  let left = failures;
  const net = {
    ...memory.host("10.0.0.1"),
    resolve: (host: string): Promise<readonly string[]> => {
      if (host !== "stats") return Promise.resolve([host]);
      left -= 1;
      if (left >= 0) {
        return Promise.reject(
          new NetworkError("no such host", { errno: "ENOTFOUND", address: undefined, cause: undefined }),
        );
      }
      return Promise.resolve(["10.0.0.2"]);
    },
  };
  return { deps: { net, clock, log: silentLog }, clock, packets };
}

test.each(["stats:8125", "stats"])("the unresolvable DogStatsD address %s is retried", async (address) => {
  const { deps: net, clock, packets } = deps(3);
  using telemetry = await openTelemetry(net, configured({ dogstatsd_addr: address }));
  await clock.pass(1_000);
  await clock.pass(2_000);
  telemetry.registry.count("lost");
  await clock.pass(4_000);
  await settled();
  telemetry.registry.count("heard");
  await clock.pass(100);
  expect(packets).toEqual(["consul.heard:1|c\n"]);
});

test("startup fails if retries are disabled or the address is malformed", async () => {
  const never = { dogstatsd_addr: "stats:8125", retry_failed_connection: false };
  expect(await rejection(openTelemetry(deps(9).deps, configured(never)))).toThrow(
    "failed to initialize telemetry: lookup stats: no such host",
  );
  expect(await rejection(openTelemetry(deps(9).deps, configured({ dogstatsd_addr: "[::1]" })))).toThrow(
    "failed to initialize telemetry: address [::1]: missing port in address",
  );
});

test("gauges include the hostname if metrics are exported, and a reload changes the filter", async () => {
  const { deps: net } = deps(0);
  const names = (json: string): readonly string[] =>
    (JSON.parse(json) as { Gauges: { Name: string }[] }).Gauges.map(({ Name }) => Name);
  const bothNames = ["mine.a", `mine.${hostname()}.a`].toSorted();
  using alone = await openTelemetry(net, configured({ metrics_prefix: "mine" }));
  alone.registry.gauge("a", 1);
  expect(names(alone.registry.json()).toSorted()).toEqual(bothNames);
  using sent = await openTelemetry(net, configured({ statsd_address: "stats:8125" }));
  sent.registry.gauge("a", 1);
  expect(names(sent.registry.json())[0]).toMatch(/^consul\..+\.a$/u);
  alone.reload(configured({ prefix_filter: ["-mine.b"] }));
  alone.registry.gauge("b", 1);
  expect(names(alone.registry.json()).toSorted()).toEqual(bothNames);
});

test("a scrape measures the process and the memory budgets", async () => {
  const { deps: given, clock } = deps(0);
  using telemetry = await openTelemetry(given, configured({ disable_hostname: true }));
  const read = (series: string): number =>
    Number.parseFloat(telemetry.registry.prometheus().split(`\n${series} `)[1] ?? "");
  for (const name of ["cpu_seconds_total", "open_fds", "resident_memory_bytes", "start_time_seconds"]) {
    expect(read(`process_${name}`)).toBeGreaterThan(0);
  }
  const budget = (name: string): number => read(`consul_scheduler_${name}{budget="proposals"}`);
  const bytes = budget("budget_bytes") / 8;
  using job = clock.slicer.startJob("10.0.0.9");
  const claims = [job.claimProposal(), job.claimProposal(), job.claimProposal()];
  const admissions = claims.map(async (claim) => claim.acquire(bytes, undefined));
  expect([budget("held_bytes"), budget("waiting_requests")]).toEqual([2 * bytes, 1]);
  for (const claim of claims) claim[Symbol.dispose]();
  await Promise.all(admissions);
  expect([budget("held_bytes"), budget("waiting_requests")]).toEqual([0, 0]);
});

test("replication gauges outlast a blocking round, and expire after the leadership", async () => {
  const { deps: given, clock } = deps(0);
  const config = configured({ disable_hostname: true, prometheus_retention_time: "60s" });
  using telemetry = await openTelemetry(given, config);
  const gauges = new RoundGauges(telemetry.registry, "acl-tokens");
  const leading = new AbortController();
  const listing = Promise.withResolvers<number>();
  const round = (): Promise<number> => listing.promise;
  const loop = runReplicationLoop({ clock, gauges, round, failed: () => undefined }, leading.signal);
  gauges.report(7);
  clock.advance(61_000);
  expect(telemetry.registry.prometheus()).toContain("acl_tokens_status 1");
  expect(telemetry.registry.prometheus()).toContain("acl_tokens_index 7");
  leading.abort();
  listing.resolve(7);
  await loop;
  clock.advance(61_000);
  expect(telemetry.registry.prometheus()).not.toContain("acl_tokens");
});
