/** Dependencies and settings that the engine's components share. */
import type { Sha256 } from "../lib/bytes/sha256.ts";
import type { Clock } from "../lib/clock.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import type { Rng } from "../lib/rng.ts";
import type { LogSpace } from "./log-space.ts";
import type { Replica } from "./replica.ts";

/** Reloadable settings, with the meanings that they have in Raft. */
export interface SnapshotSchedule {
  readonly snapshotIntervalMs: number;
  readonly snapshotThreshold: number;
  readonly trailingLogs: number;
}

export interface EtcdNodeOptions {
  readonly id: string;
  /** host:port of this server's RPC listener. */
  readonly address: string;
  /** The ID that `LogSpace` found or created. */
  readonly logId: string;
  /** False for a read replica. */
  readonly mayLead: boolean;
  readonly leaseTtlMs: number;
  /** Interval of the linearizable read that confirms this server's view. */
  readonly heartbeatMs: number;
  /** Largest payload of one request. */
  readonly payloadBytesMax: number;
  /** Compacts the history of the whole etcd after each snapshot. */
  readonly compacts: boolean;
}

export interface EngineDeps {
  readonly options: EtcdNodeOptions;
  readonly space: LogSpace;
  readonly replica: Replica;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Runs a callback after pending I/O. */
  defer(run: () => void): void;
  readonly sha256: () => Sha256;
  schedule(): SnapshotSchedule;
}

/** Pause before a failed request is repeated at the next endpoint. */
export const retryMs = 100;
