/** Ranks names for the command palette. */

/** Scores a name against the input; higher is better. Returns undefined unless every word occurs. */
export function matchScore(typed: string, name: string): number | undefined {
  const low = name.toLowerCase();
  let fit = -name.length / 1_000;
  for (const word of typed.toLowerCase().split(/\s+/u)) {
    const at = low.indexOf(word);
    if (at === -1) return undefined;
    // Ranks exact match, then prefix, then word start, then substring.
    if (low === word) fit += 8;
    else if (at === 0) fit += 4;
    else if (/[^\p{L}\p{N}]/u.test(low.charAt(at - 1))) fit += 2;
    else fit += 1;
  }
  return fit;
}

/** Returns the `countMax` best matches. The sort is stable. */
export function bestMatches<Item>(
  typed: string,
  items: Iterable<Item>,
  { nameOf, countMax }: { readonly nameOf: (item: Item) => string; readonly countMax: number },
): readonly Item[] {
  const found: { readonly item: Item; readonly fit: number }[] = [];
  for (const item of items) {
    const fit = matchScore(typed, nameOf(item));
    if (fit !== undefined) found.push({ item, fit });
  }
  return found
    .toSorted((one, other) => other.fit - one.fit)
    .slice(0, countMax)
    .map(({ item }) => item);
}

/** Reports if the input is an IPv4 address or its start, with an optional port. */
export function isAddress(typed: string): boolean {
  return /^\d+\.[\d.]*(?::\d*)?$/u.test(typed);
}

/** Builds the catalog filter for instances at an address. An instance without an address has that of its node. */
export function addressFilter(typed: string): string {
  const [host = "", port] = typed.split(":");
  const isComplete = port !== undefined;
  const test = isComplete ? `== "${host}"` : `matches "^${host.replaceAll(".", "[.]")}"`;
  const atHost = `(ServiceAddress ${test} or (ServiceAddress == "" and Address ${test}))`;
  return port === undefined || port === "" ? atHost : `${atHost} and ServicePort == ${port}`;
}
