/**
 * Finds the parts of a new policy that the decoder would drop or misread, such as a denial under a misspelled resource.
 *
 * Consul ignores unknown words, and policies for its other editions and versions rely on that. So an unknown word is
 * refused only if it denies something or was evidently meant as a rule.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { suggestWord } from "../../lib/text/near-word.ts";
import type { HclItem, HclKey, HclNode } from "../../wire/hcl/syntax.ts";
import { blocks, type NamedBlock } from "./blocks.ts";
import { levels } from "./rule-set.ts";

export interface LostRule {
  /** Offset in the parsed text. */
  readonly at: number;
  readonly reason: string;
}

const levelWords: ReadonlySet<string> = new Set(levels);
const blocksByWord = new Map(blocks.map((block) => [block.word, block]));
/** HTTP API names for resources. */
const synonyms: ReadonlyMap<string, string> = new Map([
  ["kv", "key"],
  ["intention", "service"],
  ["intentions", "service"],
  ["check", "service"],
  ["catalog", "service"],
]);

/** Yields the dropped or misread parts in source order. The text must be decodable. */
export function* lostRules(items: readonly HclItem[]): Generator<LostRule, void> {
  const given = new Map<string, string>();
  for (const item of items) {
    const [key, ...labels] = item.keys;
    if (key === undefined) continue;
    const { value } = item;
    const block = blocksByWord.get(wordOf(key));
    if (block === undefined) yield* lostUnknown(key, value);
    else if (block.kind === "named") {
      const rules = labels.length === 0 && value.kind === "object" ? value.items : [{ keys: labels, value }];
      for (const rule of rules) yield* lostInRule(block, rule);
    } else {
      // Policies are often concatenated: the same line twice loses nothing.
      const level = textOf(value);
      if ((given.get(block.word) ?? level) !== level) yield setTwice(key);
      given.set(block.word, level);
    }
  }
}

function* lostUnknown(key: HclKey, value: HclNode): Generator<LostRule> {
  const { at } = key;
  const word = wordOf(key);
  const unknown = `${quoteGo(key.value)} is not a known resource`;
  if (word === "rules") {
    yield { at, reason: `${unknown}: this looks like a whole policy; give only its rules` };
  }
  if (word === "policy") yield { at, reason: `${unknown}: it belongs inside a rule` };
  // Rules without a name are the only ones with a plain value.
  const isRule = value.kind !== "literal" || levelWords.has(textOf(value));
  const meant = isRule ? resourceLike(word) : undefined;
  if (meant !== undefined) yield { at, reason: `${unknown}; did you mean ${quoteGo(meant)}?` };
  if (denies(value)) yield { at, reason: `${unknown}, so its denial would have no effect` };
}

/** `keys` are the labels after the resource. */
function* lostInRule({ word, resource }: NamedBlock, { keys, value }: HclItem): Generator<LostRule> {
  const [name, surplus] = keys;
  if (name === undefined) return;
  if (value.kind !== "object") {
    yield { at: name.at, reason: `the rule has no name: write ${word} "NAME" { … }` };
    return;
  }
  if (surplus !== undefined) yield { at: surplus.at, reason: `a rule has one name, not ${keys.length}` };

  const seen = new Set<string>();
  for (const member of value.items) {
    const [key] = member.keys;
    if (key === undefined) continue;

    const { at } = key;
    const field = wordOf(key);
    if (field === "policy" || (field === "intentions" && resource === "service")) {
      if (seen.has(field)) yield setTwice(key);
      seen.add(field);
    } else if (blocksByWord.has(field)) {
      yield { at, reason: `a rule for ${field} cannot be inside another rule` };
    } else if (denies(member.value)) {
      yield {
        at,
        reason: `${quoteGo(key.value)} is not a field of ${word}, so its denial would have no effect`,
      };
    }
  }
}

function setTwice({ at, value }: HclKey): LostRule {
  return { at, reason: `${quoteGo(value)} is set twice` };
}

/** Returns the resource that a word is a misspelling, a plural, a compound or a synonym of. */
function resourceLike(word: string): string | undefined {
  const parts = word.split(/[^a-z]+/u).map((part) => synonyms.get(part) ?? part.replace(/s$/u, ""));
  const named = parts.find((part) => blocksByWord.has(part));
  const prefixed = `${named ?? ""}_prefix`;
  if (word.includes("prefix") && blocksByWord.has(prefixed)) return prefixed;
  return suggestWord(word, blocksByWord.keys()) ?? named;
}

function denies(node: HclNode): boolean {
  if (node.kind === "literal") return textOf(node) === "deny";
  return node.kind === "list" ? node.items.some(denies) : node.items.some(({ value }) => denies(value));
}

function wordOf({ value }: HclKey): string {
  return value.toLowerCase();
}

function textOf(node: HclNode): string {
  return node.kind === "literal" ? String(node.value).toLowerCase() : "";
}
