/**
 * Links each value of a parser's result to the stored value that it was made from.
 *
 * A parser may sort, filter, add and convert the elements of a list. Positions therefore count only in a list from
 * which it has merely dropped fields or added defaults. Otherwise an element is linked if it is the same JavaScript
 * object, or if it agrees with exactly one stored element in every field that both have.
 */
import { countMissing, countReferences, mayHide } from "./json-conversions.ts";
import {
  countBy,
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
  const remaining = countReferences(storedRoot.object);

  /** `current` is the value in that place of the parser's argument, which the parser may have changed. */
  const link = (seen: JsonNode, place: JsonNode | undefined, current?: unknown): void => {
    const isSameType = place?.kind === seen.kind && !isCollection(seen.object);
    const stored = byObject.get(seen.object) ?? (isSameType ? place : undefined);
    if (stored !== undefined) seen.stored = stored;
    if (stored?.kind === "object") seen.dropped = droppedFrom(stored, seen);

    const isChangedList = stored?.kind === "list" && !isStripped(seen, stored);
    const places = isChangedList
      ? matchList(seen, stored, current)
      : (stored?.children ?? wrappedIn(seen, place));
    for (const [name, child] of seen.children) {
      const value = currentField(stored, name);
      // The parser may have renamed a list or an object in its argument.
      const renamed = remaining.get(value) === 1 ? byObject.get(value) : undefined;
      link(child, renamed ?? places?.get(name), value);
    }
  };

  const wrappedIn = (
    { kind, children }: JsonNode,
    place: JsonNode | undefined,
  ): Map<string, JsonNode> | undefined => {
    const only = kind === "list" && children.size === 1 ? children.get("0") : undefined;
    return only && place?.kind === "object" && isStripped(only, place) ? new Map([["0", place]]) : undefined;
  };

  const matchList = (seen: JsonNode, stored: JsonNode, current: unknown): Map<string, JsonNode> => {
    const passedOn = new Set(seen.children.values().map(({ object }) => byObject.get(object)));
    const before = elementsOf(stored, intern).filter(({ node }) => !passedOn.has(node));
    const after = elementsOf(seen, intern).filter(({ node }) => !byObject.has(node.object));
    const places = matchElements(before, after);

    const matched = passedOn.union(new Set(places.values()));
    const unmatched = after.filter(({ name }) => !places.has(name)).map(({ node }) => node);
    const left = before.map(({ node }) => node).filter((node) => !matched.has(node));
    if (unmatched.length > 0 && mayHide(left, unmatched, intern)) {
      for (const node of unmatched) if (node.kind !== "scalar") node.dropped = "unknown";
    }

    const list = (Array.isArray(current) ? current : stored.object) as unknown[];
    const prunedCount = Math.max(0, stored.children.size - (remaining.has(list) ? list.length : 0));
    if (countMissing(stored, matched) > unmatched.length + prunedCount) seen.dropped = "unknown";
    return places;
  };

  link(root, storedRoot);
}

/** Reads a field of an object in the parser's argument. */
function currentField(stored: JsonNode | undefined, name: string): object | undefined {
  const fields = stored?.kind === "object" ? stored.object : undefined;
  return Object.getOwnPropertyDescriptor(fields ?? {}, name)?.value as object | undefined;
}

/** The parser has deleted a field that its argument no longer has. */
function droppedFrom({ children, object = {} }: JsonNode, seen: JsonNode): [string, JsonNode][] {
  return [...children].filter(([name]) => !seen.children.has(name) && Object.hasOwn(object, name));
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
