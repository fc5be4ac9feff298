/**
 * SWIM configuration: the default, range and effect of each option.
 *
 * Source: protocol reference, gossip-memberlist section 7. The defaults are those of Consul's LAN pool.
 */
import type { VersionVector } from "../../../wire/gossip/messages.ts";

/** A complete, validated configuration. `swimOptionTable` documents each option. */
export interface SwimOptions {
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  readonly indirectChecks: number;
  readonly streamPings: boolean;
  readonly awarenessMultiplierMax: number;
  readonly suspicionMult: number;
  readonly suspicionTimeoutMultMax: number;
  readonly gossipIntervalMs: number;
  readonly gossipNodes: number;
  readonly gossipToTheDeadMs: number;
  readonly retransmitMult: number;
  readonly pushPullIntervalMs: number;
  readonly streamTimeoutMs: number;
  /** Time after which a dead node's name may move to a new address; undefined means never. */
  readonly deadNodeReclaimMs: number | undefined;
  readonly udpBufferBytes: number;
  readonly packetOverheadBytes: number;
  readonly nodesMax: number;
  readonly relaysMax: number;
  readonly vsn: VersionVector;
}

type NumberKey = {
  [Key in keyof SwimOptions]: SwimOptions[Key] extends number ? Key : never;
}[keyof SwimOptions];

export interface SwimOptionRow {
  readonly value: number;
  /** `min` and `max` are inclusive. */
  readonly min: number;
  readonly max: number;
  readonly help: string;
}

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** Default, range and help text of every numeric option. */
export const swimOptionTable: { readonly [Key in NumberKey]: SwimOptionRow } = {
  probeIntervalMs: {
    value: 1_000,
    min: 0,
    max: dayMs,
    help: "Time between probes of one node each. Shorter detects failures sooner and sends more packets. 0 disables probing.",
  },
  probeTimeoutMs: {
    value: 500,
    min: 0,
    max: dayMs,
    help: "Timeout of a direct probe before indirect probes start; about the slowest normal round trip. At most the interval.",
  },
  indirectChecks: {
    value: 3,
    min: 0,
    max: 64,
    help: "Number of nodes asked to probe indirectly. More tolerates lossy links better.",
  },
  awarenessMultiplierMax: {
    value: 8,
    min: 1,
    max: 64,
    help: "Maximum factor by which a node with a poor health score slows its probes. 1 disables this.",
  },
  suspicionMult: {
    value: 4,
    min: 0,
    max: 1_000,
    help: "Minimum suspicion timeout: this × log10(n) × probe interval. Smaller gives false positives, larger delays detection.",
  },
  suspicionTimeoutMultMax: {
    value: 6,
    min: 1,
    max: 64,
    help: "Maximum suspicion timeout as a multiple of the minimum; applies while no other node confirms.",
  },
  gossipIntervalMs: {
    value: 200,
    min: 0,
    max: dayMs,
    help: "Time between gossip rounds. Shorter spreads updates sooner and sends more packets. 0 disables gossip.",
  },
  gossipNodes: { value: 3, min: 0, max: 1_000, help: "Number of nodes to send to in each gossip round." },
  gossipToTheDeadMs: {
    value: 30_000,
    min: 0,
    max: dayMs,
    help: "Time for which a dead node is retained and still receives gossip, so that it can refute.",
  },
  retransmitMult: {
    value: 4,
    min: 0,
    max: 1_000,
    help: "Each node retransmits a broadcast this × ceil(log10(n + 1)) times, and at least once.",
  },
  pushPullIntervalMs: {
    value: 30_000,
    min: 10,
    max: hourMs,
    help: "Time between push/pull syncs with a random node, which repair missed gossip; scaled up above 32 nodes.",
  },
  streamTimeoutMs: { value: 10_000, min: 10, max: hourMs, help: "Timeout of a push/pull sync." },
  udpBufferBytes: {
    value: 1_400,
    min: 512,
    max: 65_507,
    help: "Largest packet. Above the path's MTU packets are split or lost.",
  },
  packetOverheadBytes: {
    value: 0,
    min: 0,
    max: 400,
    help: "Bytes of each packet that encryption and labels take: 29 with a key, 0 without.",
  },
  nodesMax: {
    value: 100_000,
    min: 1,
    max: 10_000_000,
    help: "Maximum number of tracked nodes, so that a hostile peer cannot exhaust memory.",
  },
  relaysMax: {
    value: 4_096,
    min: 1,
    max: 1_000_000,
    help: "Maximum number of concurrent indirect probes for other nodes; further ones are dropped.",
  },
};

