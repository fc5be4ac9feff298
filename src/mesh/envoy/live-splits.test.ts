import { expect, test } from "bun:test";
import type { UpstreamState } from "../proxy-state.ts";
import { Memo } from "./memo.ts";
import { resourcesOf } from "./testing/resources.ts";
import { entry, instance, protocol, serviceUpstream, sidecarState } from "./testing/states.ts";

const weights = { v1: 60, v2: 30, v3: 10, v4: 0 };
const names = Object.keys(weights);
const shop = serviceUpstream("shop", 9000, {
  entries: [
    protocol("shop", "http"),
    entry("service-resolver", {
      Name: "shop",
      Subsets: Object.fromEntries([...names, "spare"].map((name) => [name, {}])),
      Failover: { v3: { ServiceSubset: "spare" } },
    }),
    entry("service-splitter", {
      Name: "shop",
      Splits: Object.entries(weights).map(([ServiceSubset, Weight]) => ({ ServiceSubset, Weight })),
    }),
  ],
});
const base = sidecarState();
/** Shared by all rows, as by the updates of one proxy. */
const memo = new Memo();

function sharesWith(states: Readonly<Record<string, "empty" | "critical">>): string {
  const instances: UpstreamState["instances"] = new Map(
    [...shop.instances].map(([id, local]) => {
      const state = states[id.split(".")[0] ?? ""];
      if (state === undefined) return [id, local];
      return [id, state === "empty" ? [] : [instance("shop", { status: state })]];
    }),
  );
  const { route } = resourcesOf({ ...base, upstreams: [{ ...shop, instances }] }, { memo });
  const shares = JSON.stringify([...route.values()]).matchAll(/"name":"(v\d)\.[^"]*","weight":(\d+)/gu);
  return [...shares].map(([, name, weight]) => `${name}=${weight}`).join(" ");
}

test.each([
  ["all subsets are healthy", {}, "v1=60 v2=30 v3=10 v4=0"],
  ["one is empty", { v1: "empty" }, "v2=75 v3=25"],
  ["one is critical", { v2: "critical" }, "v1=8572 v3=1428"],
  ["one is down but has a failover", { v3: "empty" }, "v1=60 v2=30 v3=10 v4=0"],
  ["one is down with its failover", { v3: "empty", spare: "critical" }, "v1=6667 v2=3333"],
  [
    "only a subset of weight 0 is left",
    { v1: "empty", v2: "empty", v3: "empty", spare: "empty" },
    "v1=60 v2=30 v3=10 v4=0",
  ],
] as const)("shares of a splitter when %s", (_name, states, expected) => {
  expect(sharesWith(states)).toBe(expected);
});
