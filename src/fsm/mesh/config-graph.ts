/**
 * Validates a config entry against the existing ones. Every server runs this when it applies the log, so concurrent
 * writes cannot combine into an invalid graph, and Proconsul and Consul servers keep the same state.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { graphProblems, type EntryChange, type StoredEntries } from "../../mesh/chain/relations.ts";
import { hasLegacyRules } from "../../state/cluster/legacy-rules.ts";
import { entriesOf, walkEntriesOf, servicesRoutingTo } from "../../state/mesh/config-entries.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Returns the first validation error that the change would cause. */
export function* graphProblem(scope: Scope, change: EntryChange): SlicedWork<string | undefined> {
  const stored: StoredEntries = {
    find: entriesOf(scope),
    walk: (kind) => walkEntriesOf(scope, kind),
    leadingTo: (service) => servicesRoutingTo(scope, service),
    hasLegacyRules: hasLegacyRules(scope),
  };
  for (const problem of graphProblems(stored, change)) {
    if (problem !== undefined) return problem;
    yield;
  }
  return undefined;
}
