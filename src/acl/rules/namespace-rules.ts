/**
 * Selects the rules that apply in one namespace.
 *
 * Rules come in layers: the blocks with the namespace's name, then those with ever shorter prefixes, then the same for
 * the namespace's defaults. The first layer with a rule for a name decides. So dropping each rule that an earlier layer
 * covers leaves a flat set, which merges and evaluates like policies without blocks.
 */
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { namespacedResources } from "../../wire/acl/permission.ts";
import { mergeRules } from "./merge.ts";
import type { Level, NamespaceBlock, PolicyRules, Rule } from "./rule-set.ts";
import { RuleTable } from "./rule-table.ts";

const exactRank = Number.MAX_SAFE_INTEGER;

/** Returns true for a rule that a namespace may contain: nodes belong to the cluster, so it can only read them. */
export function fitsNamespace({ resource, level }: Rule): boolean {
  return resource === "node" ? level !== "write" : namespacedResources.includes(resource);
}

/** Returns the policies with only their effective rules in a namespace. A policy may occur several times. */
export function policiesIn(policies: readonly PolicyRules[], namespace: string): readonly PolicyRules[] {
  return flatten(byPriority(policies).map((group) => groupIn(group, namespace)));
}

/** Returns the access to a namespace's definition that the most specific blocks give, if any. */
export function namespaceLevel(policies: readonly PolicyRules[], namespace: string): Level | undefined {
  for (const group of byPriority(policies)) {
    const blocks = group
      .filter(isOfDefault)
      .flatMap((policy) => blocksFor(policy, namespace))
      .filter(({ level }) => level !== undefined);
    const best = blocks.reduce((max, block) => Math.max(max, rankOf(block)), 0);
    const found = new Set(blocks.filter((block) => rankOf(block) === best).map(({ level }) => level));
    if (found.size > 0) return (["deny", "write", "read"] as const).find((level) => found.has(level));
  }
  return undefined;
}

/**
 * Returns one namespace for each distinct outcome of `policiesIn`. `PREFIX*`, which no namespace can be called, stands
 * for the names that match this prefix and nothing more specific.
 */
export function distinctNamespaces(policies: readonly PolicyRules[]): ReadonlySet<string> {
  const named = policies.flatMap(({ namespace = "", rules: { blocks = [] } }) => [
    namespace,
    ...blocks.map(({ name, isPrefix }) => (isPrefix ? `${name}*` : name === "default" ? "" : name)),
  ]);
  return new Set(["", "*", ...named]);
}

/** Returns the member of `distinctNamespaces` that has the same rules as `namespace`. */
export function representativeOf(distinct: ReadonlySet<string>, namespace: string): string {
  if (distinct.has(namespace)) return namespace;
  let longest = "*";
  for (const one of distinct) {
    if (one.length > longest.length && one.endsWith("*") && namespace.startsWith(one.slice(0, -1))) {
      longest = one;
    }
  }
  return longest;
}

function byPriority(policies: readonly PolicyRules[]): readonly (readonly PolicyRules[])[] {
  return [false, true].map((wanted) => policies.filter(({ isDefault = false }) => isDefault === wanted));
}

function groupIn(policies: readonly PolicyRules[], namespace: string): readonly PolicyRules[] {
  const layers = new Map<number, PolicyRules[]>();
  const everywhere: PolicyRules[] = [];
  for (const policy of policies) {
    const add = (rank: number, rules: readonly Rule[]): unknown =>
      layers.getOrInsertComputed(rank, () => []).push(withRules(policy, rules));
    const { rules } = policy.rules;
    const isOwn = (policy.namespace ?? "") === namespace;

    if (isOfDefault(policy)) {
      const isLocal = ({ resource }: Rule): boolean =>
        policy.isGlobal !== true && namespacedResources.includes(resource);
      everywhere.push(
        withRules(
          policy,
          rules.filter((rule) => !isLocal(rule)),
        ),
      );
      if (isOwn) add(exactRank, rules.filter(isLocal));
    } else if (isOwn) add(exactRank, rules.filter(fitsNamespace));
    else continue;

    for (const block of blocksFor(policy, namespace)) add(rankOf(block), block.rules.filter(fitsNamespace));
  }

  const ordered = [...layers].sort(([one], [other]) => other - one).map(([, layer]) => layer);
  return [...everywhere, ...flatten(ordered)];
}

function isOfDefault({ namespace = "" }: PolicyRules): boolean {
  return namespace === "";
}

function blocksFor({ rules: { blocks = [] } }: PolicyRules, namespace: string): readonly NamespaceBlock[] {
  const spelled = namespace || "default";
  return blocks.filter(({ name, isPrefix }) => (isPrefix ? spelled.startsWith(name) : spelled === name));
}

function rankOf({ name, isPrefix }: NamespaceBlock): number {
  return isPrefix ? name.length : exactRank;
}

function flatten(layers: readonly (readonly PolicyRules[])[]): readonly PolicyRules[] {
  let kept = layers[0] ?? [];
  for (const layer of layers.slice(1)) {
    if (layer.length === 0) continue;
    const isCovered = coverageOf(kept);
    kept = kept.concat(
      layer.map((policy) =>
        withRules(
          policy,
          policy.rules.rules.filter((rule) => !isCovered(rule)),
        ),
      ),
    );
  }
  return kept;
}

/** Returns a test for rules that match no name which the policies leave undecided. */
function coverageOf(policies: readonly PolicyRules[]): (rule: Rule) => boolean {
  const tables = new Map(
    [...mergeRules(policies)].map(([resource, rules]) => [resource, new RuleTable(rules)]),
  );
  return ({ resource, scope, name }) => {
    const table = tables.get(resource);
    if (table === undefined) return false;
    const key = resource === "key" ? utf8ByteString(name) : name;
    return (scope === "exact" ? table.ruleFor(key) : table.ruleBelow(key)) !== undefined;
  };
}

function withRules(policy: PolicyRules, rules: readonly Rule[]): PolicyRules {
  return { ...policy, rules: { rules } };
}
