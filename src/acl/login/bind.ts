/**
 * Applies an auth method's binding rules to an identity.
 *
 * A bind name may contain variables (`web-${value.team}`). For a templated policy the bind name is the template's, and
 * `BindVars.Name` takes the variables instead. Source: Consul's auth/binder.go, and its documentation of binding rules.
 */
import { HilError } from "../../domain/hil/parse.ts";
import { withErrorPrefix } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import {
  AclTemplatedPolicy,
  type AclBindingRule,
  type AclLink,
  type AclNodeIdentity,
  type AclServiceIdentity,
} from "../../wire/structs/acl.ts";
import { isIdentityName, isLinkablePolicyName, isRoleName } from "../rules/names.ts";
import { templateUseProblem } from "../rules/templates.ts";
import type { Identity, BindingSchema } from "./identity.ts";
import { interpolate } from "./interpolate.ts";
import { LoginError } from "./method-error.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { costOf } from "../../lib/go/regexp.ts";
import type { MatchGuard } from "../../wire/filter/compile.ts";

type Variables = Identity["variables"];

const templatedType = "templated-policy";

const nameRules: ReadonlyMap<string, (name: string) => boolean> = new Map([
  ["service", isIdentityName],
  ["node", isIdentityName],
  ["role", isRoleName],
  ["policy", isLinkablePolicyName],
]);

/** Bind types that Consul 1.16 does not know. */
export const addedBindTypes: ReadonlySet<string> = new Set(["policy", templatedType]);

export interface Bindings {
  readonly Policies: readonly AclLink[];
  readonly Roles: readonly AclLink[];
  readonly ServiceIdentities: readonly AclServiceIdentity[];
  readonly NodeIdentities: readonly AclNodeIdentity[];
  readonly TemplatedPolicies: readonly AclTemplatedPolicy[];
}

export interface BindingContext {
  readonly datacenter: string;
  roleId(name: string): string | undefined;
  policyId(name: string): string | undefined;
}

/** Length of the claims times the size of their patterns, for one login outside the default namespace. */
const matchStepsMax = 400_000;

function tenantGuard(): MatchGuard {
  let steps = 0;
  return (text, pattern) => {
    steps += text.length * costOf(pattern);
    if (steps > matchStepsMax) {
      throw new LoginError("the selectors take too long on these claims: use simpler patterns");
    }
    return "steadily";
  };
}

/** Evaluates the rules. Throws `LoginError` if a bind name or variable cannot be computed or is invalid. */
export function evaluateBindingRules(
  rules: readonly AclBindingRule[],
  identity: Identity,
  { datacenter, roleId, policyId }: BindingContext,
): Bindings {
  const guard = rules.some((rule) => namespaceOf(rule) !== "") ? tenantGuard() : undefined;
  const matching = rules.filter(({ Selector }) => identity.matches(Selector, guard));
  const bound = matching
    .filter(({ BindType }) => BindType !== templatedType)
    .map((rule) => ({ type: rule.BindType, name: boundName(rule, identity) }));
  const names = (wanted: string): readonly string[] =>
    bound.filter(({ type }) => type === wanted).map(({ name }) => name);
  const link = (ID: string | undefined): readonly AclLink[] => (ID === undefined ? [] : [{ ID, Name: "" }]);
  return {
    Policies: names("policy").flatMap((name) => link(policyId(name))),
    Roles: names("role").flatMap((name) => link(roleId(name))),
    ServiceIdentities: names("service").map((ServiceName) => ({ ServiceName, Datacenters: null })),
    NodeIdentities: names("node").map((NodeName) => ({ NodeName, Datacenter: datacenter })),
    TemplatedPolicies: matching
      .filter(({ BindType }) => BindType === templatedType)
      .map((rule) => boundTemplate(rule, identity.variables, "cannot bind the templated policy")),
  };
}

function boundName({ BindType: type, BindName: template }: AclBindingRule, identity: Identity): string {
  const target = `${quoteGo(type)} bind name for bind target`;
  const name = interpolateName(template, identity.variables, `cannot compute ${target}`);
  const isValid = nameRules.get(type);
  if (isValid === undefined) {
    throw new LoginError(`cannot compute ${target}: unknown binding rule bind type: ${type}`);
  }
  if (!isValid(name)) throw new LoginError(`computed ${target} is invalid: ${quoteGo(name)}`);
  return name;
}

/** Throws `LoginError` with the prefix `failed`. */
function boundTemplate(
  { BindName, BindVars }: AclBindingRule,
  variables: Variables,
  failed: string,
): AclTemplatedPolicy {
  const Name = interpolateName(BindVars?.Name ?? "", variables, `${failed}: invalid BindVars`);
  const use = { TemplateName: BindName, TemplateVariables: Name === "" ? null : { Name } };
  const problem = templateUseProblem(use);
  if (problem !== undefined) throw new LoginError(`${failed}: ${problem}`);
  return AclTemplatedPolicy.make(use);
}

/** Interpolates variables in lowercase, as names require. Throws `LoginError` with the prefix `failed`. */
export function interpolateName(template: string, variables: Variables, failed: string): string {
  const lowercase = Object.entries(variables).map(([name, value]) => [name, value.toLowerCase()] as const);
  return withErrorPrefix(failed, { from: HilError, to: LoginError }, () =>
    interpolate(template, Object.fromEntries(lowercase)),
  );
}

/** Validates a rule's selector, bind type, bind name and variables. Throws `LoginError`. */
export function checkBindingRule(rule: AclBindingRule, bindingSchema: BindingSchema): void {
  const { Selector: selector, BindType: type, BindName: template } = rule;
  const problem = bindingSchema.problemOf(selector);
  if (problem !== undefined) throw new LoginError(`invalid Binding Rule: Selector is invalid: ${problem}`);
  const invalid = "Invalid Binding Rule";
  const fail = (text: string): never => {
    throw new LoginError(`${invalid}: ${text}`);
  };
  if (type === "") fail("no BindType is set");
  if (template === "") fail("no BindName is set");
  const examples = Object.fromEntries([...bindingSchema.variables].map((name) => [name, "fake"]));
  if (type === templatedType) {
    boundTemplate(rule, examples, invalid);
    return;
  }
  const isValid = nameRules.get(type) ?? fail(`unknown BindType ${quoteGo(type)}`);
  if (rule.BindVars !== null) fail(`BindVars requires the BindType ${quoteGo(templatedType)}`);
  if (!isValid(interpolateName(template, examples, `${invalid}: invalid BindName`))) fail("invalid BindName");
}
