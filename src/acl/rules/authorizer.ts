/** Policy-based authorizer. Source: Consul's acl/policy_authorizer.go. */
import { resources, type Resource, type Permission } from "../../wire/acl/permission.ts";
import type { Authorizer, AuthorizerLinks } from "../authorizer.ts";
import { mergeRules } from "./merge.ts";
import type { Level, PolicyRules } from "./rule-set.ts";
import { grants, RuleTable } from "./rule-table.ts";

export interface RuleAuthorizerInput {
  readonly accessor: string;
  readonly revision?: string;
  readonly links?: AuthorizerLinks;
  readonly policies: readonly PolicyRules[];
  /** Applies when no rule matches. `acl` permissions always require a rule. */
  readonly defaultPolicy: "allow" | "deny";
  /** `acl.enable_key_list_policy`: listing keys needs `key:list`, which everybody has otherwise. */
  readonly keyListPolicy: boolean;
}

/** Merges the policies once. Each check is then an allocation-free lookup. */
export function ruleAuthorizer(input: RuleAuthorizerInput): Authorizer {
  return new RuleAuthorizer(input);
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

function ruleTables(policies: readonly PolicyRules[]): RuleTables {
  const merged = mergeRules(policies);
  const operator = merged.get("operator") ?? [];
  const rulesOf = (resource: Resource): RuleTable => {
    const inherited = resource === "mesh" || resource === "peering" ? operator : [];
    return new RuleTable(merged.get(resource) ?? inherited);
  };
  return Object.fromEntries(resources.map((resource) => [resource, rulesOf(resource)])) as Record<
    Resource,
    RuleTable
  >;
}

/** Exposes the rule tables for explanations. Other callers use `Authorizer`. */
export class RuleAuthorizer implements Authorizer {
  readonly accessor: string;
  readonly revision: string | undefined;
  readonly links: AuthorizerLinks | undefined;
  readonly isUnlimited: boolean;
  readonly tables: RuleTables;
  readonly isDefaultAllow: boolean;
  readonly #keyListPolicy: boolean;

  constructor({ accessor, revision, links, policies, defaultPolicy, keyListPolicy }: RuleAuthorizerInput) {
    this.accessor = accessor;
    this.revision = revision;
    this.links = links;
    this.tables = ruleTables(policies);
    this.isDefaultAllow = defaultPolicy === "allow";
    this.#keyListPolicy = keyListPolicy;
    this.isUnlimited = resources.every((resource) => this.tables[resource].all("", "write") === true);
  }

  may(permission: Permission, name = ""): boolean {
    const { resource, level } = needs[permission];
    if (level === "list" && !this.#keyListPolicy) return true;
    // Wildcard destination: reading requires read on any intention, writing requires write on all.
    if (name === "*" && resource === "intention") {
      return level === "write" ? this.mayAll(permission, "") : this.maySome(permission);
    }
    const rule = this.tables[resource].ruleFor(name);
    return rule === undefined ? this.#byDefault(resource) : grants(rule.level, level);
  }

  mayAll(permission: Permission, prefix: string): boolean {
    const { resource, level } = needs[permission];
    return this.tables[resource].all(prefix, level) ?? this.#byDefault(resource);
  }

  maySome(permission: Permission, prefix = ""): boolean {
    const { resource, level } = needs[permission];
    return this.tables[resource].some(prefix, level) ?? this.#byDefault(resource);
  }

  mayReadImported(kind: "node" | "service"): boolean {
    return this.tables.service.some("", "write") === true || this.mayAll(`${kind}:read`, "");
  }

  #byDefault(resource: Resource): boolean {
    return this.isDefaultAllow && resource !== "acl";
  }
}
