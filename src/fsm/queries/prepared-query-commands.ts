/** Log command 7. Source: protocol reference, FSM section 3. */
import { preparedQueryDelete, preparedQuerySet } from "../../state/queries/prepared-queries.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { StateStore } from "../../state/store/store.ts";
import { PreparedQuery, PreparedQueryRequest } from "../../wire/structs/prepared-query.ts";
import { commandType, type Command } from "../command.ts";

function apply(store: StateStore, index: number, { Op, Query }: PreparedQueryRequest): Refusal | undefined {
  const query = Query ?? PreparedQuery.zero;
  switch (Op) {
    case "create":
    case "update":
      return preparedQuerySet(store, index, query);
    case "delete":
      return preparedQueryDelete(store, index, query.ID);
    default:
      return new Refusal(`Invalid PreparedQuery operation '${Op}'`);
  }
}

/** Returns a refusal, or `undefined` on success. */
export const preparedQueryCommand: Command<PreparedQueryRequest, Refusal | undefined> = {
  type: commandType.preparedQuery,
  codec: PreparedQueryRequest,
  apply,
};
