/** Advances a simulation until a condition holds or a request ends. */
import { messageOf } from "../../src/lib/errors.ts";
import { Violation } from "../raft/violation.ts";
import type { Scheduler } from "./scheduler.ts";

const waitMsMax = 300_000;

export interface WaiterDeps {
  readonly scheduler: Scheduler;
  readonly stepMs: number;
  /** Runs the simulation for this long. */
  pass(ms: number): void;
  failed(text: string): void;
}

export class Waiter {
  readonly #deps: WaiterDeps;

  constructor(deps: WaiterDeps) {
    this.#deps = deps;
  }

  /** Throws `Violation` after five simulated minutes. */
  until(subject: string, isDone: () => boolean): void {
    const { stepMs } = this.#deps;
    for (let waitedMs = 0; !isDone(); waitedMs += stepMs) {
      if (waitedMs > waitMsMax) throw new Violation(`timed out waiting for ${subject}`);
      this.#deps.pass(stepMs);
    }
  }

  /** Runs an operator's request within the simulation, and reports its rejection. */
  complete(work: () => Promise<unknown>): void {
    let isDone = false;
    this.#deps.scheduler.after(0, undefined, () => {
      void work()
        .catch((error: unknown) => this.#deps.failed(`an operator's request failed: ${messageOf(error)}`))
        .then(() => (isDone = true));
    });
    this.until("an operator's request", () => isDone);
  }
}
