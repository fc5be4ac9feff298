/**
 * Extracts unvalidated rule blocks from a syntax tree.
 *
 * Accepts every syntax that Consul does, since existing policies rely on it: `key "a" { … }`, `key = { a = { … } }`,
 * any letter case, and the JSON equivalents. Source: the decoder and error messages of hashicorp/hcl v1.
 */
import type { HclItem, HclNode, HclTree } from "../../wire/hcl/syntax.ts";
import { blocks, type NamedBlock, type PlainBlock } from "./blocks.ts";
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";

/** An unvalidated rule. Missing fields are empty. */
export type RawRule =
  | { readonly block: PlainBlock; readonly policy: string }
  | {
      readonly block: NamedBlock;
      readonly name: string;
      readonly policy: string;
      readonly intentions: string;
    };

/** Decodes the rules in the order of `blocks`, ignoring unknown items. Throws `HclError`. */
export function* decodeRawRules(tree: HclTree): SlicedWork<readonly RawRule[]> {
  const decoder = new Decoder(tree);
  const words = new Set(tree.items.map(({ keys }) => keys[0]?.value.toLowerCase()));
  const rules: RawRule[] = [];
  for (const block of blocks.filter(({ word }) => words.has(word))) {
    if (block.kind === "named") yield* forEachSliced(decoder.named(block), (rule) => rules.push(rule));
    else {
      const policy = decoder.text(tree.items, block.word, "root");
      if (policy !== "") rules.push({ block, policy });
    }
  }
  return rules;
}

/** Decodes the `policy` attribute of a namespace block; "" without one. Throws `HclError`. */
export function decodeBlockPolicy(tree: HclTree): string {
  return new Decoder(tree).text(tree.items, "policy", "namespace");
}

const goTypes = { literal: "*ast.LiteralType", list: "*ast.ListType", object: "*ast.ObjectList" } as const;

class Decoder {
  readonly #tree: HclTree;

  constructor(tree: HclTree) {
    this.#tree = tree;
  }

  /** Returns the string value of an attribute. The last occurrence wins. */
  text(items: readonly HclItem[], word: string, path: string): string {
    const { labelled, direct } = find(items, word);
    const rulePath = `${path}.${word}`;
    const [first] = labelled;
    if (first !== undefined) {
      this.#tree.fail(itemPosition(first), `${rulePath}: unknown type for string ${goTypes.object}`);
    }
    return direct.reduce((_, node) => this.#textOf(node, rulePath), "");
  }

  #textOf(node: HclNode, path: string): string {
    if (node.kind === "literal") {
      if (node.token === "NUMBER") return node.text;
      if (typeof node.value === "string") return node.value;
    }
    return this.#tree.fail(nodePosition(node), `${path}: unknown type for string ${goTypes[node.kind]}`);
  }

  *named(block: NamedBlock): Iterable<RawRule> {
    const { labelled, direct } = find(this.#tree.items, block.word);
    const path = `root.${block.word}`;
    for (const [index, item] of labelled.entries()) yield this.#rule(block, item, `${path}[${index}]`);
    for (const node of direct) {
      if (node.kind === "literal") this.#tree.fail(node.at, `unknown slice type: ${goTypes.literal}`);
      if (node.kind === "list") {
        node.items.forEach((item, index) => this.#failNameless(block, item, `${path}[${index}]`));
      } else {
        for (const [index, item] of node.items.entries()) yield this.#rule(block, item, `${path}[${index}]`);
      }
    }
  }

  /** Rejects list items: they lack the name that a rule requires. */
  #failNameless({ label }: NamedBlock, node: HclNode, path: string): never {
    const reason =
      node.kind === "object"
        ? `${label} asked for 'key', impossible`
        : `not an object type for struct (${goTypes[node.kind]})`;
    return this.#tree.fail(nodePosition(node), `${path}: ${reason}`);
  }

  #rule(block: NamedBlock, item: HclItem, path: string): RawRule {
    const items = this.#members(item, path);
    return {
      block,
      name: item.keys[0]?.value ?? "",
      policy: this.text(items, "Policy", path),
      intentions: block.resource === "service" ? this.text(items, "Intentions", path) : "",
    };
  }

  #members(item: HclItem, path: string): readonly HclItem[] {
    const { keys, value } = item;
    if (keys.length === 2) return [{ keys: keys.slice(1), value }];
    if (value.kind === "object") return value.items;
    // Consul reads `key { policy = "read" }` as a rule for the key `policy`.
    if (value.kind === "literal") return [item];
    return this.#tree.fail(value.at, `${path}: not an object type for struct (${goTypes.list})`);
  }
}

/** Finds items by keyword, ignoring case. Separates labeled blocks from direct values. */
function find(
  items: readonly HclItem[],
  word: string,
): { readonly labelled: readonly HclItem[]; readonly direct: readonly HclNode[] } {
  const wanted = word.toLowerCase();
  const labelled: HclItem[] = [];
  const direct: HclNode[] = [];
  for (const { keys, value } of items) {
    if (keys[0]?.value.toLowerCase() !== wanted) continue;
    if (keys.length === 1) direct.push(value);
    else labelled.push({ keys: keys.slice(1), value });
  }
  return { labelled, direct };
}

function itemPosition({ keys, value }: HclItem): number {
  return keys[0]?.at ?? value.at;
}

/** An object's position is that of its first field. */
function nodePosition(node: HclNode): number {
  const [first] = node.kind === "object" ? node.items : [];
  return first === undefined ? node.at : itemPosition(first);
}
