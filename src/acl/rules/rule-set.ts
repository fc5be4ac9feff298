/** The data model of policy rules. `parse.ts` builds it and `authorizer.ts` evaluates it. */
import type { Resource } from "../../wire/acl/permission.ts";

/** Access levels in ascending order. Each includes the previous ones. */
export const levels = ["deny", "read", "list", "write"] as const;
export type Level = (typeof levels)[number];

/** Resources that rules can name. Intention permissions come from service rules. */
export type RuleResource = Exclude<Resource, "intention">;

/** `service_prefix "web" { policy = "read" }` */
export interface Rule {
  readonly resource: RuleResource;
  /** `all` is for unnamed resources, such as `operator`. */
  readonly scope: "exact" | "prefix" | "all";
  /** Empty for `all`. */
  readonly name: string;
  readonly level: Level;
  /** Service rules only: the level for intentions to the service. Derived from `level` if absent. */
  readonly intentions?: Level;
}

/** `namespace_prefix "team-" { … }` */
export interface NamespaceBlock {
  /** Lower case. The default namespace is spelled out. */
  readonly name: string;
  readonly isPrefix: boolean;
  /** Access to the namespace's definition. */
  readonly level?: Level | undefined;
  readonly rules: readonly Rule[];
}

export interface RuleSet {
  /** The rules outside of namespace blocks. */
  readonly rules: readonly Rule[];
  /** Present if the text has a namespace or partition block that was not ignored. */
  readonly blocks?: readonly NamespaceBlock[];
}

/** The rules of one policy, with the name that explanations give it. */
export interface PolicyRules {
  readonly id: string;
  readonly name: string;
  /** Set for a synthetic policy, whose name says nothing. */
  readonly description?: string;
  readonly rules: RuleSet;
  /** The policy's own namespace; "" or absent for the default one. */
  readonly namespace?: string;
  /** A built-in policy whose rules apply in every namespace. */
  readonly isGlobal?: boolean;
  /** A default of the token's namespace. It applies where the token's own policies have no rule. */
  readonly isDefault?: boolean;
}
