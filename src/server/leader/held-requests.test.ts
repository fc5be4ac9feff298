import { expect, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { pause } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { StateStore } from "../../state/store/store.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { HeldRequests } from "./held-requests.ts";

const reset = new RpcConnectionError("EOF", { mayHaveArrived: true });

test.each([
  { what: "is repeated once if it loses its leader", error: reset, expected: ["EOF", 2] },
  {
    what: "is not held again after another server has held it",
    error: new RpcError("No cluster leader"),
    expected: ["No cluster leader", 1],
  },
  {
    what: "is not repeated after an error of its own",
    error: new Error("disk full"),
    expected: ["disk full", 1],
  },
  {
    what: "is refused by a server that stops",
    error: reset,
    isClosed: true,
    expected: ["No cluster leader", 1],
  },
])("a save that outlasts the hold timeout $what", async ({ error, expected, isClosed = false }) => {
  const store = new StateStore();
  const clock = new ManualClock();
  const held = new HeldRequests({ ...testContext(store, new InstantConsensus(stateMachine(store))), clock });
  let attempts = 0;
  const save = async (): Promise<never> => {
    attempts += 1;
    await pause(clock, 60_000);
    throw error;
  };

  const outcome = held.retrySave(save).catch(messageOf);
  if (isClosed) held.close();
  await clock.pass(600_000);
  expect([await outcome, attempts]).toEqual([...expected]);
});
