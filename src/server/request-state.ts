/** The mutable state that all requests to one server share. */
import type { Clock } from "../lib/clock.ts";
import type { Scope } from "../state/store/scope.ts";
import { ClaimGate } from "./queues/claim-gate.ts";
import { IdleWorkers } from "./queues/idle-workers.ts";
import { IdempotencyGate } from "./txn/idempotency-gate.ts";
import { ExpiryClock } from "./expiry-clock.ts";
import { HistoryLimitsWriter } from "./kv/history-limits-writer.ts";
import { WriteWaits } from "./kv/write-waits.ts";
import { RollbackRequests } from "./rollback/requests.ts";
import { WaitingQueries } from "./waiting-queries.ts";
import { MirrorStatuses } from "./mirrors/status.ts";
import type { GrowthInFlight } from "./catalog/catalog-growth.ts";
import { UpdateOrder } from "./catalog/update-order.ts";
import { PendingWrites } from "./kv/pending-writes.ts";
import type { Retention } from "../lib/retention/retention.ts";
import { CheckedLists } from "./checked-lists.ts";
import { SharedReads } from "./catalog/shared-reads.ts";
import { FreshnessTracker } from "./freshness/tracker.ts";
import { ChainAdmission } from "./mesh/config/chain-admission.ts";

export interface RequestState {
  readonly freshness: FreshnessTracker;
  readonly sharedReads: SharedReads;
  readonly checkedLists: CheckedLists;
  readonly waitingQueries: WaitingQueries;
  readonly claimGate: ClaimGate;
  readonly idleWorkers: IdleWorkers;
  readonly idempotencyGate: IdempotencyGate;
  readonly expiryClock: ExpiryClock;
  readonly writeWaits: WriteWaits;
  readonly pendingWrites: PendingWrites;
  readonly historyLimits: HistoryLimitsWriter;
  readonly chainAdmission: ChainAdmission;
  readonly catalogGrowth: GrowthInFlight;
  readonly mirrorStatuses: MirrorStatuses;
  readonly rollbackRequests: RollbackRequests;
  readonly restores: RestoreTracker;
  readonly updateOrder: UpdateOrder;
}

export function newRequestState(retention: Retention): RequestState {
  const writeWaits = new WriteWaits();
  return {
    freshness: new FreshnessTracker(),
    waitingQueries: new WaitingQueries(),
    sharedReads: new SharedReads(retention),
    checkedLists: new CheckedLists(retention),
    claimGate: new ClaimGate(),
    idleWorkers: new IdleWorkers(),
    idempotencyGate: new IdempotencyGate(),
    expiryClock: new ExpiryClock(),
    writeWaits,
    pendingWrites: new PendingWrites(writeWaits),
    historyLimits: new HistoryLimitsWriter(),
    chainAdmission: new ChainAdmission(),
    catalogGrowth: new Map(),
    mirrorStatuses: new MirrorStatuses(),
    rollbackRequests: new RollbackRequests(),
    restores: new RestoreTracker(),
    updateOrder: new UpdateOrder(),
  };
}

class RestoreTracker {
  #lastMs = -Infinity;
  #firstCallMs: number | undefined;

  /** Returns the monotonic time of the last restore since the first call; `-Infinity` without one. */
  lastMs(scope: Scope, clock: Clock): number {
    if (this.#firstCallMs === undefined) {
      scope.watches.onReplaced(() => {
        this.#lastMs = clock.monotonicMs();
      });
    }
    this.#firstCallMs ??= clock.monotonicMs();
    return this.#lastMs;
  }

  /** Like `lastMs`, but allows for a restore before the first call. */
  latestPossibleMs(scope: Scope, clock: Clock): number {
    return Math.max(this.lastMs(scope, clock), this.#firstCallMs ?? 0);
  }
}
