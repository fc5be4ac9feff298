/** Policy-based authorizer. Source: Consul's acl/policy_authorizer.go. */
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { namespacedResources, type Permission, type Resource, resources } from "../../wire/acl/permission.ts";
import type { Authorizer, AuthorizerLinks } from "../authorizer.ts";
import { mergeRulesSliced } from "./merge.ts";
import { distinctNamespaces, namespaceLevel, policiesIn, representativeOf } from "./namespace-rules.ts";
import type { Level, PolicyRules } from "./rule-set.ts";
import { grants, RuleTable } from "./rule-table.ts";
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";

export interface RuleAuthorizerInput {
  readonly accessor: string;
  readonly tokenName?: string;
  readonly tokenDescription?: string;
  readonly tokenCreatedAtNs?: bigint | null;
  readonly revision?: string;
  readonly links?: AuthorizerLinks;
  readonly tokenNamespace?: string;
  readonly policies: readonly PolicyRules[];
  /** Applies when no rule matches. `acl` permissions always require a rule. */
  readonly defaultPolicy: "allow" | "deny";
  /** `acl.enable_key_list_policy`: listing keys needs `key:list`, which everybody has otherwise. */
  readonly keyListPolicy: boolean;
  /** Rules that are already merged, by member of `distinctNamespaces`. */
  readonly merged?: ReadonlyMap<string, RuleTables>;
}

/** Merges the policies once. Each check is then an allocation-free lookup. */
export function ruleAuthorizer(input: RuleAuthorizerInput): Authorizer {
  return new RuleAuthorizer(input);
}

export type CompiledPolicies = Required<Pick<RuleAuthorizerInput, "policies" | "merged">>;

/** Merges the rules of one namespace ahead of the first check. */
export function* compilePolicies(
  policies: readonly PolicyRules[],
  namespace: string,
): SlicedWork<CompiledPolicies> {
  const home = representativeOf(distinctNamespaces(policies), namespace);
  return { policies, merged: new Map([[home, yield* ruleTables(policiesIn(policies, home))]]) };
}

export function* ruleAuthorizerSliced(
  input: RuleAuthorizerInput,
  namespace: string,
): SlicedWork<RuleAuthorizer> {
  return new RuleAuthorizer({ ...input, ...(yield* compilePolicies(input.policies, namespace)) });
}

export interface Need {
  readonly resource: Resource;
  readonly level: Level;
}

/** The resource and access level that each permission requires. */
export const needs: Readonly<Record<Permission, Need>> = Object.fromEntries([
  ...resources.flatMap((resource) =>
    (["read", "write"] as const).map((level) => [`${resource}:${level}`, { resource, level }]),
  ),
  ["key:list", { resource: "key", level: "list" }],
]) as Record<Permission, Need>;

/** Rules by resource. `mesh` and `peering` fall back to the `operator` rules. */
type RuleTables = Readonly<Record<Resource, RuleTable>>;

const emptyTable = new RuleTable([]);

function* ruleTables(policies: readonly PolicyRules[]): SlicedWork<RuleTables> {
  const merged = yield* mergeRulesSliced(policies);
  const operator = merged.get("operator");
  const tables: Partial<Record<Resource, RuleTable>> = {};
  for (const resource of resources) {
    const rules =
      merged.get(resource) ?? (resource === "mesh" || resource === "peering" ? operator : undefined);
    tables[resource] = rules === undefined ? emptyTable : new RuleTable(rules);
    if (rules !== undefined) yield;
  }
  return tables as RuleTables;
}

/** A merged rule and its entry in a table, without the name. */
const compiledRuleBytes = 160;

export function estimateRuleBytes(policies: readonly Pick<PolicyRules, "rules">[]): number {
  let bytes = 0;
  for (const { rules } of policies) {
    for (const block of [rules, ...(rules.blocks ?? [])]) {
      for (const { name } of block.rules) bytes += compiledRuleBytes + name.length;
    }
  }
  return bytes;
}

/** Bound authorizers that one token retains (FIFO eviction). They share their rule tables. */
const bindingsMax = 4096;

/** The state that a token's authorizers share across namespaces. */
interface Bindings {
  readonly root: RuleAuthorizer;
  readonly distinct: ReadonlySet<string>;
  /** By member of `distinct`. */
  readonly tables: Map<string, RuleTables>;
  readonly bound: Map<string, RuleAuthorizer>;
}

