import { logIndex, term } from "../../domain/log-index.ts";
import { entryType, type Configuration } from "./entry.ts";
import { isValidConfiguration } from "./membership.ts";
import type { RaftState } from "./state.ts";

/**
 * Writes the initial configuration at index 1, term 1, and returns true. Refuses on a server that has state, which it
 * could fork, or is known to have lost some.
 */
export function bootstrap(
  state: RaftState,
  { proposalId, configuration }: { readonly proposalId: number; readonly configuration: Configuration },
): boolean {
  const isPristine = state.term === 0 && state.log.lastIndex === 0 && state.repair?.lostEnd.index === 0;
  if (!isPristine || !isValidConfiguration(configuration)) {
    state.outbox.refuse(proposalId, "changeInvalid");
    return false;
  }

  state.endRepair();
  state.enterTerm(term(1));
  const index = logIndex(1);
  state.append({
    index,
    term: state.term,
    type: entryType.configuration,
    data: state.codec.encode(configuration),
  });

  state.outbox.outcome({ kind: "proposed", proposalId, firstIndex: index, count: 1, term: state.term });
  return true;
}
