/** WAN links: dc2 is far from all other datacenters, and those are close to each other. */
import type { Rng } from "../../src/lib/rng.ts";

export const wanRoundTripMsMax = 1_000;
const nearRoundTripMs = 10;

export interface WanPlan {
  /** Round trip between dc2 and any other datacenter. */
  readonly distantMs: number;
  /** Round trips that TLS adds to the dial of an RPC connection. */
  readonly tlsRoundTrips: number;
}

export interface Wan extends WanPlan {
  roundTripMs(from: string, to: string): number;
}

export function drawWanPlan(rng: Rng): WanPlan {
  const distances = [
    nearRoundTripMs,
    nearRoundTripMs + rng.below(300),
    300 + rng.below(700),
    wanRoundTripMsMax,
  ];
  return { distantMs: distances[rng.below(distances.length)] ?? 0, tlsRoundTrips: rng.below(3) };
}

/** `datacenters` is as in `ClusterPlan`. */
export function createWan(plan: WanPlan, datacenters: readonly string[]): Wan {
  const byAddress = new Map(datacenters.map((datacenter, index) => [`10.0.0.${index + 1}`, datacenter]));
  const roundTripMs = (from: string, to: string): number => {
    const [one, other] = [byAddress.get(from) ?? "dc1", byAddress.get(to) ?? "dc1"];
    if (one === other) return 0;
    return one === "dc2" || other === "dc2" ? plan.distantMs : nearRoundTripMs;
  };
  return { ...plan, roundTripMs };
}
