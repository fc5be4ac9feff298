/** Explains an ACL decision and computes the minimal rules that would allow the request. */
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import { isNamespaced, type Permission } from "../../wire/acl/permission.ts";
import type { AclNamedRule, AclVerdict } from "../../wire/structs/acl-explanation.ts";
import {
  needs,
  type RuleAuthorizer,
  ruleAuthorizerSliced,
  type Need,
  type RuleAuthorizerInput,
} from "./authorizer.ts";
import { isPlain } from "./blocks.ts";
import type { MergedRule } from "./merge.ts";
import { fitsNamespace, policiesIn } from "./namespace-rules.ts";
import { renderBlock, renderRule, renderRules } from "./render.ts";
import type { PolicyRules, Rule } from "./rule-set.ts";
import { grants } from "./rule-table.ts";
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";

/** A permission check. Key names are byte strings. */
export interface PermissionQuery {
  readonly permission: Permission;
  readonly name: string;
  /** `all` checks every name with the prefix `name`; `any` requires one match. */
  readonly names: "one" | "all" | "any";
}

export function explain(input: RuleAuthorizerInput, request: PermissionQuery): AclVerdict {
  return completeWork(explainSliced(input, request));
}

function* explainSliced(input: RuleAuthorizerInput, request: PermissionQuery): SlicedWork<AclVerdict> {
  const query = normalizeQuery(request);
  const { permission, name, names } = query;
  const authorizer = yield* ruleAuthorizerSliced(input, "");
  const isAllowed = decide(authorizer, query);
  const isPartly = !isAllowed && names === "all" && authorizer.maySome(permission, name);
  const deciding = needsNoRule(input, permission)
    ? undefined
    : // If only the default policy denies, a rule that allows some names explains the verdict.
      (decidingRule(authorizer, query, isAllowed) ??
      (isPartly ? decidingRule(authorizer, query, true) : undefined));
  const missing = isAllowed ? undefined : yield* missingRules(input, query);
  return {
    Right: permission,
    Name: shown(permission, name),
    Names: names,
    Allowed: isAllowed ? "yes" : isPartly ? "partly" : "no",
    DecidedBy: deciding === undefined ? null : named(deciding.policy, deciding.rule),
    MissingRules: renderRules(missing?.rules ?? []),
    BeyondNamespace: Boolean(input.tokenNamespace) && missing?.rules.every(fitsNamespace) === false,
    InTheWay: missing?.blockingRules ?? [],
  };
}

/** Like `explain`, for a request in a namespace. */
export function* explainIn(
  input: RuleAuthorizerInput,
  request: PermissionQuery,
  requested: string,
): SlicedWork<AclVerdict> {
  const namespace = isNamespaced(request.permission) ? requested : "";
  const policies = policiesIn(input.policies, namespace).map(({ id, name, rules }) => ({ id, name, rules }));
  const verdict = yield* explainSliced({ ...input, policies }, request);
  if (namespace === (input.tokenNamespace ?? "") || !isNamespaced(request.permission)) return verdict;
  return {
    ...verdict,
    MissingRules: renderBlock(namespace, verdict.MissingRules),
    BeyondNamespace: Boolean(input.tokenNamespace) && verdict.MissingRules !== "",
  };
}

/** Rewrites checks on the wildcard intention the way the authorizer evaluates them. */
function normalizeQuery(query: PermissionQuery): PermissionQuery {
  const { permission, name, names } = query;
  if (names !== "one" || name !== "*" || !permission.startsWith("intention:")) return query;
  return { permission, name: "", names: permission === "intention:write" ? "all" : "any" };
}

function needsNoRule({ keyListPolicy }: RuleAuthorizerInput, permission: Permission): boolean {
  return permission === "key:list" && !keyListPolicy;
}

function decide(authorizer: RuleAuthorizer, { permission, name, names }: PermissionQuery): boolean {
  if (names === "one") return authorizer.may(permission, name);
  return names === "all" ? authorizer.mayAll(permission, name) : authorizer.maySome(permission, name);
}

/** Returns the deciding rule, or `undefined` if the default policy decides. */
function decidingRule(
  { tables }: RuleAuthorizer,
  { permission, name, names }: PermissionQuery,
  isAllowed: boolean,
): MergedRule | undefined {
  const { resource, level } = needs[permission];
  const table = tables[resource];
  if (names === "one") return table.ruleFor(name);
  const base = table.ruleBelow(name);
  if (base !== undefined && grants(base.level, level) === isAllowed) return base;
  return table.rulesIn(name).find((rule) => grants(rule.level, level) === isAllowed) ?? base;
}

