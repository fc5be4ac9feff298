/** Parses policy rules from HCL or JSON. */
import * as codes from "../../domain/errors/codes.ts";
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { positionAt } from "../../lib/text/text-position.ts";
import { nestedMax, parseHclTreeSliced, type HclItem, type HclTree } from "../../wire/hcl/syntax.ts";
import { parseJsonTree } from "../../wire/hcl/json-syntax.ts";
import type { NamedBlock } from "./blocks.ts";
import { decodeBlockPolicy, decodeRawRules, type RawRule } from "./decode.ts";
import { type LostRule, lostRules } from "./lost-rules.ts";
import { fitsNamespace } from "./namespace-rules.ts";
import { renderRule } from "./render.ts";
import { type Level, levels, type NamespaceBlock, type Rule, type RuleSet } from "./rule-set.ts";
import { type Section, sectionsOf } from "./sections.ts";
import { completeWork, mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";

/** Invalid policy rules. The message matches Consul's. */
export class RulesError extends ProconsulError {
  readonly code = "acl-rules";
}

/**
 * Parses the rules of a new policy, and refuses a text of which a part would be lost. Unknown blocks, such as
 * `sentinel`, are ignored unless they deny something. `namespace` is the policy's own. Throws `RulesError`.
 */
export function parseRules(source: string, namespace = ""): RuleSet {
  return completeWork(parseRulesSliced(source, namespace));
}

export function* parseRulesSliced(source: string, namespace: string): SlicedWork<RuleSet> {
  if (isNestedTooDeep(source)) {
    throw new RulesError(`${codes.unstorable.text}: ACL rules are nested deeper than ${nestedMax} levels`);
  }
  yield;
  const { rules, tree, sections } = yield* read(source, true);
  if (tree.problem !== undefined) throw new RulesError(`Failed to parse ACL rules: ${tree.problem}`);
  const lost = yield* findLostRule(sections);
  if (lost === undefined) {
    if (namespace !== "") checkConfined(rules, namespace);
    return rules;
  }
  const { line, column } = positionAt(tree.text, lost.at);
  throw new RulesError(`Failed to parse ACL rules: At ${line}:${column}: ${lost.reason}`);
}

/**
 * Parses the rules of a stored policy as leniently as Consul does, so that its tokens keep working: broken JSON counts
 * up to the mistake, unknown words are ignored, and the last of two values wins. Namespace and partition blocks count
 * only with `honorsBlocks`: a server that ignored them stored the other policies. Throws `RulesError`.
 */
export function parseStoredRules(source: string, honorsBlocks = false): RuleSet {
  return completeWork(parseStoredRulesSliced(source, honorsBlocks));
}

export function* parseStoredRulesSliced(source: string, honorsBlocks = false): SlicedWork<RuleSet> {
  return (yield* read(source, honorsBlocks)).rules;
}

/** Keywords of the legacy syntax. It ignores all others, also `acl` and `key_prefix`. */
const legacyWords = new Set("agent event key keyring node operator query service session".split(" "));

/**
 * Translates the rules of a legacy token, in which every name is a prefix. Rules that differ only in syntax or order
 * give the same text. Throws `RulesError`.
 *
 * Source: `parseLegacy` in Consul 1.9's acl/policy.go. Its `TranslateLegacyRules` only renames keywords, which
 * activates the ignored ones and misses those in upper case.
 */
export function translateLegacyRules(source: string): string {
  try {
    const tree = completeWork(readTree(source));
    const items = tree.items.filter(({ keys }) => legacyWords.has(keys[0]?.value.toLowerCase() ?? ""));
    if (hasSentinelCode(items)) throw new RulesError("Sentinel code has no equivalent in a policy");
    const raw = completeWork(decodeRawRules({ ...tree, items }));
    if (hasAmbiguousLevel(raw)) {
      throw new RulesError("A level that is not in lower case has only part of its effect");
    }
    // The parser replaces invalid bytes, so the rule would apply to another name.
    if (raw.some((rule) => "name" in rule && rule.name.includes("\ufffd"))) {
      throw new RulesError("A rule's name is not valid UTF-8");
    }
    const rules = raw
      .map(checked)
      .map((rule): Rule => (rule.scope === "all" ? rule : { ...rule, scope: "prefix" }));
    return [...new Set(rules.map(renderRule))].sort().join("\n");
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new RulesError(`Failed to parse ACL rules: ${error.message}`, { cause: error });
  }
}

function hasSentinelCode(items: readonly HclItem[]): boolean {
  return items.some(({ keys, value }) =>
    value.kind === "object" ? hasSentinelCode(value.items) : keys.at(-1)?.value.toLowerCase() === "code",
  );
}

/**
 * Consul accepts a level in any case. But it needs lower case for `operator` and `keyring`, to derive a service's
 * intentions level, and to rank two rules of the same name.
 */
function hasAmbiguousLevel(rules: readonly RawRule[]): boolean {
  const named = rules.filter((rule) => "name" in rule);
  return rules.some((a) => {
    if (!("name" in a)) return /[A-Z]/u.test(a.policy);
    if (!/[A-Z]/u.test(a.policy + a.intentions)) return false;
    if (a.block.resource === "service" && a.intentions === "") return true;
    return named.some((b) => a !== b && a.block === b.block && a.name === b.name);
  });
}

function* findLostRule(sections: readonly Section[]): SlicedWork<LostRule | undefined> {
  for (const { partition, namespace, items } of sections) {
    yield;
    const policies = items.filter(({ keys }) => keys[0]?.value.toLowerCase() === "policy");
    // consul-k8s grants access to the partition's own definition, which has no effect here.
    const grantsPartition =
      partition !== undefined &&
      policies.every(({ value }) => value.kind === "literal" && value.value === "write");
    const own = namespace !== undefined || grantsPartition ? policies : [];
    if (own[1] !== undefined) return { at: own[1].value.at, reason: '"policy" is set twice' };
    const [lost] = lostRules(items.filter((item) => item !== own[0]));
    if (lost !== undefined) return lost;
  }
  return undefined;
}

/** Refuses the rules that would reach beyond a policy's namespace. */
function checkConfined({ rules, blocks = [] }: RuleSet, namespace: string): void {
  const where = `a policy of the namespace ${quoteGo(namespace)}`;
  checkFit(rules, where);
  if (blocks.some(({ name, isPrefix }) => isPrefix || name !== namespace)) {
    throw new RulesError(`Invalid rules: ${where} cannot have rules for other namespaces`);
  }
  if (blocks.some(({ level }) => level !== undefined)) {
    throw new RulesError(`Invalid rules: ${where} cannot set the access to the namespace's definition`);
  }
}

function checkFit(rules: readonly Rule[], where: string): void {
  const rule = rules.find((one) => !fitsNamespace(one));
  if (rule !== undefined) {
    throw new RulesError(
      `Invalid rules: ${renderRule(rule)} applies to the whole cluster, so it cannot be in ${where}`,
    );
  }
}

/** Counts brackets outside of strings and comments. Unlike the parsers' limit, it also holds for malformed text. */
function isNestedTooDeep(text: string): boolean {
  let depth = 0;
  for (const [token] of text.matchAll(/"(?:[^"\\\n]|\\.)*"?|(?:#|\/\/).*|[[\]{}]/gu)) {
    if (token === "[" || token === "{") depth += 1;
    else if (token === "]" || token === "}") depth -= 1;
    if (depth > nestedMax) return true;
  }
  return false;
}

