/**
 * Single-intention mutations, as written by a Consul leader. Every server derives the destination's service-intentions
 * entry by the same rules. Source: Consul's state/intention.go.
 */
import { joinName } from "../../domain/qualified-name.ts";
import type { ServiceIntentions } from "../../wire/structs/config/intentions.ts";
import type { ConfigEntryRequest } from "../../wire/structs/config/requests.ts";
import { changedIntentions, isByLegacyId } from "../../wire/structs/config/rules/intention-change.ts";
import type { IntentionRequest } from "../../wire/structs/intention.ts";
import { readConfigEntries, readWrittenEntry } from "../../state/mesh/config-entries.ts";
import type { Scope } from "../../state/store/scope.ts";
import { Refusal } from "../../state/store/refusal.ts";

/** Translates a mutation into a config entry request. Returns `undefined` for a no-op. */
export function entryChangeOf(
  scope: Scope,
  { Op: op, Mutation: mutation }: IntentionRequest,
): ConfigEntryRequest | Refusal | undefined {
  if (mutation === null) return new Refusal(`Invalid Intention operation '${op}'`);
  const before =
    isByLegacyId(op, mutation) && op !== "create" ? findEntryByLegacyId(scope, mutation.ID) : undefined;
  const name = joinName(before ?? mutation.Destination);
  const present = before ?? readWrittenEntry(scope, { kind: "service-intentions", name });
  const changed = changedIntentions(present, op, mutation);
  if (changed.kind === "refused") return new Refusal(changed.why);
  const { entry } = changed;
  if (entry === present) return undefined;
  const request = { Datacenter: "", Token: "" };
  if (entry === undefined) return present && { ...request, Entry: present, Op: "delete" };
  return { ...request, Entry: entry, Op: "upsert" };
}

function findEntryByLegacyId(scope: Scope, id: string): ServiceIntentions | undefined {
  return readConfigEntries(scope, "service-intentions").find(
    (entry): entry is ServiceIntentions =>
      entry.Kind === "service-intentions" && (entry.Sources ?? []).some(({ LegacyID }) => LegacyID === id),
  );
}
