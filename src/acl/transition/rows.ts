/** Policies and roles, which a transition calls rows. Their IDs are folded to lower case. */
import { unlessThrown } from "../../lib/errors.ts";
import type { AclLink, AclPolicy, AclRole } from "../../wire/structs/acl.ts";
import { parseStoredRules, RulesError } from "../rules/parse.ts";
import type { RuleSet } from "../rules/rule-set.ts";

/** Parses stored rules. The API does not say if their namespace blocks count, so they do wherever they are valid. */
export function storedRules(text: string): RuleSet | undefined {
  return (
    unlessThrown(RulesError, () => parseStoredRules(text, true)) ??
    unlessThrown(RulesError, () => parseStoredRules(text))
  );
}

export type AclRow = AclPolicy | AclRole;

export function isPolicy(row: AclRow): row is AclPolicy {
  return "Rules" in row;
}

/** Finds a row in one state of the cluster. */
export type FindRow = (id: string) => AclRow | undefined;

/** Returns the distinct versions that a row has during a transition. */
export type FindVersions = (id: string) => readonly AclRow[];

export function idsOf(links: readonly AclLink[] | null | undefined): readonly string[] {
  return (links ?? []).map(({ ID }) => ID.toLowerCase());
}

/** Returns the policies that a role links, and none for any other row. */
export function linkedPolicyIds(row: AclRow | undefined): readonly string[] {
  return row === undefined || isPolicy(row) ? [] : idsOf(row.Policies);
}