/** Placeholder for a name that the user must fill in. */
const nameToFill = "NAME";

interface Missing {
  readonly rules: readonly Rule[];
  readonly blockingRules: readonly AclNamedRule[];
}

/** Computes the rules to add, and the deny rules to remove because nothing can override them. */
function* missingRules(input: RuleAuthorizerInput, query: PermissionQuery): SlicedWork<Missing> {
  const isBlocking = (rule: Rule): boolean => isBlockingDeny(rule, query);
  const blockingRules = input.policies.flatMap((policy) =>
    policy.rules.rules.filter(isBlocking).map((rule) => named(policy, rule)),
  );
  const policies = input.policies.map((policy) => ({
    ...policy,
    rules: { rules: policy.rules.rules.filter((rule) => !isBlocking(rule)) },
  }));
  const authorizer = yield* ruleAuthorizerSliced({ ...input, policies }, "");
  if (decide(authorizer, query)) return { rules: [], blockingRules };
  return { rules: grantingRules(authorizer, query), blockingRules };
}

/** Returns true for a deny rule with the same name as a rule that would be added. */
function isBlockingDeny(rule: Rule, { permission, name, names }: PermissionQuery): boolean {
  const { resource } = needs[permission];
  const isService = resource === "intention";
  if (rule.resource !== (isService ? "service" : resource)) return false;
  if ((isService ? rule.intentions : rule.level) !== "deny") return false;
  const its = shown(permission, name);
  if (names === "any") return false;
  if (names === "all") return rule.name.startsWith(its);
  if (rule.scope === "all" || permission === "key:list") return rule.name === its || rule.scope === "all";
  return rule.name === its && rule.scope === "exact";
}

function grantingRules(
  authorizer: RuleAuthorizer,
  { permission, name, names }: PermissionQuery,
): readonly Rule[] {
  const need = needs[permission];
  const table = authorizer.tables[need.resource];
  if (names === "one") {
    // Listing needs a prefix rule to see the keys below.
    const isPrefix = need.level === "list" && table.ruleFor(name)?.isPrefix !== false;
    return [grantingRule(authorizer, need, { name, isPrefix })];
  }
  if (names === "any") return [grantingRule(authorizer, need, { name: nameToFill, isPrefix: false })];
  const prefixRule = grantingRule(authorizer, need, { name, isPrefix: true });
  const base = table.ruleBelow(name);
  const exceptions = table
    .rulesIn(name)
    .filter((rule) => !grants(rule.level, need.level) && !(rule.isPrefix && rule.name === name))
    .map((rule) => grantingRule(authorizer, need, rule));
  const isPrefixGranted = base === undefined ? authorizer.isDefaultAllow : grants(base.level, need.level);
  return isPrefixGranted ? exceptions : [prefixRule, ...exceptions];
}

/**
 * Builds a rule that grants the needed level for a name, and takes nothing away. A service rule must have a `policy`,
 * so one for intentions grants at least read: a deny would beat the other rules of every token that shares the policy.
 */
function grantingRule(
  { tables, isDefaultAllow }: RuleAuthorizer,
  { resource, level }: Need,
  { name, isPrefix }: Pick<MergedRule, "name" | "isPrefix">,
): Rule {
  const scope = isPrefix ? "prefix" : "exact";
  const mayWrite = (kind: "service" | "intention"): boolean => {
    const rule = isPrefix ? tables[kind].ruleBelow(name) : tables[kind].ruleFor(name);
    return rule === undefined ? isDefaultAllow : rule.level === "write";
  };

  if (resource === "intention") {
    return {
      resource: "service",
      scope,
      name,
      level: mayWrite("service") ? "write" : "read",
      intentions: level,
    };
  }
  if (resource === "service" && mayWrite("intention")) {
    return { resource, scope, name, level, intentions: "write" };
  }
  if (isPlain(resource)) return { resource, scope: "all", name: "", level };
  return { resource, scope, name: shown(`${resource}:read`, name), level };
}

function shown(permission: Permission, name: string): string {
  return permission.startsWith("key:") ? displayText(name as ByteString) : name;
}

function named({ id, name }: PolicyRules, rule: Rule): AclNamedRule {
  return { Rule: renderRule(rule), PolicyID: id, PolicyName: name };
}
