/**
 * Keeps the parts of a JSON document that its reader could not see: digits beyond the precision of a number, and
 * fields that a parser has dropped.
 *
 * Such a part follows its owner: the key, the same JavaScript object, its only spread, or an equal copy. Any other
 * object is new, so it gets no dropped field, and an update that may lose one this way fails.
 */
import { mayLoseDigits, mayLoseFields, type Outcome } from "./json-losses.ts";
import { secondReferences, soleOrigins, type OriginMap } from "./json-origins.ts";
import {
  hasDropped,
  isConvertedNumber,
  isRounded,
  joinJson,
  walk,
  type JsonNode,
  type Revision,
} from "./json-tree.ts";

export interface Versions {
  readonly stored: JsonNode;
  /** The parser's result, linked to `stored`. */
  readonly seen: JsonNode;
  /** The caller's result. */
  readonly wanted: JsonNode;
  readonly origins: OriginMap;
  /** Maps the only spread of an owner's neighbor to that neighbor. */
  readonly successors: ReadonlyMap<JsonNode, JsonNode>;
  /** The seen objects whose spreads `origins` omits. */
  readonly untraced: ReadonlySet<JsonNode>;
}

export interface Merge extends Outcome {
  readonly json: string;
}

function refuse(): never {
  throw new Error(
    "the update may lose fields that the parser drops: change their object in place, and add new ones in another update",
  );
}

/** Adds those parts to `wanted`. Throws if their owner is uncertain. */
export function keepUnseen(roots: Versions): Merge {
  const { originOf, survivors, isRootSpread } = identify(roots);
  const outcome: Outcome = { kept: new Set(), added: [], predecessors: new Map(), results: new Map() };
  const { kept, added, predecessors, results } = outcome;

  /** Tests whether another copy, or the original in a new place, may have an equal claim to the parts of `place`. */
  const isContested = (wanted: JsonNode, place: JsonNode): boolean =>
    roots.untraced.has(place) || (hasDropped(place) && roots.origins.get(wanted)?.includes(place) === true);

  /** `place` is the seen value of the same name, or an equal element. `isOwned` says that its parent is certain. */
  const render = (wanted: JsonNode, place: JsonNode | undefined, isOwned: boolean): string => {
    const isRoot = wanted === roots.wanted;
    const own = originOf(wanted, place);
    if (own === undefined && place?.kind === wanted.kind && isContested(wanted, place)) {
      refuse();
    }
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
    if (dropped === "unknown") {
      throw new Error(
        "the parser drops fields or digits of elements that it also converts: leave them unconverted",
      );
    }
    if (dropped !== undefined && !isCertain) refuse();

    if (seen !== undefined) results.set(seen, wanted);
    const places = seen?.kind === "list" ? matchEqual({ seen, wanted }, survivors) : seen?.children;
    const entries = new Map(dropped?.map(([name, node]) => [name, node.source]));
    for (const [name, child] of wanted.children) {
      entries.set(name, render(child, places?.get(name), isCertain));
    }
    return joinJson(wanted.kind, inStoredOrder(entries, seen?.stored));
  };

  if (isRootSpread && hasDropped(roots.seen)) refuse();
  const json = render(roots.wanted, roots.seen, true);
  if (mayLoseFields(roots, roots.untraced, outcome)) refuse();
  if (mayLoseDigits(roots.stored, roots.seen, outcome)) {
    throw new Error(
      "the update may lose the digits of large numbers: change their object in place, or write them with JSON.rawJSON",
    );
  }
  return { ...outcome, json };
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
  const spreadFrom = soleOrigins(origins);
  const sameObject = (node: JsonNode): JsonNode | undefined => {
    const found = node.object && byObject.get(node.object);
    return found?.length === 1 ? found[0] : spreadFrom.get(node);
  };

  const originOf: Identities["originOf"] = (node, place) => {
    const origin = sameObject(node) ?? successors.get(node);
    // A second reference neither copies dropped fields nor overwrites them.
    const isCopy = references.has(node) && [origin, place].some((one) => one && walk(one).some(hasDropped));
    return isCopy ? undefined : origin;
  };
  return { originOf, survivors: new Set(walk(wanted).map(sameObject)), isRootSpread: spreadFrom.has(wanted) };
}

function inStoredOrder(
  entries: ReadonlyMap<string, string>,
  stored: JsonNode | undefined,
): [string, string][] {
  const names = new Set([...(stored?.children.keys() ?? []), ...entries.keys()]);
  return [...names].filter((name) => entries.has(name)).map((name) => [name, entries.get(name) ?? ""]);
}

/** Reports whether a list has all stored elements, but cannot tell which is which. */
function isOpaque({ children, stored }: JsonNode): boolean {
  return (
    children.size === stored?.children.size &&
    [...children.values()].some(({ dropped }) => dropped === "unknown")
  );
}

/** Matches equal elements in their order, unless they differ in the store and their number has changed. */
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
  for (const [text, group] of Map.groupBy(wanted.children, ([, node]) => node.text)) {
    const found = candidates.get(text) ?? [];
    const isUniform = found.slice(1).every(({ stored }) => stored?.source === found[0]?.stored?.source);
    const mayResize = isUniform && (found.length > group.length || found[0]?.kind === "scalar");
    if (found.length !== group.length && !mayResize) continue;
    for (const [at, [name]] of group.entries()) if (found[at] !== undefined) places.set(name, found[at]);
  }
  return places;
}
