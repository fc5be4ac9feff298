import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { FilterRules } from "./filter.ts";
import { MetricsRegistry } from "./registry.ts";

function rulesOf(words: string, isDefaultAllowed = true): FilterRules {
  const marked = (sign: string): string[] =>
    words.split(" ").flatMap((word) => (word.startsWith(sign) ? [word.slice(1)] : []));
  return { allowed: marked("+"), blocked: marked("-"), isDefaultAllowed };
}

test.each([
  ["-consul.service", true, false],
  ["-consul.queue", true, true],
  ["-consul.web-1.lan.service", true, false],
  ["-consul.service +consul.service.instances", true, true],
  ["-consul.service +consul.web-1.lan.service.instances", true, true],
  ["-consul +consul.web-1.lan.service", true, true],
  ["-consul. +consul.web-1", true, true],
  ["+consul.web-1.lan.service", false, true],
  ["+consul.service", false, false],
  ["+consul.web-1.lan. -consul.service", false, false],
])("with %s and a default of %p, all outputs have a gauge with a host: %p", (words, byDefault, isShown) => {
  const filter = rulesOf(words, byDefault);
  const registry = new MetricsRegistry(new ManualClock(), { gaugeHost: "web-1.lan", filter });
  const sent: string[] = [];
  using _ = registry.addSink({ take: ({ name }) => void sent.push(name) });
  registry.gauge("service.instances", 1);
  const outputs = [registry.json(), registry.prometheus(), sent.join(" ")];
  expect(outputs.map((text) => text.includes("instances"))).toEqual([isShown, isShown, isShown]);
});

test.each([
  [{}, "-consul.service"],
  [{ aliasHost: "web-1" }, "-consul.service"],
  [{ gaugeHost: "web-1" }, "-consul.service"],
  [{ gaugeHost: "web-1", prefix: "" }, "-service"],
])("with %j, a reload that adds %s removes the gauges at once", (options, words) => {
  const clock = new ManualClock();
  const registry = new MetricsRegistry(clock, options);
  registry.gauge("service.instances", 1, [{ name: "service", value: "payroll" }]);
  registry.gauge("raft.peers", 3);
  clock.advance(10_000);
  expect(registry.json()).toContain("payroll");

  registry.setFilter(rulesOf(words));
  const outputs = [registry.json(), registry.prometheus()];
  clock.advance(10_000);
  for (const text of [...outputs, registry.json()]) {
    expect(text).not.toContain("payroll");
    expect(text).toContain("peers");
  }
});

test("a counter whose name starts like the host keeps that part", () => {
  const filter = rulesOf("-consul.query");
  const registry = new MetricsRegistry(new ManualClock(), { gaugeHost: "rpc", filter });
  registry.count("rpc.query");
  expect(registry.json()).toContain("consul.rpc.query");
});
