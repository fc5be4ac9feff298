/**
 * Finds the JWT providers that change together with intentions that use them. Intentions name a provider, but not its
 * version, so either order of the writes could admit tokens that neither the cluster nor the files admit.
 */
import { lowerName } from "../../domain/lower-name.ts";
import { patternsOf } from "../../domain/qualified-name.ts";
import { nameOfEntry, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import { qualifiedEntry } from "../../wire/structs/config/references.ts";
import { providersOf } from "../../wire/structs/config/rules/intention-graph-rules.ts";
import { intentionsKind } from "./objects.ts";
import type { PlanStep } from "./plan.ts";

function hasEffect({ live, wanted, paths }: PlanStep): boolean {
  return live === undefined || wanted === undefined || paths.some((path) => !path.startsWith("Meta"));
}

/** Maps the update of each such provider to a change of such intentions. `stored` are the entries before the plan. */
export function providerConflicts(
  changes: readonly PlanStep[],
  stored: readonly ConfigEntry[],
): ReadonlyMap<PlanStep, PlanStep> {
  const effective = changes.filter(hasEffect);
  const updates = effective.filter(({ kind, live, wanted }) => kind === "jwt-provider" && live && wanted);
  if (updates.length === 0) return new Map();

  // A wildcard destination decides about the sources that other entries leave out, so they all use its providers.
  const wildcards = stored.filter((entry) => patternsOf("*").includes(nameOfEntry(qualifiedEntry(entry))));
  const inherited = wildcards.flatMap(providersOf);
  const users = new Map<string, PlanStep>();
  for (const step of effective.filter(({ kind }) => kind === intentionsKind)) {
    const own = [step.live, step.wanted].flatMap((version) =>
      version?.entry ? providersOf(version.entry) : [],
    );
    for (const name of [...own, ...inherited]) users.set(lowerName(name), step);
  }

  const conflicts = new Map<PlanStep, PlanStep>();
  for (const update of updates) {
    const user = users.get(lowerName(update.name));
    if (user !== undefined) conflicts.set(update, user);
  }
  return conflicts;
}
