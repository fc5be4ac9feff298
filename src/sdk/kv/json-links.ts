/**
 * Links each value of a parser's result to the stored value that it was made from.
 *
 * A parser may sort, filter, add and convert the elements of a list. Positions therefore count only in a list from
 * which it has merely dropped fields or added defaults. Otherwise an element is linked if it is the same JavaScript
 * object, or if it agrees with exactly one stored element in every field that both have.
 */
import { hidesByType, hidesElements, mayHide } from "./json-conversions.ts";
import {
  countBy,
  hasDropped,
  isCollection,
  longNumberOf,
  pathsOf,
  walk,
  type Intern,
  type JsonNode,
} from "./json-tree.ts";

/** A list's element, and its scalars by path, without those in nested lists. */
interface Element {
  readonly name: string;
  readonly node: JsonNode;
  readonly fields: ReadonlyMap<string, string>;
}

/** Sets `stored` and `dropped` throughout `root`, the parser's result. */
export function linkToStored(root: JsonNode, storedRoot: JsonNode, intern: Intern): void {
  const byObject = new Map(walk(storedRoot).map((node) => [node.object, node]));
  byObject.delete(undefined);

  const isStripped = newStripTest();
  // The parser has deleted the parts that its argument no longer has.
  const remaining = countReferences(storedRoot.object);
  const isIntact = ({ object, children }: JsonNode): boolean =>
    children.size > 0 && remaining.has(object) && (!Array.isArray(object) || object.length === children.size);

  const link = (seen: JsonNode, place: JsonNode | undefined): void => {
    const isSameType = place?.kind === seen.kind && !isCollection(seen.object);
    const stored = byObject.get(seen.object) ?? (isSameType ? place : undefined);
    if (stored !== undefined) seen.stored = stored;
    else if (place !== undefined && isIntact(place)) linkConverted(seen, place);

    if (stored?.kind === "object") {
      seen.dropped = [...stored.children].filter(
        ([name]) => !seen.children.has(name) && Object.hasOwn(stored.object ?? {}, name),
      );
    }

    const isChangedList = stored?.kind === "list" && !isStripped(seen, stored);
    const places = isChangedList ? matchList(seen, stored) : stored?.children;
    for (const [name, child] of seen.children) link(child, movedTo(stored, name) ?? places?.get(name));
  };

  const linkConverted = (seen: JsonNode, stored: JsonNode): void => {
    if (hidesByType(seen, stored, intern)) seen.dropped = "unknown";
    if (hasDropped(seen) || isCollection(seen.object)) seen.stored = stored;
  };

  /** Returns the stored list or object that the parser's argument now has under `name`, and nowhere else. */
  const movedTo = (parent: JsonNode | undefined, name: string): JsonNode | undefined => {
    if (parent?.kind !== "object") return undefined;
    const object = Object.getOwnPropertyDescriptor(parent.object ?? {}, name)?.value as object | undefined;
    return remaining.get(object) === 1 ? byObject.get(object) : undefined;
  };

  const matchList = (seen: JsonNode, stored: JsonNode): Map<string, JsonNode> => {
    const passedOn = new Set(seen.children.values().map(({ object }) => byObject.get(object)));
    const before = elementsOf(stored, intern).filter(({ node }) => !passedOn.has(node));
    const after = elementsOf(seen, intern).filter(({ node }) => !byObject.has(node.object));
    const places = matchElements(before, after);

    const matched = new Set(places.values());
    const unmatched = after.filter(({ name }) => !places.has(name)).map(({ node }) => node);
    const left = before.map(({ node }) => node).filter((node) => !matched.has(node));
    if (unmatched.length > 0 && mayHide(left, unmatched, intern)) {
      for (const node of unmatched) if (node.kind !== "scalar") node.dropped = "unknown";
    }
    if (isIntact(stored) && hidesElements(stored, { left, unmatched })) seen.dropped = "unknown";
    return places;
  };

  link(root, storedRoot);
}

