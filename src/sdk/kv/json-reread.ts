/** Checks that the parser reads an update the same beside its dropped fields. A renamed field could undo it. */
import { hasDropped, pathsIn, toTree, walk, type Intern, type JsonNode, type Revision } from "./json-tree.ts";
import type { Merge } from "./json-update.ts";

interface Reader {
  /** Returns the JSON of the parser's result. */
  readonly reread: (json: string) => string;
  readonly intern: Intern;
}

/** One place in the caller's result, without and with the dropped fields, and as the parser reads each. */
interface Readings {
  readonly wanted: JsonNode | undefined;
  readonly merged: JsonNode | undefined;
  readonly expected: JsonNode | undefined;
  readonly actual: JsonNode | undefined;
}

/** Throws if a dropped field would undo the change, reappear in the parser's result, or be applied a second time. */
export function checkReread(
  { seen, wanted }: Revision,
  { json, results }: Merge,
  { reread, intern }: Reader,
): void {
  if (json === wanted.source || !walk(seen).some(hasDropped)) return;
  const actualJson = readOrUndefined(json, reread);
  if (actualJson === wanted.source) return;
  const expectedJson = reread(wanted.source);
  if (actualJson === expectedJson) return;

  const paths = pathsIn([seen, wanted], intern);
  const moved = [...results].flatMap(([node, result]) =>
    paths.get(node) === paths.get(result) ? [] : result,
  );
  const [merged, expected, actual] = [json, expectedJson, actualJson].map((one) =>
    one === undefined ? undefined : toTree(undefined, one, intern),
  );
  if (differs({ wanted, merged, expected, actual }, new Set(moved))) {
    throw new Error(
      "the parser would read the update differently beside the fields that it drops: " +
        "let it ignore them, or delete them from its argument",
    );
  }
}

function readOrUndefined(json: string, reread: Reader["reread"]): string | undefined {
  try {
    return reread(json);
  } catch {
    // The parser's message may quote a dropped field, which may be a secret.
    return undefined;
  }
}

function differs(place: Readings, moved: ReadonlySet<JsonNode | undefined>): boolean {
  const { wanted, merged, expected, actual } = place;
  if (actual?.text === expected?.text) return false;
  if (actual?.kind !== expected?.kind || actual?.kind === "scalar") return true;
  // The parser may derive a value from a dropped field, such as `hasPassword`.
  if (actual?.text === wanted?.text) return false;

  // An object may move to a looser part of a schema, which shows its fields.
  const shown = moved.has(wanted) ? namesOf(merged).difference(namesOf(wanted)) : new Set();
  const names = namesOf(actual).union(namesOf(expected)).difference(shown);
  return names.values().some((name) => differs(childOf(place, name), moved));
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
