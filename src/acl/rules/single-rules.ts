/** Splits policies into single rules, so that a change is evaluated with only the rules that bear on it. */
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { firstIndexWhere } from "../../lib/collections/binary-search.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { needs, ruleAuthorizer } from "./authorizer.ts";
import { distinctNamespaces } from "./namespace-rules.ts";
import type { PolicyRules, Rule, RuleSet } from "./rule-set.ts";

/** A policy of one rule, or of the level of one namespace block. */
export interface SingleRule {
  /** Equal for rules with the same effect, in any policy. */
  readonly identity: string;
  /** Only rules of one family influence each other. */
  readonly family: string;
  readonly name: string;
  readonly isPrefix: boolean;
  readonly policy: PolicyRules;
  /** Empty for all datacenters. */
  readonly datacenters: readonly string[];
}

function familyOf(resource: string): string {
  if (resource === "intention") return "service";
  return resource === "mesh" || resource === "peering" ? "operator" : resource;
}

export function singleRules(policy: PolicyRules, datacenters: readonly string[]): readonly SingleRule[] {
  const { namespace = "", isGlobal = false, isDefault = false } = policy;
  const single = (rules: RuleSet, rule?: Rule): SingleRule => ({
    identity: JSON.stringify([namespace, isGlobal, isDefault, datacenters, rules]),
    family: familyOf(rule?.resource ?? "operator"),
    name: rule?.name ?? "",
    isPrefix: rule?.scope === "prefix",
    policy: { ...policy, rules },
    datacenters,
  });
  const inBlocks = (policy.rules.blocks ?? []).flatMap(({ name, isPrefix, level, rules }) => [
    ...(level === undefined ? [] : [single({ rules: [], blocks: [{ name, isPrefix, level, rules: [] }] })]),
    ...rules.map((rule) => single({ rules: [], blocks: [{ name, isPrefix, rules: [rule] }] }, rule)),
  ]);
  return [...policy.rules.rules.map((rule) => single({ rules: [rule] }, rule)), ...inBlocks];
}

type Named = Pick<SingleRule, "family" | "name">;

/** A family has no space in its name. */
const keyOf = ({ family, name }: Named): string => `${family} ${name}`;

/** Rules, or references to them, by family and name. */
export class RuleIndex<Item extends Named> {
  readonly items: readonly Item[];
  readonly #byKey: ReadonlyMap<string, readonly Item[]>;
  readonly #keys: readonly string[];

  constructor(items: readonly Item[]) {
    this.items = items;
    this.#byKey = Map.groupBy(items, keyOf);
    this.#keys = [...this.#byKey.keys()].sort();
  }

  at(named: Named): readonly Item[] {
    return this.#byKey.get(keyOf(named)) ?? [];
  }

  /** Returns the rules that can decide about a name that one of `changed` matches. */
  around(changed: readonly SingleRule[]): readonly Item[] {
    const [all, keys] = [this.#keys, new Set<string>()];
    for (const rule of all.length === 0 ? [] : changed) {
      const key = keyOf(rule);
      for (let cut = rule.name.length; cut >= 0; cut -= 1) keys.add(key.slice(0, key.length - cut));
      if (!rule.isPrefix) continue;
      const first = firstIndexWhere(all.length, (at) => (all[at] ?? key) >= key);
      for (let at = first; all[at]?.startsWith(key) === true; at += 1) keys.add(all[at] ?? key);
    }
    return [...keys].flatMap((key) => this.#byKey.get(key) ?? []);
  }
}

interface Comparison {
  /** Rules of one family. Each name among them is tested, and one below each prefix. */
  readonly tested: readonly SingleRule[];
  readonly halfway: readonly SingleRule[];
  readonly ends: readonly (readonly SingleRule[])[];
  readonly datacenter: string;
  readonly defaultPolicy: "allow" | "deny";
}

/** Describes a permission that `halfway` grants, and none of the ends. */
export function findExcess({
  tested,
  halfway,
  ends,
  datacenter,
  defaultPolicy,
}: Comparison): string | undefined {
  const authorizers = [halfway, ...ends].map((rules) => {
    const here = rules.filter(
      ({ datacenters }) => datacenters.length === 0 || datacenters.includes(datacenter),
    );
    return ruleAuthorizer({
      accessor: "",
      policies: here.map(({ policy }) => policy),
      defaultPolicy,
      keyListPolicy: true,
    });
  });
  const family = tested[0]?.family;
  const permissions = (Object.keys(needs) as Permission[]).filter(
    (one) => familyOf(needs[one].resource) === family,
  );
  const below = "\0";
  const names = new Set(tested.flatMap(({ name, isPrefix }) => (isPrefix ? [name, name + below] : name)));

  for (const namespace of distinctNamespaces(tested.map(({ policy }) => policy))) {
    const bound = authorizers.map((one) => one.in(namespace));
    const isExcess = (grants: (one: (typeof bound)[number]) => boolean): boolean =>
      bound.findLastIndex(grants) === 0;
    const place = namespace === "" ? "" : ` in the namespace ${namespace}`;
    if (family === "operator" && isExcess((one) => one.mayNamespace("write"))) {
      return `namespace:write${place}`;
    }

    for (const name of names) {
      const checked = family === "key" ? utf8ByteString(name) : name;
      const excess = permissions.find((permission) => isExcess((one) => one.may(permission, checked)));
      if (excess === undefined) continue;
      const object = name.endsWith(below)
        ? `under ${JSON.stringify(name.slice(0, -1))}`
        : `on ${JSON.stringify(name)}`;
      return `${excess}${name === "" ? "" : ` ${object}`}${place}`;
    }
  }
  return undefined;
}
