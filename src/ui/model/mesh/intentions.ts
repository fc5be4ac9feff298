/** Intention IDs, ordering and matching. */
import type { IntentionRow } from "../../../client/mesh/rows.ts";
import { compareNames } from "../names.ts";
import type { SearchFields } from "../search-words.ts";
import { splitRelativeName } from "./relative-names.ts";

/** Source and destination of a connection; `*` matches all services. */
export interface Endpoints {
  readonly source: string;
  readonly destination: string;
  /** Peer cluster of the source; "" or absent for the local cluster. */
  readonly peer?: string;
}

export const anyService = "*";

export const isWildcard = (name: string): boolean => splitRelativeName(name).name === anyService;

/** Returns the names by which an intention can match a service. */
export function patternsFor(name: string): readonly string[] {
  const { namespace } = splitRelativeName(name);
  return [name, namespace === undefined ? anyService : `${namespace}/*`, "*/*"];
}

export const matchesName = (pattern: string, name: string): boolean => patternsFor(name).includes(pattern);

/**
 * Encodes an intention ID as Consul's UI does: partition, namespace and name of the source, then of the destination. A
 * peered source has `peer` and the peer name instead of a partition.
 */
export function intentionId({ source, destination, peer = "" }: Endpoints): string {
  const cluster = peer === "" ? [""] : ["peer", peer];
  return [...cluster, "default", source, "", "default", destination].map(encodeURIComponent).join(":");
}

/** Parses an intention ID; undefined if it is malformed. */
export function parseIntentionId(id: string): Endpoints | undefined {
  const parts = id.split(":").map(decodePart);
  const isElsewhere = parts.length === 7 && parts[0] === "peer";
  const [peer, source] = isElsewhere ? [parts[1], parts[3]] : [undefined, parts[2]];
  const destination = parts.at(-1);
  if ((parts.length !== 6 && !isElsewhere) || !source || !destination) return undefined;
  return { source, destination, ...(peer ? { peer } : {}) };
}

function decodePart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch (error) {
    if (error instanceof URIError) return part;
    throw error;
  }
}

export function endpointsOf({ SourceName, SourcePeer, DestinationName }: IntentionRow): Endpoints {
  const ends = { source: SourceName, destination: DestinationName };
  return SourcePeer === "" ? ends : { ...ends, peer: SourcePeer };
}

/** Renders "web → db", or "web (east) → db" for a peered source. */
export function renderEndpoints({ source, destination, peer = "" }: Endpoints): string {
  return `${source}${peer === "" ? "" : ` (${peer})`} → ${destination}`;
}

/** Effect of an intention; `requests` means that L7 permissions apply. */
export type IntentionOutcome = "allow" | "deny" | "requests";

export function actionOf({
  Action,
  Permissions,
}: Pick<IntentionRow, "Action" | "Permissions">): IntentionOutcome {
  if (Permissions.length > 0) return "requests";
  return Action === "allow" ? "allow" : "deny";
}

/** Sorts by destination, then by source, with wildcards last. */
export function compareIntentions(one: IntentionRow, other: IntentionRow): number {
  return (
    compareEnds(one.DestinationName, other.DestinationName) || compareEnds(one.SourceName, other.SourceName)
  );
}

/** Sorts the wildcard after all names. */
function compareEnds(one: string, other: string): number {
  return Number(isWildcard(one)) - Number(isWildcard(other)) || compareNames(one, other);
}

/** Returns the matching intention with the highest precedence, or undefined if the default policy applies. */
export function matchingIntention(
  intentions: readonly IntentionRow[],
  { source, destination, peer = "" }: Endpoints,
): IntentionRow | undefined {
  return intentions
    .filter(
      ({ SourceName, SourcePeer, DestinationName }) =>
        SourcePeer === peer && matchesName(SourceName, source) && matchesName(DestinationName, destination),
    )
    .toSorted((one, other) => other.Precedence - one.Precedence)[0];
}

/** Search fields of the intention list. */
export const intentionFields: SearchFields<IntentionRow> = {
  source: ({ SourceName }) => [SourceName],
  peer: ({ SourcePeer }) => [SourcePeer],
  destination: ({ DestinationName }) => [DestinationName],
  action: (row) => [actionOf(row)],
  description: ({ Description }) => [Description],
};
