import { expect, test } from "bun:test";
import {
  checkSwimOptions,
  consulLanOptions,
  consulWanOptions,
  fitSwimTuning,
  type SwimOptions,
} from "./options.ts";

test("every preset is valid", () => {
  const sets = [consulLanOptions, consulWanOptions];
  expect(sets.map(checkSwimOptions)).toEqual(sets.map(() => []));
});

test.each<[string, SwimOptions, readonly (number | undefined)[]]>([
  ["Consul LAN", consulLanOptions, [10_000, 3, 4, 4, 30_000, 500, 1_000, 3, 200, 30_000, 30_000]],
  ["Consul WAN", consulWanOptions, [30_000, 3, 4, 6, 60_000, 3_000, 5_000, 3, 500, 60_000, 30_000]],
])("%s has Consul's values", (_name, o, expected) => {
  expect([
    o.streamTimeoutMs,
    o.indirectChecks,
    o.retransmitMult,
    o.suspicionMult,
    o.pushPullIntervalMs,
    o.probeTimeoutMs,
    o.probeIntervalMs,
    o.gossipNodes,
    o.gossipIntervalMs,
    o.gossipToTheDeadMs,
    o.deadNodeReclaimMs,
  ]).toEqual([...expected]);
});

test("operator settings are clamped to their ranges and rounded to integers", () => {
  const wild = {
    gossipIntervalMs: -5,
    gossipNodes: -1,
    probeIntervalMs: 0.001,
    probeTimeoutMs: 1e12,
    suspicionMult: -3,
    retransmitMult: 1e9,
  };
  const tuned = {
    gossipIntervalMs: 0,
    gossipNodes: 0,
    probeIntervalMs: 1,
    probeTimeoutMs: 86_400_000,
    suspicionMult: 0,
    retransmitMult: 1_000,
  };
  expect(fitSwimTuning(wild)).toEqual(tuned);
  expect(checkSwimOptions({ ...consulLanOptions, ...tuned })).toEqual([]);
});

test("validation reports all errors together", () => {
  const options = {
    ...consulLanOptions,
    probeIntervalMs: 1.5,
    gossipNodes: 1_001,
    deadNodeReclaimMs: 0,
    vsn: [1, 5, 6, 2, 5, 4],
  };
  expect(checkSwimOptions(options)).toEqual([
    "probeIntervalMs must be an integer",
    "gossipNodes must be between 0 and 1000",
    "deadNodeReclaimMs must be positive or absent",
    "vsn must be six bytes, each current version within its range",
  ]);
});