/** `text` is the one that the offsets in the tree refer to. */
type RulesTree = HclTree & { readonly text: string; readonly problem?: string | undefined };

interface ParsedRules {
  readonly rules: RuleSet;
  readonly tree: RulesTree;
  readonly sections: readonly Section[];
}

function* readTree(source: string): SlicedWork<RulesTree> {
  const text = source.startsWith("\ufeff") ? source.slice(1) : source;
  return text.trimStart().startsWith("{")
    ? { ...parseJsonTree(text), text }
    : yield* parseHclTreeSliced(text);
}

function* read(source: string, honorsBlocks: boolean): SlicedWork<ParsedRules> {
  try {
    const tree = yield* readTree(source);
    yield;
    const sections = honorsBlocks ? sectionsOf(tree) : [{ items: tree.items }];
    return { rules: yield* decodeSections(tree, sections), tree, sections };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new RulesError(`Failed to parse ACL rules: ${error.message}`, { cause: error });
  }
}

/** The only partition is `default`, so the rules in a partition block count as if they stood outside. */
function* decodeSections(tree: HclTree, sections: readonly Section[]): SlicedWork<RuleSet> {
  const outside: (readonly Rule[])[] = [];
  const blocks: NamespaceBlock[] = [];
  for (const { partition, namespace, items } of sections) {
    if (
      partition !== undefined &&
      !(partition.isPrefix ? "default".startsWith(partition.name) : partition.name === "default")
    ) {
      tree.fail(partition.at, 'admin partitions are not supported: the only partition is "default"');
    }

    yield;
    const rules = yield* mapSliced(decodeRawRules({ ...tree, items }), checked);
    if (namespace === undefined) {
      outside.push(rules);
      continue;
    }

    const { name, isPrefix } = namespace;
    const policy = decodeBlockPolicy({ ...tree, items });
    const level = levelOf(policy);
    if (policy !== "" && (level === undefined || level === "list")) {
      throw new RulesError(`Invalid namespace policy: ${quoteGo(policy)}`);
    }

    if (name === "default" && !isPrefix) outside.push(rules.filter((rule) => !fitsNamespace(rule)));
    else checkFit(rules, "a namespace block");
    blocks.push({ name, isPrefix, level, rules: rules.filter(fitsNamespace) });
  }

  return { rules: outside.flat(), ...(sections.length > 1 && { blocks }) };
}

