/**
 * Keeps the parts of a JSON document that its reader could not see: digits beyond the precision of a number, and
 * fields that a parser has dropped.
 *
 * Such a part follows its owner: the key, the same JavaScript object, its only spread, or an equal copy. Any other
 * object is new, so it gets no dropped field, and an update that may lose one this way fails.
 */
import { secondReferences, soleOrigins, type OriginMap } from "./json-origins.ts";
import { isRounded, joinJson, walk, type JsonNode } from "./json-tree.ts";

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

/** A value before and after its change. */
export type Revision = Pick<Versions, "seen" | "wanted">;

function refuse(part: string): never {
  throw new Error(
    `the update may lose ${part}: keep, spread or change their object, and add new ones in another update`,
  );
}

function hasDropped({ dropped = [] }: JsonNode): boolean {
  return dropped === "unknown" || dropped.length > 0;
}

/** What a merge has made of the seen values. */
interface Outcome {
  readonly kept: Set<JsonNode | undefined>;
  readonly added: JsonNode[];
  /** The predecessors of the values that only their place identifies. */
  readonly predecessors: Map<JsonNode, JsonNode | undefined>;
  /** The changed objects, by the seen ones. */
  readonly revisions: Map<JsonNode, Revision>;
}

/** Returns the JSON of `wanted` with those parts. Throws if their owner is uncertain. `keeps` selects fields. */
export function keepUnseen(roots: Versions, keeps: (name: string, owner: Revision) => boolean): string {
  const byObject = Map.groupBy(walk(roots.seen), ({ object }) => object);
  const references = secondReferences(roots.seen, roots.wanted);
  const spreadFrom = soleOrigins(roots.origins);
  const sameObject = (node: JsonNode): JsonNode | undefined => {
    const found = node.object && byObject.get(node.object);
    return found?.length === 1 ? found[0] : spreadFrom.get(node);
  };
  const originOf = (node: JsonNode, place: JsonNode | undefined): JsonNode | undefined => {
    const origin = sameObject(node) ?? roots.successors.get(node);
    // A second reference neither copies dropped fields nor overwrites them.
    const isCopy =
      references.has(node) && [origin, place].some((one) => one !== undefined && hasDropped(one));
    return isCopy ? undefined : origin;
  };
  const survivors = new Set(walk(roots.wanted).map(sameObject));
  const outcome: Outcome = { kept: new Set(), added: [], predecessors: new Map(), revisions: new Map() };
  const { kept, added, predecessors, revisions } = outcome;

  /** Tests whether another copy, or the original in a new place, may have an equal claim to the parts of `place`. */
  const isContested = (wanted: JsonNode, place: JsonNode): boolean =>
    roots.untraced.has(place) || (hasDropped(place) && roots.origins.get(wanted)?.includes(place) === true);

  /** `place` is the seen value of the same name, or an equal element. `isOwned` says that its parent is certain. */
  const render = (wanted: JsonNode, place: JsonNode | undefined, isOwned: boolean): string => {
    const isRoot = wanted === roots.wanted;
    const own = originOf(wanted, place);
    if (own === undefined && place?.kind === wanted.kind && isContested(wanted, place)) {
      refuse("fields that the parser drops");
    }
    const seen =
      own ?? (place?.kind === wanted.kind && (isRoot || !survivors.has(place)) ? place : undefined);
    const isEqual = seen?.text === wanted.text;
    if (wanted.kind === "scalar") return renderScalar(wanted, isEqual ? seen.stored : undefined);

    const isCertain = own !== undefined || (isOwned && (isRoot || isEqual || wanted.kind === "list"));
    if (seen === undefined) added.push(wanted);
    else if (isCertain) kept.add(seen);
    if (own === undefined) predecessors.set(wanted, seen);
    if (seen?.kind === "object" && !isEqual) revisions.set(seen, { seen, wanted });
    return renderChildren(wanted, seen, isCertain);
  };

  const renderScalar = (wanted: JsonNode, stored: JsonNode | undefined): string => {
    if (stored?.text === wanted.source) return stored.source;
    added.push(wanted);
    return wanted.source;
  };

  const renderChildren = (wanted: JsonNode, seen: JsonNode | undefined, isCertain: boolean): string => {
    if (isCertain && seen?.stored !== undefined && isOpaque(seen) && seen.text === wanted.text) {
      for (const node of walk(seen)) kept.add(node);
      return seen.stored.source;
    }
    const dropped = seen !== undefined && hasDropped(seen) ? seen.dropped : undefined;
    if (dropped === "unknown") throw new Error("the parser drops fields of elements that it also converts");
    if (dropped !== undefined && !isCertain) refuse("fields that the parser drops");

    const places = seen?.kind === "list" ? matchEqual({ seen, wanted }, survivors) : seen?.children;
    const entries = new Map(
      dropped
        ?.filter(([name]) => seen !== undefined && keeps(name, { seen, wanted }))
        .map(([name, node]) => [name, node.source]),
    );
    for (const [name, child] of wanted.children) {
      entries.set(name, render(child, places?.get(name), isCertain));
    }
    return joinJson(wanted.kind, inStoredOrder(entries, seen?.stored));
  };

  if (spreadFrom.has(roots.wanted) && hasDropped(roots.seen)) refuse("fields that the parser drops");
  const json = render(roots.wanted, roots.seen, true);
  checkNothingLost(roots, outcome);
  return json;
}

