/** Compares the state that readers see in each pause with that before the command. */
import { stateMachine } from "../../../src/fsm/state-machine.ts";
import { PausedCommand, type StateMachine } from "../../../src/ports/consensus.ts";
import { Violation } from "../../raft/violation.ts";
import { StateStore } from "../../../src/state/store/store.ts";

/** Simulated length of a pause. */
export const pauseMs = 3;

interface PauseWatch {
  readonly store: StateStore;
  onPause(isPaused: boolean): void;
}

/** Wraps a state machine. Throws `Violation` if a paused command has changed what readers see. */
export function checkPauses(machine: StateMachine, { store, onPause }: PauseWatch): StateMachine {
  const viewOf = (copy: StateStore): string =>
    Buffer.concat([...stateMachine(copy).snapshot()]).toString("latin1");
  return {
    ...machine,
    apply: (index, command, decoded) => {
      const before = StateStore.copyOf(store);
      const lastChange = store.changes.lastIndex;
      let expected: string | undefined;
      const check = (outcome: unknown): unknown => {
        onPause(outcome instanceof PausedCommand);
        if (!(outcome instanceof PausedCommand)) return outcome;
        expected ??= viewOf(before);
        if (viewOf(StateStore.copyOf(store)) !== expected || store.changes.lastIndex !== lastChange)
          throw new Violation(`isolation: readers see a part of command ${index}`);
        return new PausedCommand(() => check(outcome.resume()));
      };
      return check(machine.apply(index, command, decoded));
    },
  };
}