function checked(rule: RawRule): Rule {
  const { block, policy } = rule;
  const { resource, word } = block;
  const level = levelOf(policy);
  if (!("name" in rule)) {
    if (level === undefined || level === "list") {
      throw new RulesError(`Invalid ${word} policy: ${quoteGo(policy)}`);
    }
    return { resource, scope: "all", name: "", level };
  }
  if (level === undefined || (level === "list" && resource !== "key")) {
    throw new RulesError(`Invalid ${word} policy: ${goStruct(rule)}`);
  }
  const { name, intentions } = rule;
  const common = { resource, scope: rule.block.scope, name, level };
  if (intentions === "") return common;
  const forIntentions = levelOf(intentions);
  if (forIntentions === undefined || forIntentions === "list") {
    throw new RulesError(`Invalid ${word} intentions policy: ${goStruct(rule)}`);
  }
  return { ...common, intentions: forIntentions };
}

/** Parses an access level, ignoring case. */
function levelOf(word: string): Level | undefined {
  const wanted = word.toLowerCase();
  return levels.find((level) => level === wanted);
}

/** Formats a rule as Go's `%#v` prints Consul's struct. */
function goStruct(rule: Extract<RawRule, { readonly block: NamedBlock }>): string {
  const { struct, label, resource, hasEnterpriseRule } = rule.block;
  const fields = [`${label}:${quoteGo(rule.name)}`, `Policy:${quoteGo(rule.policy)}`];
  if (resource === "service") fields.push(`Intentions:${quoteGo(rule.intentions)}`);
  if (hasEnterpriseRule) fields.push("EnterpriseRule:acl.EnterpriseRule{}");
  return `&acl.${struct}{${fields.join(", ")}}`;
}
