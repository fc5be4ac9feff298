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

export interface RuleSet {
  readonly rules: readonly Rule[];
}

/** The rules of one policy, with the name that explanations give it. */
export interface PolicyRules {
  readonly id: string;
  readonly name: string;
  readonly rules: RuleSet;
}
