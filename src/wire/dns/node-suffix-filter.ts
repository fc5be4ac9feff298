/**
 * The filter with which DNS asks `Catalog.ListNodes` if a node's name ends in some labels.
 *
 * Consul evaluates it on all nodes. Proconsul recognizes its text, and returns the first readable match from an index.
 * The group's name keeps it apart from the filters of users, who need all matches.
 */
const pattern = /^Node matches `\(\?i\)\(\?P<dns_suffix>\[\.\]((?:[\w-]|\[\.\])+)\)\$`$/u;
/** A DNS name has at most 255 bytes, and a dot takes three here. */
const filterLengthMax = 1024;

/** Returns `undefined` if the suffix has a character that host names lack. */
export function nodeSuffixFilter(suffix: string): string | undefined {
  if (!/^[\w.-]+$/u.test(suffix)) return undefined;
  return `Node matches \`(?i)(?P<dns_suffix>${`.${suffix}`.replaceAll(".", "[.]")})$\``;
}

/** Returns the suffix of a filter from `nodeSuffixFilter`, or `undefined` for any other. */
export function parseNodeSuffixFilter(filter: string): string | undefined {
  return filter.length > filterLengthMax ? undefined : pattern.exec(filter)?.[1]?.replaceAll("[.]", ".");
}
