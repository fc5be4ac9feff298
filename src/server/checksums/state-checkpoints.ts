/** Holds the state that the latest `operator verify` has captured on this server, and computes its checksums. */
import type { CheckpointListener } from "../../fsm/checksums/checkpoint.ts";
import { tableChecksums } from "../../fsm/checksums/table-checksums.ts";
import type { SnapshotRecord } from "../../fsm/command.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { StateChecksums } from "../../wire/checksums/structs.ts";

/** A capture keeps replaced rows in memory, and nobody asks for one that a restart has replayed. */
const captureKeepMs = 30_000;
const applyWaitMs = 10_000;
const applyPollMs = 20;

export class StateCheckpoints implements CheckpointListener, Disposable {
  /** The latest result, unless a snapshot has replaced the state since. */
  latest: StateChecksums | undefined;
  readonly #clock: Clock;
  #index = 0;
  #records: Iterable<SnapshotRecord> | undefined;
  #result: Promise<StateChecksums> | undefined;
  #timer: Disposable | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  captured(index: number, records: Iterable<SnapshotRecord>): void {
    this.#release();
    this.#index = index;
    this.#records = records;
    this.#timer = this.#clock.after(captureKeepMs, () => {
      this.#records = undefined;
    });
  }

  restored(): void {
    this.#release();
    this.#index = 0;
    this.latest = undefined;
  }

  /** Waits for the checkpoint at `index`, and computes its checksums in time slices. Rejects with `RpcError`. */
  async checksumsAt(index: number): Promise<StateChecksums> {
    const endMs = this.#clock.monotonicMs() + applyWaitMs;
    while (this.#index < index && this.#clock.monotonicMs() < endMs) await pause(this.#clock, applyPollMs);
    if (this.#index < index) {
      throw new RpcError(`it has not applied index ${index} within ${applyWaitMs / 1000}s`);
    }
    if (this.#index === index && this.#records !== undefined) {
      this.#result = this.#compute(index, this.#records);
    }
    if (this.#index > index || this.#result === undefined) {
      throw new RpcError(`it has released its state of index ${index}`);
    }
    return this.#result;
  }

  [Symbol.dispose](): void {
    this.#release();
  }

  async #compute(Index: number, records: Iterable<SnapshotRecord>): Promise<StateChecksums> {
    this.#records = undefined;
    const result = { Index, Tables: await this.#clock.slicer.run(tableChecksums(records)) };
    if (this.#index === Index) this.latest = result;
    return result;
  }

  #release(): void {
    this.#timer?.[Symbol.dispose]();
    this.#records = undefined;
    this.#result = undefined;
  }
}