/** Counts the references to each list and object in `root`. */
function countReferences(root: object | undefined): Map<object | undefined, number> {
  const counts = new Map([[root, 1]]);
  for (const object of counts.keys()) {
    for (const value of Object.values(object ?? {}) as unknown[]) {
      if (typeof value === "object" && value !== null) counts.set(value, (counts.get(value) ?? 0) + 1);
    }
  }
  return counts;
}

/** Returns a test of whether `seen` is `stored` without some fields and with some defaults, at any depth. */
function newStripTest(): (seen: JsonNode, stored: JsonNode | undefined) => boolean {
  const verdicts = new Map<JsonNode, { readonly stored: JsonNode; readonly isStripped: boolean }>();
  const defaults = new Map<string, string>();

  /** A default has one value. An added field with several may be a renamed one, by which the parser has sorted. */
  const isDefault = (name: string, { text }: JsonNode): boolean => {
    if (!defaults.has(name)) defaults.set(name, text);
    return defaults.get(name) === text;
  };

  const isStripped = (seen: JsonNode, stored: JsonNode | undefined): boolean => {
    if (seen.kind !== stored?.kind) return false;
    if (seen.kind === "scalar" || seen.text === stored.text) return seen.text === stored.text;
    const known = verdicts.get(seen);
    if (known?.stored === stored) return known.isStripped;

    const children = [...seen.children];
    const isAligned =
      seen.kind === "list"
        ? children.length === stored.children.size
        : children.length === 0 || children.some(([name]) => stored.children.has(name));
    const verdict =
      isAligned &&
      children.every(([name, one]) =>
        stored.children.has(name) ? isStripped(one, stored.children.get(name)) : isDefault(name, one),
      );
    verdicts.set(seen, { stored, isStripped: verdict });
    return verdict;
  };
  return isStripped;
}

function elementsOf(list: JsonNode, intern: Intern): Element[] {
  return Array.from(list.children, ([name, node]) => {
    const paths = pathsOf(node, intern, { entersLists: false });
    const scalars = paths.filter(([, { kind }]) => kind === "scalar");
    return { name, node, fields: new Map(scalars.map(([path, { text }]) => [path, text])) };
  });
}

/** Returns the stored element of each seen one that is certain, by the seen one's name. */
function matchElements(before: readonly Element[], after: readonly Element[]): Map<string, JsonNode> {
  const counts = countBy([...before, ...after].flatMap(({ fields }) => [...fields.keys()]));
  const keyOf = ({ node, fields }: Element): string => {
    const common = [...fields].filter(([path]) => counts.get(path) === before.length + after.length);
    // The parser may convert a long number to a string, or the reverse.
    if (node.kind === "scalar") return String(longNumberOf(node) ?? node.text);
    return `${node.kind} ${common.map(String).toSorted().join()}`;
  };

  const candidates = Map.groupBy(before, keyOf);
  const places = new Map<string, JsonNode>();
  for (const [key, group] of Map.groupBy(after, keyOf)) {
    const found = candidates.get(key) ?? [];
    // The order among elements that look the same, or that are stored the same, makes no difference.
    const isCertain =
      (found.length === group.length && isUniform(group, "text")) ||
      (found.length >= group.length && isUniform(found, "source"));
    if (!isCertain || !group.every((one, at) => agrees(one, found[at]))) continue;
    for (const [at, { name }] of group.entries()) {
      if (found[at] !== undefined) places.set(name, found[at].node);
    }
  }
  return places;
}

function isUniform([first, ...rest]: readonly Element[], form: "text" | "source"): boolean {
  return rest.every(({ node }) => node[form] === first?.node[form]);
}

/** Tests whether the fields that both elements have are equal. Unless the seen one has none, they must share one. */
function agrees({ node, fields }: Element, stored: Element | undefined): boolean {
  if (node.kind === "scalar") return true;
  const shared = [...fields].filter(([path]) => stored?.fields.has(path));
  return (
    (shared.length > 0 || fields.size === 0) &&
    shared.every(([path, text]) => stored?.fields.get(path) === text)
  );
}
