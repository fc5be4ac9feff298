/** Finds the line of an error in a file, from the positions that the parsers record. */
import { DecodeError, unlessThrown } from "../../lib/errors.ts";
import { positionAt } from "../../lib/text/text-position.ts";
import { parseJsonNode } from "../../wire/hcl/json-syntax.ts";
import { parseHclTree, type HclItem, type HclNode } from "../../wire/hcl/syntax.ts";
import { plainName } from "../../wire/schema/loose-json.ts";

const syntaxPosition = /(?<=\bAt )\d+(?=:\d)|(?<=\bline )\d+(?=, column \d)/u;
/** Validators begin with a path such as `Sources[1].Action`. Decoders name it after one of these phrases. */
const fieldPath = /^(?:invalid config key "|unknown field "|json: .* struct field \w*\.)?([\w.[\]]*)/u;

function parseNode(text: string): HclNode {
  if (/^\s*[[{]/u.test(text)) return parseJsonNode(text);
  return { kind: "object", at: 0, items: parseHclTree(text).items };
}

/** Reads `a "b" { … }` as `a { b { … } }`. */
function valueOf({ keys: [, label, ...more], value }: HclItem): HclNode {
  return label === undefined
    ? value
    : { kind: "object", at: label.at, items: [{ keys: [label, ...more], value }] };
}

/** Returns the offset of the innermost value on a path that the text has. */
function offsetOf(root: HclNode, path: readonly string[]): number {
  // A list may also be written as repeated blocks, and a block as a list of one.
  const elementsOf = (node: HclNode): readonly HclNode[] => (node.kind === "list" ? node.items : [node]);
  let nodes = [root];
  for (const step of path) {
    const elements = nodes.flatMap(elementsOf);
    const members = elements.flatMap((node) => (node.kind === "object" ? node.items : []));
    const next = /^\d+$/u.test(step)
      ? elements.slice(Number(step), Number(step) + 1)
      : members.filter(({ keys }) => plainName(keys[0]?.value ?? "") === plainName(step)).map(valueOf);
    if (next.length === 0) break;
    nodes = next;
  }
  return nodes[0]?.at ?? 0;
}

/**
 * Returns the 1-based line of a syntax error, or of the field that `problem` names, or else where the object begins.
 * `item` is the object's index in a file that is a list. The text has LF line ends.
 */
export function lineOfProblem(text: string, problem: string, item?: number): number {
  const line = syntaxPosition.exec(problem)?.[0];
  if (line !== undefined) return Number(line);

  const root = unlessThrown(DecodeError, () => parseNode(text));
  const field = fieldPath.exec(problem)?.[1]?.match(/\w+/gu) ?? [];
  const path = item === undefined ? field : [String(item), ...field];
  return root === undefined ? 1 : positionAt(text, offsetOf(root, path)).line;
}