/** Exposes the rule tables for explanations. Other callers use `Authorizer`. */
export class RuleAuthorizer implements Authorizer {
  readonly accessor: string;
  readonly tokenName: string | undefined;
  readonly tokenDescription: string | undefined;
  readonly tokenCreatedAtNs: bigint | null | undefined;
  readonly revision: string | undefined;
  readonly links: AuthorizerLinks | undefined;
  readonly ruleBytes: number;
  readonly isUnlimited: boolean;
  readonly tables: RuleTables;
  readonly isDefaultAllow: boolean;
  readonly #keyListPolicy: boolean;

  readonly tokenNamespace: string;
  readonly namespace: string;
  readonly #input: RuleAuthorizerInput;
  readonly #bindings: Bindings;

  constructor(input: RuleAuthorizerInput, namespace = "", bindings?: Bindings) {
    const { accessor, revision, links, policies, defaultPolicy, keyListPolicy } = input;
    this.#input = input;
    this.#bindings = bindings ?? {
      root: this,
      distinct: distinctNamespaces(policies),
      tables: new Map(input.merged),
      bound: new Map(),
    };
    this.tokenNamespace = input.tokenNamespace ?? "";
    this.namespace = namespace;
    this.accessor = accessor;
    this.tokenName = input.tokenName;
    this.tokenDescription = input.tokenDescription;
    this.tokenCreatedAtNs = input.tokenCreatedAtNs;
    this.revision = revision;
    this.links = links;
    this.ruleBytes = bindings?.root.ruleBytes ?? estimateRuleBytes(policies);
    this.tables = this.#tablesIn(representativeOf(this.#bindings.distinct, namespace));
    this.isDefaultAllow = defaultPolicy === "allow";
    this.#keyListPolicy = keyListPolicy;
    this.isUnlimited =
      bindings?.root.isUnlimited ??
      !this.#inSome((tables) => resources.some((resource) => tables[resource].all("", "write") !== true));
  }

  in(namespace: string): RuleAuthorizer {
    if (namespace === this.namespace) return this;
    const { root, bound } = this.#bindings;
    if (namespace === "" || namespace === "default") return root;
    const known = bound.get(namespace);
    if (known !== undefined) return known;
    const [oldest = ""] = bound.keys();
    if (bound.size >= bindingsMax) bound.delete(oldest);
    const created = new RuleAuthorizer(this.#input, namespace, this.#bindings);
    bound.set(namespace, created);
    return created;
  }

  may(permission: Permission, name = ""): boolean {
    const { resource, level } = needs[permission];
    if (level === "list" && !this.#keyListPolicy) return true;
    // Wildcard destination: reading requires read on any intention, writing requires write on all.
    if (name === "*" && resource === "intention") {
      return level === "write" ? this.mayAll(permission, "") : this.maySome(permission);
    }
    const rule = this.#table(resource, level).ruleFor(name);
    return rule === undefined ? this.#byDefault(resource) : grants(rule.level, level);
  }

  mayAll(permission: Permission, prefix: string): boolean {
    const { resource, level } = needs[permission];
    return this.#table(resource, level).all(prefix, level) ?? this.#byDefault(resource);
  }

  maySome(permission: Permission, prefix = ""): boolean {
    const { resource, level } = needs[permission];
    return this.#table(resource, level).some(prefix, level) ?? this.#byDefault(resource);
  }

  mayReadImported(kind: "node" | "service"): boolean {
    return (
      this.#inSome(({ service }) => service.some("", "write") === true) || this.mayAll(`${kind}:read`, "")
    );
  }

  mayAnywhere(permission: Permission): boolean {
    return [...this.#bindings.distinct].some((namespace) => this.in(namespace).maySome(permission));
  }

  mayEverywhere(permission: Permission): boolean {
    return [...this.#bindings.distinct].every((namespace) => this.in(namespace).mayAll(permission, ""));
  }

  mayNamespace(wanted: "read" | "write"): boolean {
    const level = namespaceLevel(this.#input.policies, this.namespace);
    if (level !== undefined) return grants(level, wanted);
    if (this.may(`operator:${wanted}`)) return true;
    return wanted === "read" && namespacedResources.some((resource) => this.maySome(`${resource}:read`));
  }

  /** A namespace's node rules decide only about reads. */
  #table(resource: Resource, level: Level): RuleTable {
    return (resource === "node" && level === "write" ? this.#bindings.root : this).tables[resource];
  }

  #tablesIn(representative: string): RuleTables {
    return getOrCreate(this.#bindings.tables, representative, () =>
      completeWork(ruleTables(policiesIn(this.#input.policies, representative))),
    );
  }

  #inSome(holds: (tables: RuleTables) => boolean): boolean {
    for (const namespace of this.#bindings.distinct) if (holds(this.#tablesIn(namespace))) return true;
    return false;
  }

  #byDefault(resource: Resource): boolean {
    return this.isDefaultAllow && resource !== "acl";
  }
}
