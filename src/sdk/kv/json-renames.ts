/** Keeps a dropped field from altering how an update is read, as it would if the parser renames it. */
import { pathsOf, toTree, walk, type Intern, type JsonNode, type Revision } from "./json-tree.ts";
import { keepUnseen, type Versions } from "./json-update.ts";

/** Each name costs two runs of the parser. */
const probedNamesMax = 32;

interface Reader {
  /** Returns the JSON of the parser's result. */
  readonly reread: (json: string) => string;
  readonly intern: Intern;
}

/** One place in the caller's result, with and without the dropped fields, and as the parser reads each. */
interface Readings {
  readonly wanted: JsonNode | undefined;
  readonly merged: JsonNode | undefined;
  readonly expected: JsonNode | undefined;
  readonly actual: JsonNode | undefined;
}

/** A value that is read differently. `path` leads to it from the nearest object with dropped fields. */
interface Difference extends Readings {
  readonly path: readonly string[];
}

/** Groups differences by that wanted object, or by `undefined` if there is none. */
type Differences = ReadonlyMap<JsonNode | undefined, readonly Difference[]>;

/**
 * Returns the wanted JSON with the unseen parts. An object loses a field that would undo its change, reappear in the
 * parser's result, or be applied a second time. Throws if the result is still read differently.
 */
export function mergeFaithfully(versions: Versions, reader: Reader): string {
  const { seen, wanted } = versions;
  const whole = merge(versions, () => true);
  const names = droppedNames(seen);
  if (whole.json === wanted.source || names.size === 0) return whole.json;

  const compare = newComparison(versions, reader);
  if (compare(whole).size === 0) return whole.json;

  if (names.size <= probedNamesMax) {
    const unchanged = { ...versions, wanted: seen, origins: new Map(), successors: new Map() };
    const [probes, unchangedProbes] = [probe(versions, names, reader), probe(unchanged, names, reader)];
    const partial = merge(versions, (name, owner) => {
      const differences = probes.get(name)?.get(owner.wanted) ?? [];
      // The caller's result lacks the field, so it must not reappear.
      if (differences.some(({ path }) => path[0] === name)) return false;
      if (differences.length === 0 || mayHoldMore(owner.seen, name)) return true;
      const isAppliedTwice = unchangedProbes.get(name)?.has(owner.seen) === true;
      return !differences.some((one) => isAppliedTwice || undoesChange(one, owner.seen));
    });
    if (compare(partial).size === 0) return partial.json;
  }
  throw new Error("the parser would read the update differently beside the fields that it drops");
}

/** Tests whether a dropped field is a list or an object that its owner does not show whole under another name. */
function mayHoldMore({ stored, children }: JsonNode, name: string): boolean {
  const field = stored?.children.get(name);
  return field?.kind !== "scalar" && !children.values().some(({ text }) => text === field?.text);
}

/** Tests whether a dropped field of `owner` overrides a value that the caller has changed. */
function undoesChange({ path, wanted, expected }: Difference, owner: JsonNode): boolean {
  // The parser adds this value in any case, so leaving it out deletes nothing.
  if (wanted === undefined && expected !== undefined) return false;
  const seen = path.reduce<JsonNode | undefined>((node, step) => node?.children.get(step), owner);
  return seen?.text !== wanted?.text;
}

interface Merge {
  readonly json: string;
  /** The objects with dropped fields. */
  readonly owners: ReadonlySet<Revision>;
}

function merge(versions: Versions, keeps: (name: string, owner: Revision) => boolean): Merge {
  const owners = new Set<Revision>();
  const json = keepUnseen(versions, (name, owner) => {
    owners.add(owner);
    return keeps(name, owner);
  });
  return { json, owners };
}

/** Returns the differences that each name causes alone. */
function probe(versions: Versions, names: ReadonlySet<string>, reader: Reader): Map<string, Differences> {
  const compare = newComparison(versions, reader);
  return new Map(names.values().map((name) => [name, compare(merge(versions, (one) => one === name))]));
}

/** Returns a function that finds what the parser reads differently in a merge than in the wanted value alone. */
function newComparison(
  { seen, wanted }: Revision,
  { reread, intern }: Reader,
): (merge: Merge) => Differences {
  const expectedJson = reread(wanted.source);
  return ({ json, owners }) => {
    const actualJson = reread(json);
    if (actualJson === expectedJson) return new Map();

    const entries = [seen, wanted].flatMap((root) => pathsOf(root, intern, { entersLists: true }));
    const paths = new Map(entries.map(([path, node]) => [node, path]));
    const moved = owners.values().filter((one) => paths.get(one.seen) !== paths.get(one.wanted));
    const [merged, expected, actual] = [json, expectedJson, actualJson].map((one) =>
      toTree(undefined, one, intern),
    );
    return findDifferences({ wanted, merged, expected, actual }, new Set(moved.map((one) => one.wanted)));
  };
}

function findDifferences(root: Readings, moved: ReadonlySet<JsonNode | undefined>): Differences {
  const found = new Map<JsonNode | undefined, Difference[]>();

  const search = (place: Readings, owner: JsonNode | undefined, path: readonly string[]): void => {
    const { wanted, merged, expected, actual } = place;
    if (actual?.text === expected?.text) return;
    if (actual?.kind !== expected?.kind || actual?.kind === "scalar") {
      found.getOrInsertComputed(owner, () => []).push({ ...place, path });
      return;
    }
    // The parser may derive a value from a dropped field, such as `hasPassword`.
    if (actual?.text === wanted?.text) return;

    const kept = namesOf(merged).difference(namesOf(wanted));
    for (const name of namesOf(actual).union(namesOf(expected))) {
      // An object may move to a looser part of a schema, which shows its fields.
      if (kept.has(name) && moved.has(wanted)) continue;
      if (kept.size > 0) search(childOf(place, name), wanted, [name]);
      else search(childOf(place, name), owner, [...path, name]);
    }
  };

  search(root, undefined, []);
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
