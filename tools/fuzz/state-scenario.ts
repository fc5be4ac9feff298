/**
 * Fuzz scenario for the FSM with valid and corrupted commands. The same log must give the same results and snapshot,
 * and a restored FSM must continue like the original.
 */
import { completeWork } from "../../src/lib/async/sliced-work.ts";
import type { Fsm } from "../../src/fsm/fsm.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { StateStore } from "../../src/state/store/store.ts";
import type { Choices } from "./choices.ts";
import { makeInput } from "./mutate.ts";
import { StateCommands } from "./state-commands.ts";
import { refusable } from "./target.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { completeCommand } from "../../src/ports/consensus.ts";

const eventsMax = 150;
export class StateScenario {
  readonly #choices: Choices;
  /** All apply the same commands. The last is periodically restored from a snapshot. */
  readonly #machines: Fsm[] = [fresh(), fresh(), fresh()];
  readonly #recorded: readonly Uint8Array[];
  readonly #commands: StateCommands;
  #index = 0;

  /** `recorded`: optional commands recorded from other servers. */
  constructor(choices: Choices, recorded: readonly Uint8Array[]) {
    this.#choices = choices;
    this.#recorded = recorded;
    this.#commands = new StateCommands(choices);
  }

  /** Throws on an invariant violation. */
  run(): void {
    for (let event = 0; event < eventsMax && !this.#choices.isOver; event += 1) {
      if (this.#choices.chance(1, 25)) this.#restore();
      else this.#apply(this.#command());
    }
    this.#restore();
    this.#apply(this.#command());
    this.#compare();
  }

  #apply(command: Uint8Array): void {
    this.#index += 1 + this.#choices.below(3);
    const responses = this.#machines.map((machine) =>
      outcome(() => completeCommand(machine.apply(this.#index, command.slice()))),
    );
    const [first] = responses;
    for (const other of responses)
      expect(Bun.deepEquals(first, other), "the same command has the same answer");
  }

  /** Restores the last FSM from the first one's snapshot. Preparing a corrupted snapshot must change nothing. */
  #restore(): void {
    const choices = this.#choices;
    const snapshot = this.#compare();
    if (choices.chance(1, 2)) {
      const spoiled = makeInput(seededRng(choices.below(65_536)), {
        form: "msgpack",
        seeds: [snapshot],
        words: [],
      });
      const [machine] = this.#machines;
      const loader = machine?.load();
      completeWork(loader?.write(spoiled));
      refusable(() => completeWork(loader?.end()));
      expect(same(this.#compare(), snapshot), "what is only prepared changes nothing");
      const other = fresh();
      if (refusable(() => (other.restore(spoiled), true)) === true) fresh().restore(bytesOf(other));
    }
    const restored = fresh();
    restored.restore(snapshot);
    expect(same(bytesOf(restored), snapshot), "a restored state has the same snapshot");
    this.#machines[2] = restored;
  }

  /** Asserts that all snapshots are equal and returns one. */
  #compare(): Uint8Array {
    const [first = new Uint8Array(0), ...others] = this.#machines.map(bytesOf);
    for (const other of others) expect(same(first, other), "the same log gives the same snapshot");
    return first;
  }

  #command(): Uint8Array {
    const choices = this.#choices;
    const recorded = this.#recorded;
    const command =
      recorded.length > 0 && choices.chance(1, 3) ? choices.pick(recorded) : this.#commands.make(this.#index);
    if (!choices.chance(1, 4)) return command;
    return makeInput(seededRng(choices.below(65_536)), { form: "msgpack", seeds: [command], words: [] });
  }
}

function fresh(): Fsm {
  return stateMachine(new StateStore());
}

function bytesOf(machine: Fsm): Uint8Array {
  return new Uint8Array(Buffer.concat([...machine.snapshot()]));
}

/** Returns the result or "refused". Either must be the same on all FSMs. */
function outcome(act: () => unknown): unknown {
  let response: unknown = "refused";
  refusable(() => (response = act()));
  return response;
}

function same(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0;
}

function expect(holds: boolean, claim: string): void {
  if (!holds) throw new Error(claim);
}
