/**
 * Keeps the parts of a JSON document that its reader could not see: digits beyond the precision of a number, and
 * fields that a parser has dropped.
 *
 * Such a part follows its owner: the key, the same JavaScript object, its only spread, or an equal copy. Any other
 * object is new, so it gets no dropped field, and an update that may lose one this way fails.
 */
import {
  hasLostFiltered,
  mayLoseDigits,
  mayLoseFields,
  type Outcome,
  type TracedRevision,
} from "./json-losses.ts";
import { holdersOf, secondReferences, soleOrigins } from "./json-origins.ts";
import {
  hasDropped,
  isFiltered,
  isConvertedNumber,
  isRounded,
  joinJson,
  walk,
  type JsonNode,
  type Revision,
} from "./json-tree.ts";

/** `seen` is the parser's result, linked to `stored`. `wanted` is the caller's. */
export interface Versions extends TracedRevision {
  readonly stored: JsonNode;
  /** Maps the only spread of an owner's neighbor to that neighbor. */
  readonly successors: ReadonlyMap<JsonNode, JsonNode>;
}

export interface Merge extends Pick<Outcome, "results"> {
  readonly json: string;
}

const refusals = {
  fields:
    "the update may lose fields that the parser drops: change their object in place, unfrozen, " +
    "and add new ones in another update",
  digits:
    "the update may lose the digits of large numbers: change their object in place, " +
    "and neither copy them nor let the parser rename them",
  list:
    "the update changes a list that the parser filters, or whose elements it converts and strips: " +
    "let the parser keep all elements and fields",
};

function refuse(cause: keyof typeof refusals): never {
  throw new Error(refusals[cause]);
}

/** Adds those parts to `wanted`. Throws if their owner is uncertain. */
export function keepUnseen(roots: Versions): Merge {
  const { originOf, survivors, isRootSpread } = identify(roots);
  const outcome: Outcome = { kept: new Set(), added: [], predecessors: new Map(), results: new Map() };
  const { kept, added, predecessors, results } = outcome;

  /** Tests whether another copy, or the original in a new place, may have an equal claim to the parts of `place`. */
  const isContested = (wanted: JsonNode, place: JsonNode | undefined): boolean =>
    place?.kind === wanted.kind &&
    (roots.untraced.has(place) || (hasDropped(place) && roots.origins.get(wanted)?.includes(place) === true));

  /** `place` is the seen value of the same name, or the matching element. `isOwned` says that its parent is certain. */
  const render = (wanted: JsonNode, place: JsonNode | undefined, isOwned: boolean): string => {
    const isRoot = wanted === roots.wanted;
    const own = originOf(wanted, place);
    if (own === undefined && isContested(wanted, place)) refuse("fields");
    if (misplacesFiltered(own, place)) refuse("list");
    const seen =
      own ?? (place?.kind === wanted.kind && (isRoot || !survivors.has(place)) ? place : undefined);
    const isEqual = seen?.text === wanted.text;
    if (wanted.kind === "scalar") return renderScalar(wanted, isEqual ? seen : undefined);

    const isCertain = own !== undefined || (isOwned && (isRoot || isEqual || wanted.kind === "list"));
    if (seen === undefined) added.push(wanted);
    else if (isCertain) kept.add(seen);
    if (own === undefined) predecessors.set(wanted, seen);
    return renderChildren(wanted, seen, isCertain);
  };

  const renderScalar = (wanted: JsonNode, equal: JsonNode | undefined): string => {
    // Only `JSON.rawJSON` gives a wanted number such digits.
    if (isRounded(wanted)) return wanted.source;
    const stored = equal?.stored;
    if (equal && stored && (stored.text === wanted.source || isConvertedNumber(equal))) return stored.source;
    added.push(wanted);
    return wanted.source;
  };

  const renderChildren = (wanted: JsonNode, seen: JsonNode | undefined, isCertain: boolean): string => {
    if (isCertain && seen?.stored !== undefined && isOpaque(seen) && seen.text === wanted.text) {
      for (const node of walk(seen)) kept.add(node);
      return seen.stored.source;
    }
    const dropped = seen !== undefined && hasDropped(seen) ? seen.dropped : undefined;
    if (dropped === "unknown") refuse("list");
    if (dropped !== undefined && !isCertain) refuse("fields");

    if (seen !== undefined) results.set(seen, wanted);
    const places = seen?.kind === "list" ? matchEqual({ seen, wanted }, survivors) : seen?.children;
    const entries = new Map(dropped?.map(([name, node]) => [name, node.source]));
    for (const [name, child] of wanted.children) {
      entries.set(name, render(child, places?.get(name), isCertain));
    }
    return joinJson(wanted.kind, inStoredOrder(entries, seen?.stored));
  };

  if (isRootSpread && hasDropped(roots.seen)) refuse("fields");
  const json = render(roots.wanted, roots.seen, true);
  if (hasLostFiltered(roots.seen, outcome)) refuse("list");
  if (mayLoseFields(roots, outcome)) refuse("fields");
  if (mayLoseDigits(roots.stored, roots.seen, outcome)) refuse("digits");
  return { json, results };
}

