/**
 * Takes backups from random servers during the faults, and checks that each one, restored, equals the state at its
 * index: the state that the committed log up to that index gives in an empty state machine.
 */
import { type ConsensusSnapshot, completeCommand } from "../../src/ports/consensus.ts";
import { ProconsulError } from "../../src/lib/errors.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { StateStore } from "../../src/state/store/store.ts";
import { Violation } from "../raft/violation.ts";
import { digestOf } from "./checkers.ts";
import type { SimHost } from "./host.ts";
import type { Scheduler } from "./scheduler.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { joinBytes } from "../../src/lib/bytes/join-bytes.ts";

const pauseMsMax = 1_500;

export interface BackupDeps {
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly servers: readonly SimHost[];
  failed(error: Error): void;
}

export class BackupScenario {
  readonly #deps: BackupDeps;
  /** Distinct backups by server and index. */
  readonly #backups = new Map<string, ConsensusSnapshot>();

  constructor(deps: BackupDeps) {
    this.#deps = deps;
    this.#schedule();
  }

  get count(): number {
    return this.#backups.size;
  }

  /** `commands` is the committed log by index, in Latin-1. Throws `Violation`. */
  check(commands: ReadonlyMap<number, string>): void {
    const log = [...commands].toSorted(([a], [b]) => b - a);
    const reference = stateMachine(new StateStore());
    for (const [name, { index, state }] of [...this.#backups].toSorted(([, a], [, b]) => a.index - b.index)) {
      for (let next = log.at(-1); next !== undefined && next[0] <= index; next = log.at(-1)) {
        completeCommand(reference.apply(next[0], Buffer.from(next[1], "latin1")));
        log.pop();
      }
      const restored = stateMachine(new StateStore());
      restored.restore(joinBytes([...state]));
      if (digestOf(restored) !== digestOf(reference))
        throw new Violation(`backup: ${name} differs from the state at its index`);
    }
  }

  #schedule(): void {
    const { scheduler, rng, servers, failed } = this.#deps;
    scheduler.after(1 + rng.below(pauseMsMax), undefined, () => {
      this.#schedule();
      const host = servers[rng.below(servers.length)];
      const consensus = host?.core?.consensus;
      if (host === undefined || consensus === undefined) return;
      const take = async (): Promise<void> => {
        try {
          const snapshot = await consensus.snapshot();
          this.#backups.set(`that of ${host.name} at ${snapshot.index}`, snapshot);
        } catch (error) {
          // A full disk or a shutdown refuses the backup, which is correct.
          if (!(error instanceof ProconsulError)) failed(new Violation(`backup: ${String(error)}`));
        }
      };
      scheduler.after(1, host.life, () => void take());
    });
  }
}