const numbers = Object.fromEntries(
  Object.entries(swimOptionTable).map(([key, row]) => [key, row.value]),
) as unknown as Pick<SwimOptions, NumberKey>;

/** Versions that Consul advertises: memberlist 1…5 (current 2), serf 2…5 (current 4). */
export const consulVersions: VersionVector = Object.freeze([1, 5, 2, 2, 5, 4]);

/** Consul's LAN pool. */
export const consulLanOptions: SwimOptions = Object.freeze({
  ...numbers,
  streamPings: true,
  deadNodeReclaimMs: 30_000,
  vsn: consulVersions,
});

/** Consul's WAN pool. Keeps the LAN value of `gossipNodes`. */
export const consulWanOptions: SwimOptions = Object.freeze({
  ...consulLanOptions,
  streamTimeoutMs: 30_000,
  suspicionMult: 6,
  pushPullIntervalMs: 60_000,
  probeTimeoutMs: 3_000,
  probeIntervalMs: 5_000,
  gossipIntervalMs: 500,
  gossipToTheDeadMs: 60_000,
});

/** Options that an operator can set. */
export type SwimTuning = Pick<
  SwimOptions,
  | "gossipIntervalMs"
  | "gossipNodes"
  | "probeIntervalMs"
  | "probeTimeoutMs"
  | "suspicionMult"
  | "retransmitMult"
>;

/** Rounds each setting up to an integer and clamps it to its range. Consul accepts any value. */
export function fitSwimTuning(tuning: SwimTuning): SwimTuning {
  const fit = (key: keyof SwimTuning): number => {
    const { min, max } = swimOptionTable[key];
    return Math.min(Math.max(Math.ceil(tuning[key]), min), max);
  };
  return {
    gossipIntervalMs: fit("gossipIntervalMs"),
    gossipNodes: fit("gossipNodes"),
    probeIntervalMs: fit("probeIntervalMs"),
    probeTimeoutMs: fit("probeTimeoutMs"),
    suspicionMult: fit("suspicionMult"),
    retransmitMult: fit("retransmitMult"),
  };
}

/** Validates the options and returns all errors. */
export function checkSwimOptions(options: SwimOptions): readonly string[] {
  const problems: string[] = [];
  for (const key of Object.keys(swimOptionTable) as NumberKey[]) {
    const { min, max } = swimOptionTable[key];
    const value = options[key];
    if (!Number.isSafeInteger(value)) problems.push(`${key} must be an integer`);
    else if (value < min || value > max) problems.push(`${key} must be between ${min} and ${max}`);
  }
  const reclaimMs = options.deadNodeReclaimMs;
  if (reclaimMs !== undefined && !(reclaimMs > 0)) {
    problems.push("deadNodeReclaimMs must be positive or absent");
  }
  const [pMin = 0, pMax = 0, pCur = 0, dMin = 0, dMax = 0, dCur = 0] = options.vsn;
  const isSpoken = pMin > 0 && pMin <= pCur && pCur <= pMax && dMin <= dCur && dCur <= dMax;
  if (options.vsn.length !== 6 || !isSpoken || !options.vsn.every((part) => part >= 0 && part <= 255)) {
    problems.push("vsn must be six bytes, each current version within its range");
  }
  return problems;
}
