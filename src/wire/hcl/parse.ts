/**
 * Decodes HCL 1 to plain values, as Consul does for configuration and ACL rules.
 *
 *     service "web" { port = 80 }     →  { service: [ { web: [ { port: 80 } ] } ] }
 *
 * An object becomes a one-element list, except inside a list. Repeated blocks and lists are concatenated; for repeated
 * scalars the last wins. Source: hashicorp/hcl v1, its parser and decoder.
 */
import { unreachable } from "../../lib/assert.ts";
import { describeRepeatedKey } from "../schema/json-document.ts";
import { parseHclTree, type HclItem, type HclNode, type HclTree } from "./syntax.ts";

export type HclValue = string | number | bigint | boolean | readonly HclValue[] | HclObject;
export interface HclObject {
  readonly [key: string]: HclValue;
}

/** Parses a text. `onOverride` receives a message for each scalar that a repeated key replaces. Throws `HclError`. */
export function parseHcl(text: string, onOverride?: (message: string) => void): HclObject {
  const tree = parseHclTree(text);
  const values = new Values(tree, (key, offsets) =>
    onOverride?.(describeRepeatedKey(tree.text, key, offsets)),
  );
  return values.toObject(tree.items, "root");
}

type OnOverride = (key: string, offsets: readonly [number, number]) => void;

class Values {
  readonly #tree: HclTree;
  readonly #onOverride: OnOverride;

  constructor(tree: HclTree, onOverride: OnOverride) {
    this.#tree = tree;
    this.#onOverride = onOverride;
  }

  /** Converts items to one object. `path` is for error messages. */
  toObject(items: readonly HclItem[], path: string): HclObject {
    const result = new Map<string, HclValue>();
    const done = new Set<string>();
    const offsets = new Map<string, number>();

    for (const { keys, value } of items) {
      const [key = "", ...more] = keys.map((one) => one.value);
      if (done.has(key)) continue;
      const location = { at: value.at, path: `${path}.${key}` };
      if (more.length === 0) {
        const known = result.get(key);
        const merged = this.#merge(known, this.#toValue(value, location.path), { ...location, node: value });
        const at = keys[0]?.at ?? value.at;
        if (known !== undefined && known !== merged) this.#onOverride(key, [offsets.get(key) ?? at, at]);
        result.set(key, merged);
        offsets.set(key, at);
        continue;
      }

      // All blocks of a name are decoded when the first labelled one is reached.
      done.add(key);
      const labelled = items.filter((one) => one.keys[0]?.value.toLowerCase() === key.toLowerCase());
      const objects = labelled.map((one) => {
        const rest = one.keys.slice(1);
        if (rest.length === 0) this.#tree.fail(one.value.at, `${location.path}: map must have string keys`);
        return this.toObject([{ keys: rest, value: one.value }], location.path);
      });
      const known = result.get(key);
      result.set(key, Array.isArray(known) ? [...(known as readonly HclValue[]), ...objects] : objects);
    }

    return Object.fromEntries(result);
  }

  #toValue(node: HclNode, path: string): HclValue {
    switch (node.kind) {
      case "literal":
        return node.token === "NUMBER" && !Number.isSafeInteger(node.value)
          ? exactInteger(node.text)
          : node.value;
      case "object":
        return [this.toObject(node.items, path)];
      case "list":
        return node.items.map((item, index) => {
          const location = `${path}[${index}]`;
          return item.kind === "object" ? this.toObject(item.items, location) : this.#toValue(item, location);
        });
      default:
        return unreachable(node);
    }
  }

  /** Merges a repeated key: concatenates lists, replaces scalars of the same type, and rejects the rest. */
  #merge(
    known: HclValue | undefined,
    value: HclValue,
    { at, path, node }: { readonly at: number; readonly path: string; readonly node: HclNode },
  ): HclValue {
    if (known === undefined) return value;
    if (Array.isArray(known)) {
      if (!Array.isArray(value)) return this.#tree.fail(at, `unknown slice type: *ast.LiteralType`);
      // Append in place, since a file may hold thousands of blocks. The list is not shared.
      for (const item of value as readonly HclValue[]) (known as HclValue[]).push(item);
      return known;
    }
    if (typeof known === typeof value || (isNumber(known) && isNumber(value))) return value;
    // A number that replaces a string keeps its source text.
    if (typeof known === "string" && isNumber(value) && node.kind === "literal") return node.text;
    return this.#tree.fail(at, `${path}: unknown type *ast.LiteralType`);
  }
}

function isNumber(value: HclValue): boolean {
  return typeof value === "number" || typeof value === "bigint";
}

/** Reads a decimal, hexadecimal or octal literal. */
function exactInteger(text: string): bigint {
  const magnitude = BigInt(text.replace("-", "").replace(/^0(?=\d)/u, "0o"));
  return text.startsWith("-") ? -magnitude : magnitude;
}
