/** Finds the stored parts that a parser hides when it filters, converts or restructures a value. */
import {
  countBy,
  isCollection,
  isRounded,
  longNumberOf,
  pathsOf,
  walk,
  type Intern,
  type JsonNode,
} from "./json-tree.ts";

/**
 * Tests whether the parser shows one field of a stored object in a new structure, and drops another.
 * An object that it converts to a scalar is replaced, like any converted value.
 */
export function dropsWhileRestructuring(seen: JsonNode, stored: JsonNode): boolean {
  const links = new Map(walk(seen).map((node) => [node.stored, node]));
  links.delete(undefined);
  const roots = unlinkedIn(stored, links);
  if (roots.length === 0) return false;

  const shown = fieldsIn(countReferences(seen.object), links.values());
  const made = walk(seen).filter((node) => node.stored === undefined && node.children.size > 0);
  const shownWhole = new Set(made.map(({ text }) => text));
  const remaining = countReferences(stored.object);
  const copied = fieldsIn(remaining, walk(stored));

  return roots.some((root) => {
    const parts = [{ name: "", node: root, parent: root }];
    let [showsOne, dropsOne] = [false, false];
    for (const { name, node, parent } of parts) {
      if (links.has(node) || shownWhole.has(node.text) || shown.fields.has(fieldKey(name, node.text))) {
        showsOne = true;
      } else if (node.kind !== "scalar") {
        for (const [key, child] of node.children) {
          parts.push({ name: node.kind === "list" ? name : key, node: child, parent: node });
        }
      } else if (
        !isEmpty(node) &&
        !shown.words.has(name) &&
        !shown.words.has(String(JSON.parse(node.text)))
      ) {
        // The parser has deleted the fields that its argument no longer has.
        dropsOne ||= remaining.has(parent.object) || copied.words.has(name);
      }
    }
    return showsOne && dropsOne;
  });
}

/** Returns the outermost stored lists and objects without a seen value, except for dropped fields and elements. */
function unlinkedIn(root: JsonNode, links: ReadonlyMap<JsonNode | undefined, JsonNode>): JsonNode[] {
  const [nodes, found]: [JsonNode[], JsonNode[]] = [[root], []];
  for (const node of nodes) {
    const seen = links.get(node);
    if (seen === undefined) {
      if (node.kind !== "scalar") found.push(node);
      continue;
    }
    const dropped = new Set(typeof seen.dropped === "object" ? seen.dropped.map(([, one]) => one) : []);
    for (const child of node.children.values()) {
      if (links.has(child) || (node.kind === "object" && !dropped.has(child))) nodes.push(child);
    }
  }
  return found;
}

interface Fields {
  /** The scalar fields, each with its name. */
  readonly fields: ReadonlySet<string>;
  /** The names and the strings, since a parser may rename a field or make a name of its value. */
  readonly words: ReadonlySet<string>;
}

/** Returns the fields of the objects that belong to no `known` node. */
function fieldsIn(objects: ReadonlyMap<object | undefined, number>, known: Iterable<JsonNode>): Fields {
  const skipped = new Set(Array.from(known, ({ object }) => object));
  const [fields, words] = [new Set<string>(), new Set<string>()];
  for (const object of objects.keys().filter((one) => !skipped.has(one) && !Array.isArray(one))) {
    for (const [name, value] of object instanceof Map ? object : Object.entries(object ?? {})) {
      if (typeof name !== "object") words.add(String(name));
      if (typeof value === "string") words.add(value);
      if (["string", "number", "boolean"].includes(typeof value)) {
        fields.add(fieldKey(name, JSON.stringify(value)));
      }
    }
  }
  return { fields, words };
}

const fieldKey = (name: unknown, text: string): string =>
  typeof name === "string" ? JSON.stringify([name, text]) : "";
const isEmpty = ({ text }: JsonNode): boolean => text === "null" || text === '""';

function partsOf(object: object | undefined): unknown[] {
  return isCollection(object) ? [...object.keys(), ...object.values()] : Object.values(object ?? {});
}

/** Counts the references to each list and object in `root`. */
export function countReferences(root: object | undefined): Map<object | undefined, number> {
  const counts = new Map([[root, 1]]);
  for (const object of counts.keys()) {
    for (const value of partsOf(object)) {
      if (typeof value === "object" && value !== null) counts.set(value, (counts.get(value) ?? 0) + 1);
    }
  }
  return counts;
}

/** Counts the elements of a list that are not `matched`, except for duplicates, `null` and `""`. */
export function countMissing(list: JsonNode, matched: ReadonlySet<JsonNode | undefined>): number {
  const keyOf = ({ kind, source, text }: JsonNode): string => (kind === "scalar" ? source : text);
  const { found = [], missing = [] } = Object.groupBy(list.children.values(), (node) =>
    matched.has(node) || isEmpty(node) ? "found" : "missing",
  );
  return new Set(missing.map(keyOf)).difference(new Set(found.map(keyOf))).size;
}

/** Tests whether stored elements may have a part that the seen ones do not show. */
export function mayHide(stored: readonly JsonNode[], seen: readonly JsonNode[], intern: Intern): boolean {
  const [before = [], after = []] = [stored, seen].map((nodes) =>
    nodes.flatMap((node) => pathsOf(node, intern, { entersLists: true })),
  );
  const shown = countBy(after.map(([path]) => path));
  const shownTexts = new Set(after.map(([, { text }]) => text));
  const isConverted = (node: JsonNode): boolean => {
    const number = longNumberOf(node);
    return number !== undefined && !node.source.includes(String(number)) && shownTexts.has(String(number));
  };
  // A filtered list has fewer of each path.
  const leastCount = (count: number): number => (stored.length > seen.length ? 1 : count);
  return (
    before.some(([, node]) => isRounded(node) || isConverted(node)) ||
    countBy(before.map(([path]) => path))
      .entries()
      .some(([path, count]) => (shown.get(path) ?? 0) < leastCount(count))
  );
}
