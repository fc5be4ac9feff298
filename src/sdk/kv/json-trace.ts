/**
 * Checks that the origins from a run with marks also hold for the run without them.
 *
 * A mark can change which element a deep comparison selects. So both runs must give the same JSON and pass on the same
 * objects, and the fields that a spread keeps must identify its element.
 */
import type { OriginMap } from "./json-origins.ts";
import { countBy, pathsOf, walk, type Intern, type JsonNode } from "./json-tree.ts";

/** The trees of both runs have the same shape, and each has the objects of its own run. */
interface Run {
  readonly seen: JsonNode;
  readonly wanted: JsonNode;
}

interface Trace {
  readonly marked: Run;
  readonly unmarked: Run;
  /** The result of the run with marks, with its own values. */
  readonly markedResult: JsonNode;
  readonly owners: ReadonlySet<JsonNode>;
  readonly origins: OriginMap;
  readonly successors: ReadonlyMap<JsonNode, JsonNode>;
  readonly intern: Intern;
}

export function checkTrace(trace: Trace): void {
  const advice = "change objects in place, without a spread";
  if (!hasSameValues(trace) || !passesOnSameObjects(trace)) {
    throw new Error(`two runs of the change gave different results: ${advice}`);
  }
  if (hasAmbiguousSpread(trace)) {
    throw new Error(`no unchanged field identifies a spread element of a list: ${advice}`);
  }
}

/** Allows strings and numbers to differ if the change or the parser has made them, such as the time. */
function hasSameValues({ marked, unmarked, markedResult }: Trace): boolean {
  const textsOf = ({ seen }: Run): Set<string> => new Set(walk(seen).map(({ text }) => text));
  const known = textsOf(marked)
    .intersection(textsOf(unmarked))
    .union(new Set(["true", "false", "null"]));
  const agree = (one: JsonNode | undefined, other: JsonNode): boolean => {
    if (one?.kind !== other.kind || one.children.size !== other.children.size) return false;
    if (one.text === other.text) return true;
    if (other.kind === "scalar") return !known.has(other.text);
    // A name that the first result lacks is new too, such as a random ID.
    const renamed = one.children.entries().filter(([name]) => !other.children.has(name));
    return other.children
      .entries()
      .every(([name, child]) => agree(one.children.get(name) ?? renamed.next().value?.[1], child));
  };
  return agree(marked.wanted, markedResult);
}

/** Skips the values under names that only one run has, such as a random ID. */
function passesOnSameObjects({ marked, unmarked, owners }: Trace): boolean {
  const ownerPlaces = walk(marked.seen).flatMap((node, at) => (owners.has(node) ? at : []));
  const sourcesOf = ({ seen, wanted }: Run): (number | undefined)[] => {
    const before = walk(seen);
    const places = new Map(ownerPlaces.map((at) => [before[at]?.object, at]));
    return walk(wanted).map(({ object }) => object && places.get(object));
  };

  const [one, other] = [sourcesOf(marked), sourcesOf(unmarked)];
  return walk(marked.wanted).every(({ object }, at) => object === undefined || one[at] === other[at]);
}

/** An element that the change has spread, copied or removed. */
interface Replaced {
  readonly node: JsonNode;
  readonly fields: Fields;
  /** The paths of `fields` that its spread changes. Absent if it has no known spread. */
  readonly changed: ReadonlySet<string> | undefined;
}

/** Values by path. A nested list counts as one value. */
type Fields = ReadonlyMap<string, string>;

/** Tests whether a spread could as well be that of another replaced element of its list, and one is an owner. */
function hasAmbiguousSpread({ marked, owners, origins, successors, intern }: Trace): boolean {
  const results = walk(marked.wanted);
  const passedOn = new Set(results.map(({ object }) => object));
  const resultTexts = new Set(results.map(({ text }) => text));
  const spreads = new Map([
    ...origins.entries().flatMap(([copy, sources]) => sources.map((source) => [source, copy] as const)),
    ...successors.entries().map(([copy, source]) => [source, copy] as const),
  ]);

  const fieldsOf = (node: JsonNode): Fields => {
    const leaves = pathsOf(node, intern, { entersLists: false }).filter(([, one]) => one.kind !== "object");
    return new Map(leaves.map(([path, { text }]) => [path, text]));
  };
  const toReplaced = (node: JsonNode): Replaced => {
    const [fields, spread] = [fieldsOf(node), spreads.get(node)];
    const after = spread && fieldsOf(spread);
    const changed = after && new Set(fields.keys().filter((path) => after.get(path) !== fields.get(path)));
    return { node, fields, changed };
  };

  return walk(marked.seen).some(({ kind, children }) => {
    if (kind !== "list") return false;
    const replaced = children.values().filter((one) => one.kind === "object" && !passedOn.has(one.object));
    const uncertain = withoutIdentified(replaced.map(toReplaced).toArray(), resultTexts);
    return groupByKeptFields(uncertain).some(
      (group) =>
        group.length > 1 &&
        group.some(({ node }) => owners.has(node)) &&
        group.some(({ changed }) => changed !== undefined),
    );
  });
}

/** Leaves out the elements that keep all their fields or one of them, if no other element has the same. */
function withoutIdentified(elements: readonly Replaced[], resultTexts: ReadonlySet<string>): Replaced[] {
  const textCounts = countBy(elements.map(({ node }) => node.text));
  const fieldCounts = countBy(elements.flatMap(({ fields }) => Array.from(fields, String)));

  const isUnchanged = ({ node: { text }, changed }: Replaced): boolean =>
    textCounts.get(text) === 1 && (changed === undefined ? resultTexts.has(text) : changed.size === 0);
  const keepsId = ({ fields, changed }: Replaced): boolean =>
    changed !== undefined &&
    fields.entries().some((field) => !changed.has(field[0]) && fieldCounts.get(String(field)) === 1);
  return elements.filter((one) => !isUnchanged(one) && !keepsId(one));
}

/** Groups elements by the fields that none of them changes, which may identify them together. */
function groupByKeptFields(elements: readonly Replaced[]): Replaced[][] {
  const changedPaths = new Set(elements.flatMap(({ changed = [] }) => [...changed]));
  const keyOf = ({ fields }: Replaced): string =>
    [...fields]
      .filter(([path]) => !changedPaths.has(path))
      .map(String)
      .toSorted()
      .join();
  return [...Map.groupBy(elements, keyOf).values()];
}
