import type { CoordinationScenario } from "./coordination-world.ts";
import type { ClusterPlan } from "./plan.ts";

/** Result of a run. `failure` is undefined on success. */
export interface ClusterVerdict {
  readonly seed: number;
  readonly failure: string | undefined;
  readonly plan: ClusterPlan;
  readonly eventCount: number;
  readonly simulatedMs: number;
  readonly operationCount: number;
  readonly appliedCount: number;
  readonly digestCount: number;
  readonly leaderCount: number;
  /** Elections that a leader's silence has started before the normal timeout. */
  readonly earlyElectionCount: number;
  /** See `Corrections.counts`. */
  readonly corrections: Readonly<Record<string, number>>;
  /** Writes that an agent has given up during a partition. */
  readonly givenUpCount: number;
  /** Pauses of long commands, and the reads that found their keys. */
  readonly pauses: { readonly steps: number; readonly treeReads: number };
  readonly demotionCount: number;
  /** Number of acknowledged renewals of service leases. */
  readonly renewalCount: number;
  readonly backupCount: number;
  /** See `ExpiryScenario.skewedCount`. */
  readonly skewedExpiryCount: number;
  /** See `SessionScenario.counts`. */
  readonly sessions: Readonly<Record<string, number>>;
  /** Sums of `SimDisk.counts`. */
  readonly damage: Readonly<Record<string, number>>;
  readonly coordination: CoordinationScenario["counts"];
  readonly leaseReadCount: number;
  /** Number of status changes that the health watcher saw. */
  readonly transitionCount: number;
  /** Number of checked operations with restricted tokens. */
  readonly aclCheckCount: number;
  /** Number of blocking query responses. */
  readonly watchCount: number;
  readonly faults: Readonly<Record<string, number>>;
  /** Simulated time to converge after healing. */
  readonly healMs: number;
}
