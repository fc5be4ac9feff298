/** Splits a policy's syntax tree at its `partition` and `namespace` blocks. */
import { quoteGo } from "../../lib/go/quote.ts";
import type { HclItem, HclTree } from "../../wire/hcl/syntax.ts";

/** The label of a block. */
export interface Selector {
  readonly name: string;
  readonly isPrefix: boolean;
  /** Offset in the parsed text. */
  readonly at: number;
}

/** The items directly inside one block, or outside of all. */
export interface Section {
  readonly partition?: Selector;
  readonly namespace?: Selector;
  readonly items: readonly HclItem[];
}

const blockWord = /^(namespace|partition)(_prefix)?$/u;

/** Returns the top level first. Throws `DecodeError` for a block without a name or in the wrong place. */
export function sectionsOf(tree: HclTree, outer: Section = { items: tree.items }): readonly Section[] {
  const items: HclItem[] = [];
  const inner: Section[] = [];
  for (const item of outer.items) {
    const [key, ...labels] = item.keys;
    const [word, kind, suffix] = blockWord.exec(key?.value.toLowerCase() ?? "") ?? [];
    if (key === undefined || kind === undefined) {
      items.push(item);
      continue;
    }

    if (outer.namespace !== undefined || (kind === "partition" && outer.partition !== undefined)) {
      tree.fail(key.at, `a ${word} block cannot be inside this block`);
    }

    const named =
      labels.length === 0 && item.value.kind === "object" ? item.value.items : [{ ...item, keys: labels }];
    for (const {
      keys: [label, ...rest],
      value,
    } of named) {
      if (label === undefined || value.kind !== "object") {
        return tree.fail(key.at, `the block has no name: write ${word} "NAME" { … }`);
      }

      const selector = { name: label.value.toLowerCase(), isPrefix: suffix !== undefined, at: label.at };
      if (!/^[a-z0-9_-]*$/u.test(selector.name) || (selector.name === "" && !selector.isPrefix)) {
        tree.fail(
          label.at,
          `no ${kind} is called ${quoteGo(label.value)}: to match all, write ${kind}_prefix ""`,
        );
      }

      // JSON's nested objects arrive as further labels.
      const body = rest.length === 0 ? value.items : [{ keys: rest, value }];
      inner.push(...sectionsOf(tree, { ...outer, [kind]: selector, items: body }));
    }
  }

  return [{ ...outer, items }, ...inner];
}
