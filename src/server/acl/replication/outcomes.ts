/** Tells the replication guard what a round would do to each local ACL row. */
import { quoteGo } from "../../../lib/go/quote.ts";
import type { Scope } from "../../../state/store/scope.ts";
import type { LocalObject } from "../../federation/guard/guard.ts";
import { differences, type RowDigest } from "./differences.ts";
import type { ReplicatedKind } from "./kinds.ts";

const descriptionLengthMax = 60;

function displayNameOf({ id, name, description = "" }: RowDigest): string {
  if (name !== undefined) return quoteGo(name);
  if (description === "") return id;
  const ellipsis = description.length > descriptionLengthMax ? "..." : "";
  return `${id} ${quoteGo(description.slice(0, descriptionLengthMax))}${ellipsis}`;
}

/** Compares the rows of one namespace. `remote` is absent if that namespace is not replicated. */
export function outcomesOf(
  kind: ReplicatedKind,
  scope: Scope,
  remote: readonly RowDigest[] | undefined,
): readonly LocalObject[] {
  const local = kind.local(scope);
  const where = scope.namespace === "" ? "" : ` in namespace ${quoteGo(scope.namespace)}`;
  const describe = (row: RowDigest, outcome: LocalObject["outcome"]): LocalObject => ({
    id: row.id,
    label: `${kind.noun} ${displayNameOf(row)}${where}`,
    outcome,
  });
  if (remote === undefined) return local.map((row) => describe(row, "skipped"));
  const { deletions, updates } = differences(local, remote);
  const deleted = new Set(deletions);
  const secrets = new Set(remote.flatMap(({ secret }) => secret ?? []));
  const isLost = ({ id, secret = "", isCustomized }: RowDigest): boolean => {
    if (isCustomized === true) return deleted.has(id) || updates.includes(id);
    // If the primary knows a secret under any accessor ID, it must be able to revoke it.
    return deleted.has(id) && !secrets.has(secret);
  };
  return local.map((row) => describe(row, isLost(row) ? "lost" : "shared"));
}
