/** Simulated data directory: real write lanes over slow, failing files. A crash keeps only completed changes. */
import type { AgentFileKind, PrivateFile } from "../../../src/agent/files.ts";
import type { Clock } from "../../../src/lib/clock.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import { WriteBatcher, type PendingWrites } from "../../../src/runtime/data/write-batcher.ts";
import { pause } from "../../../src/lib/async/pause.ts";
import type { JournaledAgentFiles } from "../../../src/runtime/data/agent-files.ts";

export class SimFiles {
  readonly #files = new Map<string, string>();
  readonly #rng: Rng;
  delayMsMax = 2;
  /** Share of the changes to definitions that fail. */
  errorPercent = 0;
  errorCount = 0;

  constructor(rng: Rng) {
    this.#rng = rng;
  }

  /** Opens the directory for one process. Its pending writes stop when `clock` does. */
  open(clock: Clock): JournaledAgentFiles {
    const wait = (): Promise<void> => pause(clock, this.#rng.below(this.delayMsMax));
    const definitions = new WriteBatcher((wanted) => this.#carryOut(wanted, wait, this.errorPercent));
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
      replayJournal: () => Promise.resolve(),
      hasChecks: () => Promise.resolve([...this.#files.keys()].some((path) => path.startsWith("checks "))),
      close: () => Promise.resolve(),
    };
  }

  /** Never fails, since the order of updates across a restart is then not guaranteed. */
  privateFile(name: string): PrivateFile {
    return {
      read: () => Promise.resolve(this.#files.get(name)),
      write: (text) => Promise.resolve(void this.#files.set(name, text)),
    };
  }

  async #carryOut(
    wanted: PendingWrites,
    wait: () => Promise<void>,
    errorPercent: number,
  ): Promise<ReadonlyMap<string, unknown>> {
    const failures = new Map<string, unknown>();
    const change = async ([path, text]: readonly [string, string | undefined]): Promise<void> => {
      await wait();
      if (this.#rng.chance(errorPercent, 100)) {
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
