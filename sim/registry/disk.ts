/** Simulated data directory: real write lanes over slow, failing files. A crash keeps only completed changes. */
import type { AgentFileKind, AgentFiles, PrivateFile } from "../../src/agent/files.ts";
import type { Clock } from "../../src/lib/clock.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { WriteBatcher, type PendingWrites } from "../../src/runtime/data/write-batcher.ts";
import { delay, type Plan } from "./plan.ts";

export class SimDisk {
  readonly #files = new Map<string, string>();
  readonly #rng: Rng;
  readonly #plan: Plan;
  isHealthy = false;
  errorCount = 0;

  constructor(rng: Rng, plan: Plan) {
    this.#rng = rng;
    this.#plan = plan;
  }

  /** Opens the directory for one process. Its pending writes stop when `clock` does. */
  open(clock: Clock): AgentFiles {
    const wait = (): Promise<void> => delay(clock, this.#rng.below(this.#plan.diskMsMax));
    const definitions = new WriteBatcher((wanted) =>
      this.#carryOut(wanted, wait, this.#plan.diskErrorPercent),
    );
    // Failures of check state files are only logged, so there is no guarantee to check.
    const states = new WriteBatcher((wanted) => this.#carryOut(wanted, wait, 0));
    const lane = (kind: AgentFileKind): WriteBatcher => (kind === "checks/state" ? states : definitions);
    return {
      list: async (kind) => {
        await wait();
        return [...this.#files]
          .filter(([path]) => path.startsWith(`${kind} `))
          .map(([path, text]) => ({ path, text }));
      },
      write: (kind, id, text) => lane(kind).want(`${kind} ${id}`, text),
      remove: (kind, id) => lane(kind).want(`${kind} ${id}`, undefined),
      close: () => Promise.resolve(),
    };
  }

  /** The file of the sequence numbers. It never fails, since the order across a restart is then not guaranteed. */
  readonly sequenceFile: PrivateFile = {
    read: () => Promise.resolve(this.#files.get("update-sequence")),
    write: (text) => Promise.resolve(void this.#files.set("update-sequence", text)),
  };

  async #carryOut(
    wanted: PendingWrites,
    wait: () => Promise<void>,
    errorPercent: number,
  ): Promise<ReadonlyMap<string, unknown>> {
    const failures = new Map<string, unknown>();
    const change = async ([path, text]: readonly [string, string | undefined]): Promise<void> => {
      await wait();
      if (!this.isHealthy && this.#rng.chance(errorPercent, 100)) {
        this.errorCount += 1;
        failures.set(path, new Error("EIO: i/o error"));
        // Otherwise the write took effect and only the directory sync failed.
        if (this.#rng.chance(3, 4)) return;
      }
      if (text === undefined) this.#files.delete(path);
      else this.#files.set(path, text);
    };
    await Promise.all([...wanted].map(change));
    return failures;
  }
}