/** Throws if a value that is gone may live on in another. */
function checkNothingLost(roots: Versions, { kept, added, predecessors, revisions }: Outcome): void {
  const before = walk(roots.seen);
  const hasNewObject = added.some(({ kind }) => kind === "object");
  const placed = [...predecessors].filter(([node, seen]) => seen?.kind === "object" && node !== roots.wanted);
  const changed = new Set(placed.flatMap(([{ text }, seen]) => (text === seen?.text ? [] : text)));
  const mayLiveOn = (node: JsonNode): boolean =>
    (hasDropped(node) && (hasNewObject || changed.has(node.text))) ||
    (roots.untraced.has(node) && (placed.length > 0 || mayBeInRoot(node, roots)));
  const hasMergedElement = ({ kind, children }: JsonNode): boolean => {
    const elements = kind === "list" ? [...children.values()] : [];
    const removed = elements.filter((node) => !kept.has(node) && hasDropped(node));
    return (
      removed.length > 0 &&
      isMerged(
        removed,
        elements.flatMap((node) => revisions.get(node) ?? []),
      )
    );
  };
  if (before.some((node) => (!kept.has(node) && mayLiveOn(node)) || hasMergedElement(node))) {
    refuse("fields that the parser drops");
  }

  const written = new Set(added.map(({ text }) => text));
  if (walk(roots.stored).some((node) => written.has(node.text) && isRounded(node))) {
    refuse("the digits of large numbers");
  }
}

/** Tests whether a changed element of a list has gained all the fields of a removed one, as by `Object.assign`. */
function isMerged(removed: readonly JsonNode[], revisions: readonly Revision[]): boolean {
  const fieldsOf = ({ children }: JsonNode): string[] =>
    Array.from(children, ([name, { text }]) => JSON.stringify([name, text]));
  const holders = new Map<string, Revision[]>();
  for (const revision of revisions) {
    for (const field of fieldsOf(revision.wanted))
      holders.getOrInsertComputed(field, () => []).push(revision);
  }

  const distinct = new Map(removed.map((node) => [node.text, node]));
  return distinct.values().some((node) => {
    const hasAll = ({ children }: JsonNode): boolean =>
      node.children.entries().every(([name, { text }]) => children.get(name)?.text === text);
    // The holders of its rarest field are enough.
    const [candidates = []] = fieldsOf(node)
      .map((field) => holders.get(field) ?? [])
      .toSorted((one, other) => one.length - other.length);
    return candidates.some(({ seen, wanted }) => hasAll(wanted) && !hasAll(seen));
  });
}

/** Tests whether `node` may have been spread into the document, which then has all its fields or has taken one. */
function mayBeInRoot({ children }: JsonNode, { seen, wanted }: Versions): boolean {
  const shared = [...children].filter(([name, { text }]) => wanted.children.get(name)?.text === text);
  return (
    (shared.length > 0 && shared.length === children.size) ||
    shared.some(([name, { text }]) => seen.children.get(name)?.text !== text)
  );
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