interface Identities {
  /** Returns the seen value that a wanted one is, or alone was spread from. `place` is the one that it replaces. */
  readonly originOf: (node: JsonNode, place: JsonNode | undefined) => JsonNode | undefined;
  /** The seen values that are passed on or spread. */
  readonly survivors: ReadonlySet<JsonNode | undefined>;
  readonly isRootSpread: boolean;
}

function identify({ seen, wanted, origins, successors }: Versions): Identities {
  const byObject = Map.groupBy(walk(seen), ({ object }) => object);
  const references = secondReferences(seen, wanted);
  const holders = holdersOf(walk(seen), hasDropped);
  const nodes = walk(wanted);
  // The elements of a list have one path, so several of them may refer to an object under its seen path.
  const uses = Map.groupBy(nodes, (node) => (references.has(node) ? undefined : node.object));
  const shared = new Set(
    uses.entries().flatMap(([object, group]) => (object && group.length > 1 ? group : [])),
  );
  const spreadFrom = soleOrigins(origins);
  const sameObject = (node: JsonNode): JsonNode | undefined => {
    const found = node.object && byObject.get(node.object);
    return found?.length === 1 ? found[0] : spreadFrom.get(node);
  };

  const originOf: Identities["originOf"] = (node, place) => {
    const origin = sameObject(node) ?? successors.get(node);
    // A second reference neither copies dropped fields nor overwrites them.
    const isAway = shared.has(node) && place !== origin;
    const isCopy = (references.has(node) || isAway) && [origin, place].some((one) => one && holders.has(one));
    return isCopy ? undefined : origin;
  };
  return { originOf, survivors: new Set(nodes.map(sameObject)), isRootSpread: spreadFrom.has(wanted) };
}

/** An equal list may be meant to remove the elements that the parser filters, and a replaced list must not get them. */
function misplacesFiltered(own: JsonNode | undefined, place: JsonNode | undefined): boolean {
  return (
    place !== undefined && own !== place && (isFiltered(place) || (own !== undefined && isFiltered(own)))
  );
}

function inStoredOrder(
  entries: ReadonlyMap<string, string>,
  stored: JsonNode | undefined,
): [string, string][] {
  const names = new Set([...(stored?.children.keys() ?? []), ...entries.keys()]);
  return [...names].filter((name) => entries.has(name)).map((name) => [name, entries.get(name) ?? ""]);
}

/** Reports whether a list is filtered, or has all stored elements but cannot tell which is which. */
function isOpaque(node: JsonNode): boolean {
  const { children, stored } = node;
  const isUnlinked = (one: JsonNode): boolean => one.dropped === "unknown" && one.stored === undefined;
  return isFiltered(node) || (children.size === stored?.children.size && children.values().some(isUnlinked));
}

/**
 * Matches an element with the first reference to it. Matches equal ones in their order, unless they differ in the store
 * and their number has changed.
 */
function matchEqual(
  { seen, wanted }: Revision,
  survivors: ReadonlySet<JsonNode | undefined>,
): Map<string, JsonNode> {
  const elements = [...seen.children.values()];
  // Beside an object that the caller has passed on, an equal one is new.
  const isCopied = !elements.some((node) => survivors.has(node));
  const candidates = Map.groupBy(
    elements.filter(({ kind }) => isCopied || kind === "scalar"),
    ({ text }) => text,
  );

  const places = new Map<string, JsonNode>();
  const originals = new Map(elements.flatMap((node) => (node.object ? [[node.object, node]] : [])));
  for (const [name, { object = {} }] of wanted.children) {
    const original = originals.get(object);
    if (original !== undefined) places.set(name, original);
    originals.delete(object);
  }
  for (const [text, group] of Map.groupBy(wanted.children, ([, node]) => node.text)) {
    const found = candidates.get(text) ?? [];
    const isUniform = found.slice(1).every(({ stored }) => stored?.source === found[0]?.stored?.source);
    const mayResize = isUniform && (found.length > group.length || found[0]?.kind === "scalar");
    if (found.length !== group.length && !mayResize) continue;
    for (const [at, [name]] of group.entries()) if (found[at] !== undefined) places.set(name, found[at]);
  }
  return places;
}
