/** Keeps a dropped field from undoing a change, as it would if the parser reads it under another name. */
import { toTree, walk, type Intern, type JsonNode, type Revision } from "./json-tree.ts";
import { keepUnseen, type Versions } from "./json-update.ts";

/** Each name costs a run of the parser. */
const probedNamesMax = 32;

/** One place in the caller's result, with and without the dropped fields, and as the parser reads each. */
interface Readings {
  readonly wanted: JsonNode | undefined;
  readonly merged: JsonNode | undefined;
  readonly expected: JsonNode | undefined;
  readonly actual: JsonNode | undefined;
}

/** The names that are read differently, by the nearest wanted object with dropped fields, if there is one. */
type Misread = ReadonlyMap<JsonNode | undefined, readonly string[]>;

/** Returns the wanted JSON with the unseen parts, except for a field that would undo the change of its object. */
export function mergeFaithfully(
  versions: Versions,
  reread: (json: string) => string,
  intern: Intern,
): string {
  const { wanted } = versions;
  const whole = keepUnseen(versions, () => true);
  const names = droppedNames(versions.seen);
  if (whole === wanted.source || names.size === 0) return whole;

  const expected = toTree(undefined, reread(wanted.source), intern);
  const misreadIn = (json: string): Misread => {
    const [merged, actual] = [json, reread(json)].map((one) => toTree(undefined, one, intern));
    return findMisread({ wanted, merged, expected, actual });
  };
  if (misreadIn(whole).size === 0) return whole;

  if (names.size <= probedNamesMax) {
    const probe = (name: string): Misread => misreadIn(keepUnseen(versions, (one) => one === name));
    const probes = new Map(names.values().map((name) => [name, probe(name)]));
    const json = keepUnseen(
      versions,
      (name, owner) => !changesAny(owner, probes.get(name)?.get(owner.wanted)),
    );
    if (misreadIn(json).size === 0) return json;
  }
  throw new Error("the parser would read the update differently beside the fields that it drops");
}

function changesAny({ seen, wanted }: Revision, names: readonly string[] = []): boolean {
  return names.some((name) => seen.children.get(name)?.text !== wanted.children.get(name)?.text);
}

function findMisread(root: Readings): Misread {
  const found = new Map<JsonNode | undefined, string[]>();

  /** Returns true for a difference that no object at or below this place accounts for. */
  const search = (place: Readings): boolean => {
    const { wanted, merged, expected, actual } = place;
    if (actual?.text === expected?.text) return false;
    if (actual?.kind !== expected?.kind || actual?.kind === "scalar") return true;
    // The parser may derive a value from a dropped field, such as `hasPassword`.
    if (actual?.text === wanted?.text) return false;

    // A dropped field may show under its own name, as when its object has moved to a looser part of a schema.
    const kept = namesOf(merged).difference(namesOf(wanted));
    const names = namesOf(actual).union(namesOf(expected)).difference(kept);
    const misread = [...names].filter((name) => search(childOf(place, name)));
    if (misread.length > 0 && kept.size > 0) found.set(wanted, misread);
    return misread.length > 0 && kept.size === 0;
  };

  if (search(root)) found.set(undefined, []);
  return found;
}

function namesOf(node: JsonNode | undefined): Set<string> {
  return new Set(node?.children.keys());
}

function childOf({ wanted, merged, expected, actual }: Readings, name: string): Readings {
  return {
    wanted: wanted?.children.get(name),
    merged: merged?.children.get(name),
    expected: expected?.children.get(name),
    actual: actual?.children.get(name),
  };
}

function droppedNames(seen: JsonNode): Set<string> {
  const fields = walk(seen).flatMap(({ dropped = [] }) => (dropped === "unknown" ? [] : dropped));
  return new Set(fields.map(([name]) => name));
}
