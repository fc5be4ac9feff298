/** Log command 3. Source: protocol reference, FSM section 3. */
import { Refusal } from "../../state/store/refusal.ts";
import { sessionCreate, sessionDestroy } from "../../state/sessions/session.ts";
import type { StateStore } from "../../state/store/store.ts";
import { SessionRequest } from "../../wire/sessions/structs.ts";
import { commandType } from "../command.ts";
import { keyCommand } from "../kv/key-command.ts";
import { type MaybeSliced, afterWork } from "../../lib/async/sliced-work.ts";

function apply(
  store: StateStore,
  index: number,
  request: SessionRequest,
): MaybeSliced<string | Refusal | undefined> {
  switch (request.Op) {
    case "create": {
      const made = sessionCreate(store, index, request.Session);
      return made instanceof Refusal ? made : made.ID;
    }
    case "destroy":
      return afterWork(sessionDestroy(store, index, request.Session.ID), () => undefined);
    default:
      return new Refusal(`Invalid Session operation '${request.Op}'`);
  }
}

/** Returns the id of a created session, `undefined` after a destroy, or a refusal. */
export const sessionCommand = keyCommand<SessionRequest, string | Refusal | undefined>({
  type: commandType.session,
  codec: SessionRequest,
  touches: () => [],
  isKeyless: ({ Op }) => Op !== "destroy",
  isLong: (_scope, { Op }) => Op === "destroy",
  apply,
});
