/** The grants of an ACL object, as the activity timeline shows them. */

/** A link, an identity, a rule or a limit. Only links to policies and roles have an `ID`. */
export interface Grant {
  readonly Kind: string;
  readonly Value: string;
  readonly ID: string;
}

export interface GrantChanges {
  readonly Added: readonly Grant[];
  readonly Removed: readonly Grant[];
  readonly Kept: readonly Grant[];
}

/** A link stays the same when its target is renamed. */
function keyOf({ Kind, Value, ID }: Grant): string {
  return `${Kind} ${ID || Value}`;
}

export function diffGrants(before: readonly Grant[], after: readonly Grant[]): GrantChanges {
  if (before.length === 0 || after.length === 0) return { Added: after, Removed: before, Kept: [] };
  const old = new Set(before.map(keyOf));
  const current = new Set(after.map(keyOf));
  return {
    Added: after.filter((grant) => !old.has(keyOf(grant))),
    Removed: before.filter((grant) => !current.has(keyOf(grant))),
    Kept: after.filter((grant) => old.has(keyOf(grant))),
  };
}

/** Characters of the grants of one change. The FSM applies this limit. */
const grantsLengthMax = 32 * 1024;
/** Counted for each grant, so that thousands of empty ones do not fit. */
const grantOverhead = 24;

/** Drops the grants beyond the limit, the unchanged ones first. */
export function cutGrants({
  Added,
  Removed,
  Kept,
}: GrantChanges): GrantChanges & { readonly IsCut: boolean } {
  let length = 0;
  const fits = ({ Value, ID }: Grant): boolean =>
    (length += grantOverhead + Value.length + ID.length) <= grantsLengthMax;
  return {
    Added: Added.filter(fits),
    Removed: Removed.filter(fits),
    Kept: Kept.filter(fits),
    IsCut: length > grantsLengthMax,
  };
}

/** Returns a grant as one line, such as `policy deploy`. */
export function renderGrant({ Kind, Value }: Grant): string {
  return Kind === "rule" ? Value : `${Kind} ${Value}`.trimEnd();
}
