/**
 * Decodes replicated commands on receipt. An undecodable command is rejected before it enters the log, where it would
 * stop every server that applies it.
 *
 * The result is cached until the entry is applied, so each command is decoded once.
 */
import type { StateMachine } from "../../ports/consensus.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Entry } from "../core/entry.ts";

/** One per node. */
export class Commands {
  readonly #machine: StateMachine;
  /** Weak, so that the result is freed with an entry that is never applied. */
  readonly #read = new WeakMap<Entry, unknown>();

  constructor(machine: StateMachine) {
    this.#machine = machine;
  }

  /** Decodes and caches the entry's command. Returns an error message if it is invalid. */
  readonly problem = (entry: Entry): string | undefined => {
    try {
      const decoded = this.#machine.decode(entry.data);
      if (decoded !== undefined) this.#read.set(entry, decoded);
      return undefined;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return `no command: ${error.message}`;
    }
  };

  /** Removes and returns the cached command, if any. */
  take(entry: Entry): unknown {
    const decoded = this.#read.get(entry);
    this.#read.delete(entry);
    return decoded;
  }
}
