/** The parameters of one seed. Consecutive seeds cover each victim with each sickness. */
import { must } from "../../../src/lib/assert.ts";
import { seededRng, type Rng } from "../../../src/lib/rng.ts";
import { pick } from "../scenario.ts";
import type { Sickness, Timing } from "./sickness.ts";
import type { Layout } from "./world.ts";

const victims = ["leader", "follower", "replica", "client"] as const;

const sicknesses = {
  "disk-hangs": () => ({ kind: "hang" }),
  "disk-crawls": (rng) => ({ kind: "crawl", syncMs: around(rng, [300, 1_200, 3_000, 8_000]) }),
  "cut-from-servers": () => ({ kind: "cut", peers: "servers", direction: "both" }),
  "cut-from-clients": () => ({ kind: "cut", peers: "clients", direction: "both" }),
  "cut-in": (rng) => ({ kind: "cut", peers: pick(rng, oneWayPeers), direction: "in" }),
  "cut-out": (rng) => ({ kind: "cut", peers: pick(rng, oneWayPeers), direction: "out" }),
  pauses: (rng) => ({ kind: "pauses", downMs: around(rng, [600, 1_500, 4_000, 10_000]), upMs: upMs(rng) }),
  drops: (rng) => ({ kind: "drops", downMs: around(rng, [1_500, 4_000, 10_000, 14_000]), upMs: upMs(rng) }),
  timing: (rng) => ({
    kind: "timing",
    raftMultiplier: pick(rng, [2, 5, 5, 10]),
    gossipFactor: pick(rng, [0.1, 0.5, 1, 5]),
    rpcHoldTimeoutMs: pick(rng, [1_000, 7_000, 7_000, 30_000]),
  }),
} satisfies Record<string, (rng: Rng) => Sickness | Timing>;

const oneWayPeers = ["all", "servers", "servers", "clients"] as const;
const cells = Object.entries(sicknesses).flatMap(([name, draw]) =>
  victims.map((victim) => ({ cell: `${victim}/${name}`, victim, draw })),
);

export const cellCount = cells.length;

export interface Plan {
  /** For example `leader/disk-hangs`. */
  readonly cell: string;
  readonly victim: (typeof victims)[number];
  readonly sickness: Sickness | Timing;
  readonly layout: Layout;
}

export function drawPlan(seed: number): Plan {
  const rng = seededRng(seed).fork("containment");
  const { cell, victim, draw } = must(cells.at((seed - 1) % cellCount), "each seed has a cell");
  const layout = {
    voterCount: rng.chance(1, 8) ? 5 : 3,
    // Mostly absent, since a replica takes all stale reads from the voters.
    replicaCount: Number(victim === "replica") + Number(rng.chance(1, 6)),
    clientCount: victim === "client" ? 4 : 2,
    hasAcls: rng.chance(1, 2),
    delayMs: pick(rng, [1, 1, 4]),
    syncMs: pick(rng, [1, 5, 20]),
  };
  return { cell, victim, sickness: draw(rng), layout };
}

/** Draws one of the values, and varies it by up to a quarter. */
function around(rng: Rng, values: readonly number[]): number {
  return Math.round((pick(rng, values) * (75 + rng.below(51))) / 100);
}

function upMs(rng: Rng): number {
  return around(rng, [500, 3_000, 8_000]);
}
