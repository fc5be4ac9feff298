import type { Consensus } from "../../ports/consensus.ts";
import type { ManualClock } from "../../lib/testing/manual-clock.ts";

/** Keeps a leader's proposals in flight until the test commits them. */
export class HeldLog {
  /** Each applies its proposal, or fails it with an error. */
  readonly inFlight: ((error?: Error) => void)[] = [];
  proposalCount = 0;
  readonly #clock: ManualClock;

  constructor({ clock, context: { consensus } }: { clock: ManualClock; context: { consensus: Consensus } }) {
    this.#clock = clock;
    const propose = consensus.propose.bind(consensus);
    consensus.propose = (command) => {
      this.proposalCount += 1;
      return new Promise((resolve, reject) => {
        this.inFlight.push((error) => (error === undefined ? resolve(propose(command)) : reject(error)));
      });
    };
  }

  /** Lets a call run as far as it can. `state` then follows it: `waiting`, `done` or its error. */
  async observe(reply: Promise<unknown>): Promise<{ state: string }> {
    const call = { state: "waiting" };
    reply.then(
      () => (call.state = "done"),
      (error: Error) => (call.state = error.message),
    );
    await this.#clock.pass(0);
    return call;
  }

  /** Applies all proposals, and those that follow from them. */
  async commit(): Promise<void> {
    do {
      for (const apply of this.inFlight.splice(0)) apply();
      await this.#clock.pass(50);
    } while (this.inFlight.length > 0);
  }
}
