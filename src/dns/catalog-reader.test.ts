import { describe, expect, test } from "bun:test";
import { silentLog } from "../lib/log.ts";
import { noMetrics } from "../lib/metrics.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { HealthCheck } from "../wire/structs/catalog.ts";
import { CatalogReader } from "./catalog-reader.ts";
import { instance } from "./testing/catalog.ts";
import { testSettings } from "./testing/kit.ts";
import { RequestCalls } from "../wire/rpc/namespaces.ts";

/** A follower that lags by `lastContactMs`, and an up-to-date leader. */
function world(lastContactMs: number, staleInstances = [instance(1)]) {
  const asked: boolean[] = [];
  const followUps: boolean[] = [];
  const counted: string[] = [];
  const rpc: Rpc = {
    call: ({ isFollowUp = false }, request) => {
      followUps.push(isFollowUp);
      const { AllowStale } = request as { readonly AllowStale: boolean };
      asked.push(AllowStale);
      const LastContact = AllowStale ? lastContactMs * 1e6 : 0;
      return Promise.resolve({ Nodes: AllowStale ? staleInstances : [instance(2)], LastContact } as never);
    },
  };
  const metrics = { ...noMetrics, count: (name: string) => void counted.push(name) };
  const reader = new CatalogReader({
    rpc,
    clock: new ManualClock(),
    log: silentLog,
    metrics,
    token: () => "",
  });
  return { asked, followUps, counted, reader };
}

const web = { service: "web", tag: "", variant: "plain", datacenter: "dc1", peer: "" } as const;

describe("a read of the catalog", () => {
  test.each([
    { what: "fresh", lastContactMs: 0, allowStale: true, asks: [true], node: "n1", counts: 0 },
    { what: "a little behind", lastContactMs: 5_000, allowStale: true, asks: [true], node: "n1", counts: 0 },
    { what: "far behind", lastContactMs: 5_001, allowStale: true, asks: [true], node: "n1", counts: 1 },
    {
      what: "too far behind",
      lastContactMs: 9_001,
      allowStale: true,
      asks: [true, false],
      node: "n2",
      counts: 0,
    },
    { what: "the leader's", lastContactMs: 9_001, allowStale: false, asks: [false], node: "n2", counts: 0 },
  ])("that is $what", async ({ lastContactMs, allowStale, asks, node, counts }) => {
    const { asked, counted, reader } = world(lastContactMs);
    const settings = { ...testSettings, allowStale, maxStaleMs: 9_000 };
    const found = await reader.instances({ settings, sources: undefined, calls: new RequestCalls() }, web);
    expect(found.map(({ Node }) => Node?.Node ?? "")).toEqual([node]);
    expect(asked).toEqual([...asks]);
    expect(counted).toEqual(counts === 0 ? [] : ["dns.stale_queries"]);
  });
});

test("only the first read of a query counts toward a namespace's rate", async () => {
  const { followUps, reader } = world(0);
  const reading = { settings: testSettings, sources: undefined, calls: new RequestCalls() };
  for (const tag of ["v1", ""]) await reader.instances(reading, { ...web, tag, namespace: "team" });
  expect(followUps).toEqual([false, true]);
});

test.each([
  { onlyPassing: false, nodes: ["n1", "n2"] },
  { onlyPassing: true, nodes: ["n1"] },
])(
  "omits instances with a critical check, with only_passing $onlyPassing",
  async ({ onlyPassing, nodes }) => {
    const instances = ["passing", "warning", "critical"].map((Status, at) => ({
      ...instance(at + 1),
      Checks: [HealthCheck.make({ Status: "passing" }), HealthCheck.make({ Status })],
    }));
    const reading = {
      settings: { ...testSettings, onlyPassing },
      sources: undefined,
      calls: new RequestCalls(),
    };
    const found = await world(0, instances).reader.instances(reading, web);
    expect(found.map(({ Node }) => Node?.Node ?? "")).toEqual([...nodes]);
  },
);
