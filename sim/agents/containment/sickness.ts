/** Lasting faults of one machine. */
import type { Config } from "../../../src/config/config.ts";
import { unreachable } from "../../../src/lib/assert.ts";
import type { SimHost } from "../../cluster/host.ts";
import { raftTimeouts } from "../../cluster/plan.ts";
import type { SimCluster } from "../cluster.ts";

const hungFileMs = 2 ** 30;

interface Cut {
  readonly kind: "cut";
  readonly peers: "servers" | "clients" | "all";
  /** `in` drops the packets to the machine, and `out` those from it. */
  readonly direction: "in" | "out" | "both";
}

interface Flapping {
  readonly kind: "pauses" | "drops";
  readonly downMs: number;
  readonly upMs: number;
}

export type Sickness =
  | { readonly kind: "hang" }
  | { readonly kind: "crawl"; readonly syncMs: number }
  | Cut
  | Flapping;

/** Settings that a machine has from its start. */
export interface Timing {
  readonly kind: "timing";
  readonly raftMultiplier: number;
  /** Scales the intervals and the probe timeout of gossip. */
  readonly gossipFactor: number;
  readonly rpcHoldTimeoutMs: number;
}

interface Target {
  readonly cluster: SimCluster;
  readonly host: SimHost;
  /** Called at the start of each pause or cut. */
  onOutage(durationMs: number): void;
}

/** Returns a function that ends the sickness. */
export function inject(target: Target, sickness: Sickness): () => void {
  switch (sickness.kind) {
    case "hang":
      return slowDisk(target.host, undefined);
    case "crawl":
      return slowDisk(target.host, sickness.syncMs);
    case "cut":
      target.onOutage(Infinity);
      return cut(target, sickness);
    case "pauses":
    case "drops":
      return flap(target, sickness);
    default:
      return unreachable(sickness);
  }
}

/** Call it before the host starts. */
export function configureTiming(
  host: SimHost,
  { raftMultiplier, gossipFactor, rpcHoldTimeoutMs }: Timing,
): void {
  const { setup } = host;
  const config = {
    ...setup.config,
    performance: { raft_multiplier: raftMultiplier, rpc_hold_timeout: `${rpcHoldTimeoutMs}ms` },
    gossip_lan: {
      gossip_interval: `${200 * gossipFactor}ms`,
      probe_interval: `${1_000 * gossipFactor}ms`,
      probe_timeout: `${500 * gossipFactor}ms`,
    },
  };
  // The cluster's plan overrides the timeouts of a file.
  const adjust = (base: Config): Config => ({
    ...(setup.adjust?.(base) ?? base),
    raft: {
      ...base.raft,
      ...raftTimeouts(raftMultiplier),
    },
  });
  host.setup = { ...setup, config, adjust };
}

/** Hangs the disk if `syncMs` is undefined. A hung write of an agent's file never ends. */
function slowDisk({ disk, files }: SimHost, syncMs: number | undefined): () => void {
  const { delayMsMax } = files;
  disk.isHung = syncMs === undefined;
  disk.extraSyncMs = syncMs ?? 0;
  files.delayMsMax = syncMs ?? hungFileMs;
  return () => {
    disk.isHung = false;
    disk.extraSyncMs = 0;
    files.delayMsMax = delayMsMax;
  };
}

function cut({ cluster, host }: Target, { peers, direction }: Omit<Cut, "kind">): () => void {
  const links: (readonly [string, string])[] = [];
  for (const peer of cluster.hosts) {
    if (peer === host || peers === (peer.isServer ? "clients" : "servers")) continue;
    if (direction !== "in") links.push([host.address, peer.address]);
    if (direction !== "out") links.push([peer.address, host.address]);
  }
  for (const link of links) cluster.network.cut(...link);
  return () => {
    for (const link of links) cluster.network.restore(...link);
  };
}

/** The returned function lets the current outage run to its end. */
function flap(target: Target, { kind, downMs, upMs }: Flapping): () => void {
  const { scheduler } = target.cluster;
  const life = { isOver: false, stalledUntilMs: 0 };
  const goDown = (): void => {
    target.onOutage(downMs);
    if (kind === "pauses") target.host.stall(downMs);
    else scheduler.after(downMs, undefined, cut(target, { peers: "all", direction: "both" }));
    scheduler.after(downMs + upMs, life, goDown);
  };
  goDown();
  return () => void (life.isOver = true);
}
