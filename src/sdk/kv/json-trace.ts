/**
 * Checks that the origins from a run with marks also hold for the run without them.
 *
 * A mark can change which element a deep comparison selects. So both runs must give the same JSON and pass on the same
 * objects, and the fields that a spread keeps must identify its element.
 */
import { walk, type JsonNode } from "./json-tree.ts";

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
  /** The seen objects that each object of the marked result is, or was spread from. */
  readonly origins: ReadonlyMap<JsonNode, readonly JsonNode[]>;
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

/** Allows strings and numbers to differ if they are new, such as the time. */
function hasSameValues({ marked, markedResult }: Trace): boolean {
  const known = new Set(walk(marked.seen).map(({ text }) => text)).union(new Set(["true", "false", "null"]));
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

function passesOnSameObjects({ marked, unmarked, owners }: Trace): boolean {
  const ownerPlaces = walk(marked.seen).flatMap((node, at) => (owners.has(node) ? at : []));
  const [one, other] = [marked, unmarked].map(({ seen, wanted }) => {
    const before = walk(seen);
    const places = new Map(ownerPlaces.map((at) => [before[at]?.object, at]));
    return walk(wanted)
      .map(({ object }) => object && places.get(object))
      .join();
  });
  return one === other;
}

/** Tests whether a spread could as well be that of another changed or removed element of its list. */
function hasAmbiguousSpread({ marked, owners, origins }: Trace): boolean {
  const passedOn = new Set(walk(marked.wanted).map(({ object }) => object));
  const spreads = new Map(
    origins.entries().flatMap(([copy, sources]) => sources.map((source) => [source, copy] as const)),
  );

  return walk(marked.seen).some(({ kind, children }) => {
    if (kind !== "list") return false;
    const replaced = [...children.values()].filter(
      (one) => one.kind === "object" && !passedOn.has(one.object),
    );
    const changed = new Set(replaced.flatMap((one) => changedNames(one, spreads.get(one) ?? one)));
    return Map.groupBy(replaced, (one) => joinFieldsExcept(one, changed))
      .values()
      .some(
        (group) =>
          group.length > 1 && group.some((one) => spreads.has(one)) && group.some((one) => owners.has(one)),
      );
  });
}

function changedNames(before: JsonNode, after: JsonNode): string[] {
  return [...before.children].flatMap(([name, { text }]) =>
    after.children.get(name)?.text === text ? [] : name,
  );
}

function joinFieldsExcept({ children }: JsonNode, names: ReadonlySet<string>): string {
  const fields = [...children].filter(([name]) => !names.has(name));
  return fields
    .map(([name, { text }]) => JSON.stringify(name) + text)
    .toSorted()
    .join();
}
