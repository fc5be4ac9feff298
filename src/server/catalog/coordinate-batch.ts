/**
 * Collects coordinate updates and periodically writes them to the Raft log in batches.
 *
 * Only the newest per node and segment is kept. Updates beyond one flush's capacity are dropped, since nodes resend
 * soon. Source: Consul's coordinate endpoint.
 */
import { coordinateCommand } from "../../fsm/catalog/coordinate-commands.ts";
import { propose, type Proposer } from "../../fsm/propose.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { Coordinate } from "../../wire/structs/operator.ts";

export interface CoordinateBatchLimits {
  /** Flush interval. */
  readonly periodMs: number;
  /** Coordinates in one log entry. */
  readonly batchSizeMax: number;
  /** Log entries per flush. */
  readonly batchCountMax: number;
}

/** Source: Consul's defaults. */
export const defaultCoordinateLimits: CoordinateBatchLimits = {
  periodMs: 5_000,
  batchSizeMax: 128,
  batchCountMax: 5,
};

export interface CoordinateUpdatesDeps {
  readonly consensus: Proposer;
  readonly clock: Clock;
  readonly log: Log;
  readonly limits: CoordinateBatchLimits;
}

/** Buffers coordinates until the next flush. */
export class CoordinateUpdates implements Disposable {
  readonly #deps: CoordinateUpdatesDeps;
  readonly #pending = new Map<string, Coordinate>();
  #timer: Disposable | undefined;

  constructor(deps: CoordinateUpdatesDeps) {
    this.#deps = deps;
  }

  /** Queues a coordinate, replacing an earlier one of the same node and segment. */
  add(row: Coordinate): void {
    this.#pending.set(`${row.Node}:${row.Segment}`, row);
    const { clock, limits } = this.#deps;
    this.#timer ??= clock.after(limits.periodMs, () => void this.#flush());
  }

  /** Discards pending updates. */
  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
    this.#pending.clear();
  }

  async #flush(): Promise<void> {
    const { limits, log } = this.#deps;
    this.#timer = undefined;
    const rows = [...this.#pending.values()];
    this.#pending.clear();
    const accepted = rows.slice(0, limits.batchSizeMax * limits.batchCountMax);
    if (accepted.length < rows.length) {
      log.warn("Discarded coordinate updates", { number_discarded: rows.length - accepted.length });
    }
    try {
      for (let start = 0; start < accepted.length; start += limits.batchSizeMax) {
        await proposeCoordinates(this.#deps.consensus, accepted.slice(start, start + limits.batchSizeMax));
      }
    } catch (error) {
      log.warn("Batch update failed", { error: messageOf(error) });
    }
  }
}

/** Writes coordinates as one log entry. Rejects as `propose` does. */
export async function proposeCoordinates(consensus: Proposer, rows: readonly Coordinate[]): Promise<void> {
  await propose(consensus, coordinateCommand, rows);
}
