/**
 * Checks that the origins from a run with marks also hold for the run without them.
 *
 * A mark can change which element a deep comparison selects. So both runs must give the same JSON and pass on the same
 * objects.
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
  /** The result of an earlier run without marks. */
  readonly firstResult: JsonNode;
}

export function checkTrace(trace: Trace): void {
  if (!hasSameValues(trace) || !passesOnSameObjects(trace)) {
    throw new Error(
      "two runs of the change gave different results: change objects in place, without a spread",
    );
  }
}

/** Allows strings and numbers to differ if each run makes its own, such as the time. */
function hasSameValues({ marked, unmarked, markedResult, firstResult }: Trace): boolean {
  const textsOf = (root: JsonNode): Set<string> => new Set(walk(root).map(({ text }) => text));
  const known = textsOf(marked.seen)
    .intersection(textsOf(unmarked.seen))
    .union(textsOf(firstResult).intersection(textsOf(marked.wanted)))
    .union(new Set(["true", "false", "null"]));
  const agree = (one: JsonNode | undefined, other: JsonNode): boolean => {
    if (one?.kind !== other.kind || one.children.size !== other.children.size) return false;
    if (one.text === other.text) return true;
    if (other.kind === "scalar") return !known.has(other.text);
    // A name that only one result has is new too, such as a random ID.
    const renamed = one.children.entries().filter(([name]) => !other.children.has(name));
    return other.children
      .entries()
      .every(([name, child]) => agree(one.children.get(name) ?? renamed.next().value?.[1], child));
  };
  return agree(marked.wanted, markedResult);
}

/** Skips the values under names that only one run has, such as a random ID. */
function passesOnSameObjects({ marked, unmarked }: Trace): boolean {
  const sourcesOf = ({ seen, wanted }: Run): (number | undefined)[] => {
    const places = new Map(walk(seen).map(({ object }, at) => [object, at]));
    return walk(wanted).map(({ object }) => object && places.get(object));
  };

  const [one, other] = [sourcesOf(marked), sourcesOf(unmarked)];
  return walk(marked.wanted).every(({ object }, at) => object === undefined || one[at] === other[at]);
}
