/** Computes what two versions of a policy both grant. */
import { renderRules } from "./render.ts";
import { levels, type Level, type NamespaceBlock, type Rule, type RuleSet } from "./rule-set.ts";

const lower = (a: Level, b: Level): Level => (levels.indexOf(a) < levels.indexOf(b) ? a : b);

/** Groups the items of both versions by their identity. */
function paired<T>(
  versions: readonly (readonly T[])[],
  identify: (item: T) => string,
): readonly (readonly T[][])[] {
  const groups = versions.map((items) => Map.groupBy(items, identify));
  const identities = new Set(groups.flatMap((group) => [...group.keys()]));
  return Array.from(identities, (identity) =>
    groups.flatMap((group) => (group.has(identity) ? [group.get(identity) ?? []] : [])),
  );
}

function commonOf(versions: readonly (readonly Rule[])[], deniesOthers: boolean): readonly Rule[] {
  return paired(versions, ({ resource, scope, name }) => `${resource} ${scope} ${name}`).flatMap((sides) => {
    const rules = sides.flat();
    const [first] = rules;
    const isShared = sides.length === versions.length;
    const denies = rules.some(({ level, intentions }) => level === "deny" || intentions === "deny");
    if (first === undefined || !(isShared || denies || deniesOthers)) return [];

    const ceiling: Level = isShared || !deniesOthers ? "write" : "deny";
    const level = rules.map((rule) => rule.level).reduce(lower, ceiling);
    const intentions = rules
      .map((rule) => rule.intentions ?? lower(rule.level, "read"))
      .reduce(lower, ceiling);
    return { ...first, level, ...(rules.some((rule) => rule.intentions !== undefined) && { intentions }) };
  });
}

function renderCommonBlock(
  sides: readonly (readonly NamespaceBlock[])[],
  deniesOthers: boolean,
): readonly string[] {
  const [one = [], other = []] = sides;
  const [first] = one;
  if (first === undefined) return [];
  const given = sides.flat().flatMap(({ level }) => level ?? []);
  const isShared = [one, other].every((blocks) => blocks.some(({ level }) => level !== undefined));
  const rules = [one, other].map((blocks) => blocks.flatMap((block) => block.rules));
  return [
    `namespace${first.isPrefix ? "_prefix" : ""} ${JSON.stringify(first.name)} {`,
    ...(isShared || given.includes("deny") ? [`policy = "${given.reduce(lower)}"`] : []),
    renderRules(commonOf(rules, deniesOthers)),
    "}",
  ];
}

/**
 * Returns the text of the rules that both versions have, at the lower level, and of the denials of either. Any other
 * rule is dropped, or with `deniesOthers` becomes a denial, since it may restrict a shorter prefix.
 */
export function commonRules(versions: readonly RuleSet[], deniesOthers: boolean): string {
  const blocks = paired(
    versions.map((one) => one.blocks ?? []),
    ({ name, isPrefix }) => `${isPrefix} ${name}`,
  );
  const rules = commonOf(
    versions.map((one) => one.rules),
    deniesOthers,
  );
  return [renderRules(rules), ...blocks.flatMap((sides) => renderCommonBlock(sides, deniesOthers)), ""].join(
    "\n",
  );
}
