import { expect, test } from "bun:test";
import { noMetrics, type MetricLabel } from "../../lib/metrics.ts";
import { GaugeSet, type Gauge } from "./gauge-set.ts";

function gaugesOf(...services: readonly string[]): Gauge[] {
  return ["up", "down"].flatMap((name) =>
    services.map((value): Gauge => [name, 1, [{ name: "service", value }]]),
  );
}

function open(): { readonly set: GaugeSet; readonly calls: string[] } {
  const calls: string[] = [];
  const set = new GaugeSet({
    ...noMetrics,
    gauge: (_name: string, _value: number, labels?: readonly MetricLabel[]) =>
      void calls.push(`+${labels?.[0]?.value}`),
    removeGauge: (_name: string, labels: readonly MetricLabel[]) => void calls.push(`-${labels[0]?.value}`),
  });
  set.replace(gaugesOf("a", "b", "c"));
  calls.length = 0;
  return { set, calls };
}

test("each step sets or removes all series of one object", () => {
  const { set, calls } = open();
  for (const _ of set.replaceSliced(gaugesOf("c", "d"))) calls.push("|");
  expect(calls.splice(0).join("")).toBe("|+c+c|+d+d|-a-a|-b-b");
  set.replace([]);
  expect(calls.join("")).toBe("-c-c-d-d");
});

test("an abandoned replacement leaves no series behind", () => {
  const { set, calls } = open();
  const work = set.replaceSliced(gaugesOf("d", "e"));
  work.next();
  work.next();
  set.replace([]);
  expect(calls.join("")).toBe("+d+d-a-a-b-b-c-c-d-d");
});
