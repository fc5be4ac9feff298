/**
 * Applies a mutation to one intention, which is a source in its destination's entry.
 *
 * Proconsul servers apply it before writing the entry. A Consul leader logs the mutation itself, and every server then
 * applies it. Source: Consul's state/intention.go.
 */
import { joinName, qualify } from "../../../../domain/qualified-name.ts";
import { quoteGo } from "../../../../lib/go/quote.ts";
import { ServiceIntentions, type SourceIntention } from "../intentions.ts";
import type { IntentionMutation } from "../../intention.ts";
import { withStoredNamespace } from "../references.ts";
import { withHash } from "./entry-rules.ts";
import { intentionProblems, normalizeIntentions, type IntentionWriter } from "./intention-rules.ts";
import { namespaceProblems } from "./namespace-rules.ts";
import { first } from "./problems.ts";

/** The resulting entry (`undefined` if no source remains), or the reason for rejection. */
export type ChangedEntry =
  | { readonly kind: "entry"; readonly entry: ServiceIntentions | undefined }
  | { readonly kind: "refused"; readonly why: string };

type Sources = readonly SourceIntention[];

/** Tests for an operation of the legacy, ID-based API, which may edit only entries with legacy intentions alone. */
export function isByLegacyId(op: string, { ID }: Pick<IntentionMutation, "ID">): boolean {
  return op === "create" || op === "update" || (op === "delete" && ID !== "");
}

/** `before` is the entry of the destination, or the one that holds the id. */
export function changedIntentions(
  before: ServiceIntentions | undefined,
  op: string,
  change: IntentionMutation,
): ChangedEntry {
  const writer: IntentionWriter = isByLegacyId(op, change) ? "legacy" : "entry";
  const sources = before?.Sources ?? [];
  if (writer === "legacy" && sources.some(({ LegacyID }) => LegacyID === "")) {
    const reason = "cannot use legacy intention API to edit intentions with a destination of";
    const name = quoteGo(before?.Name ?? "");
    return refused(`${reason} ${name} after editing them via a service-intentions config entry`);
  }
  const after = changedSources(sources, op, change);
  if (typeof after === "string") return refused(after);
  if (after === sources) return { kind: "entry", entry: before };
  if (after.length === 0) return { kind: "entry", entry: undefined };
  const given = before ?? ServiceIntentions.make(change.Destination);
  const entry = withHash(normalizeIntentions(withStoredNamespace({ ...given, Sources: after }), writer));
  for (const reason of first(namespaceProblems(entry))) return refused(reason);
  for (const reason of first(intentionProblems(entry, writer))) return refused(reason);
  return { kind: "entry", entry };
}

/**
 * Turns the deletion of a legacy intention by name into one by ID, after which the other sources keep their IDs.
 * Only for new requests: a logged mutation must have the same result as on Consul's servers.
 */
export function withLegacyId(
  before: ServiceIntentions | undefined,
  deletion: IntentionMutation,
): IntentionMutation {
  const source = before?.Sources?.find((one) => isNamedBy(deletion, one));
  return { ...deletion, ID: deletion.ID || (source?.LegacyID ?? "") };
}

function isNamedBy({ Source, Destination }: IntentionMutation, source: SourceIntention): boolean {
  return (
    qualify(source.Namespace || Destination.Namespace, source.Name) === joinName(Source) && source.Peer === ""
  );
}

const refused = (reason: string): ChangedEntry => ({ kind: "refused", why: reason });

/** Returns the same list for a no-op, or an error message. */
function changedSources(sources: Sources, op: string, change: IntentionMutation): Sources | string {
  const { ID, Value } = change;
  const at = sources.findIndex((one) =>
    isByLegacyId(op, change) ? one.LegacyID === ID : isNamedBy(change, one),
  );
  const old = sources[at];
  if (op === "delete") {
    if (old !== undefined) return sources.toSpliced(at, 1);
    return ID === "" ? sources : `Cannot delete non-existent intention: '${ID}'`;
  }
  if (Value === null) return `Invalid Intention mutation operation '${op}'`;
  switch (op) {
    case "create":
      return [...sources, Value];
    case "upsert":
      return old === undefined ? [...sources, Value] : sources.with(at, Value);
    case "update":
      if (old === undefined) return `Cannot modify non-existent intention: '${ID}'`;
      return sources.with(at, { ...Value, LegacyCreateTime: old.LegacyCreateTime ?? Value.LegacyCreateTime });
    default:
      return `Invalid Intention mutation operation '${op}'`;
  }
}
