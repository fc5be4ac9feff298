/** Intentions of Consul before 1.9, which have a table of their own. It is in force as long as it has rows. */
import { getOrCreate } from "../../../lib/collections/get-or-create.ts";
import { legacyIntentions } from "../../../state/mesh/config-entries.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import { ServiceIntentions, SourceIntention } from "../../../wire/structs/config/intentions.ts";
import { withHash } from "../../../wire/structs/config/rules/entry-rules.ts";
import { normalizeIntentions } from "../../../wire/structs/config/rules/intention-rules.ts";
import type { Intention } from "../../../wire/structs/intention.ts";

function sourceOf(one: Intention): SourceIntention {
  return SourceIntention.make({
    Name: one.SourceName,
    Action: one.Action,
    Type: one.SourceType,
    Description: one.Description,
    LegacyID: one.ID,
    LegacyMeta: one.Meta,
    LegacyCreateTime: one.CreatedAt,
    LegacyUpdateTime: one.UpdatedAt,
  });
}

/** Drops other namespaces, and a wildcard namespace that repeats a pair. Source: Consul's leader_intentions_ce.go. */
function inDefaultNamespace(intentions: readonly Intention[]): readonly Intention[] {
  const byPair = new Map<string, Intention>();
  for (const accepted of [/^(?:default)?$/iu, /^(?:default|\*)?$/iu])
    for (const one of intentions)
      if (accepted.test(one.SourceNS) && accepted.test(one.DestinationNS))
        getOrCreate(byPair, JSON.stringify([one.SourceName, one.DestinationName]), () => one);
  return [...byPair.values()];
}

export function hasLegacyIntentions(scope: Scope): boolean {
  return legacyIntentions.scan(scope).size > 0;
}

/** Returns the legacy intentions as one config entry for each destination. */
export function legacyEntries(scope: Scope): readonly ServiceIntentions[] {
  const byName = new Map<string, SourceIntention[]>();
  for (const one of inDefaultNamespace(legacyIntentions.all(scope).map((row) => row.decode())))
    getOrCreate(byName, one.DestinationName, () => []).push(sourceOf(one));
  return [...byName].map(([Name, Sources]) =>
    withHash(normalizeIntentions(ServiceIntentions.make({ Name, Sources }), "legacy")),
  );
}

/** Throws `RpcError` until the migration has ended, which would skip a destination that has an entry. */
export function requireMigratedIntentions(scope: Scope): void {
  if (hasLegacyIntentions(scope))
    throw new RpcError("Intentions are read only while being upgraded to config entries");
}
