/** Replays intention commands written by a Consul 1.16 leader, including some that it rejected. */
import { expect, test } from "bun:test";
import { intentionLog } from "../../../tools/recordings.ts";
import { byPrecedence } from "../../mesh/intentions/decide.ts";
import { intentionsOf } from "../../mesh/intentions/of-entry.ts";
import { StateStore } from "../../state/store/store.ts";
import { Intention } from "../../wire/structs/intention.ts";
import { readEntriesOf } from "../../state/mesh/config-entries.ts";
import { stateMachine } from "../state-machine.ts";

const listed = (store: StateStore): readonly unknown[] =>
  readEntriesOf(store, "service-intentions")
    .flatMap(intentionsOf)
    .sort(byPrecedence)
    .map((one) => JSON.parse(Intention.json(one)) as unknown);

test("replaying a Consul leader's log yields the intentions that it lists, also after a snapshot", () => {
  const { log, intentions } = intentionLog();
  const store = new StateStore();
  const fsm = stateMachine(store);
  for (const { index, hex } of log) fsm.apply(index, Uint8Array.from(Buffer.from(hex, "hex")));
  expect(listed(store)).toEqual(intentions);
  const other = new StateStore();
  stateMachine(other).restore(Buffer.concat([...fsm.snapshot()]));
  expect(listed(other)).toEqual(intentions);
});
