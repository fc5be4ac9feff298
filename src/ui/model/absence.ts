/** Decides what a read without a result means. */

export interface EmptyRead {
  /** True if the read names its object in full, so that permissions alone decide. */
  readonly isExact: boolean;
  /** True if the agent reported that ACLs removed results. */
  readonly isFiltered: boolean;
  /** Resources that the token must be allowed to read, such as `node`. */
  readonly needed: readonly string[];
  /** The token's verdict for each of them; undefined if that check failed. */
  readonly granted: readonly boolean[] | undefined;
}

/**
 * Returns the resources whose rules may hide something, or undefined if it is certain that nothing exists.
 * The agent's flag is not enough: a 404 lacks it, and a stream does not report that a hidden row has appeared.
 */
export function hidingResources({
  isExact,
  isFiltered,
  needed,
  granted,
}: EmptyRead): readonly string[] | undefined {
  const lacking = needed.filter((_, at) => granted?.[at] !== true);
  if (lacking.length > 0) return lacking;
  // A rule can deny one name of an allowed prefix.
  return isFiltered && !isExact ? needed : undefined;
}
