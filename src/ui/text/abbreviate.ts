const namesMax = 8;

/** Joins the first names with commas, and replaces the rest with an ellipsis. */
export function abbreviate(names: readonly string[]): string {
  return names.slice(0, namesMax).join(", ") + (names.length > namesMax ? ", …" : "");
}
