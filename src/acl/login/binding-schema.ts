/** Derives the fields and variables of an auth method's binding rules, without the method's keys and secrets. */
import type { Expression } from "../../wire/filter/expression.ts";
import { parseFilter } from "../../wire/filter/parse.ts";
import type { AclAuthMethod } from "../../wire/structs/acl.ts";
import { AwsIdentities } from "./aws-identities.ts";
import { readConfig, type ConfigFields, type ConfigValues } from "./config-fields.ts";
import type { BindingSchema } from "./identity.ts";
import { ClaimIdentities } from "./jwt-settings.ts";
import { ServiceAccountIdentities } from "./kubernetes.ts";

function read<const F extends ConfigFields>({ Config }: AclAuthMethod, fields: F): ConfigValues<F> {
  const names = Object.keys(fields).map((name) => name.toLowerCase());
  const given = Object.entries(Config ?? {}).filter(([name]) => names.includes(name.toLowerCase()));
  return readConfig(Object.fromEntries(given), fields);
}

export interface ClaimTest {
  /** A field such as `value.team`, as `mappedClaimsOf` returns it. */
  readonly claim: string;
  /** Set below `not`, and for an operator that holds without the claim, such as `!=` and `is empty`. */
  readonly isNegated: boolean;
}

function claimsIn(expression: Expression, isNegated: boolean): readonly ClaimTest[] {
  if ("parts" in expression) return expression.parts.flatMap((part) => claimsIn(part, isNegated));
  if ("part" in expression) return claimsIn(expression.part, true);
  const { selector, operator, negated, value } = expression;
  const test = { isNegated: isNegated || negated || operator === "empty" };
  // Without `EnableIAMEntityDetails`, it is always empty.
  if (selector[0] === "entity_path") return [{ ...test, claim: "entity_path" }];
  // `team in value` tests for the claim itself.
  const [map = "", name = operator === "in" ? value : undefined] = selector;
  if (name === undefined || !["value", "list", "entity_tags"].includes(map)) return [];
  return [{ ...test, claim: `${map}.${name}` }];
}

/** Throws `FilterError`. */
export function claimsOfSelector(selector: string): readonly ClaimTest[] {
  return selector === "" ? [] : claimsIn(parseFilter(selector), false);
}

/** Returns fields such as `value.team`, or `undefined` for a type without claims. Throws like `bindingSchemaOf`. */
export function mappedClaimsOf(method: AclAuthMethod): ReadonlySet<string> | undefined {
  if (method.Type === "aws-iam") return new Set(bindingSchemaOf(method)?.variables);
  if (method.Type !== "jwt" && method.Type !== "oidc") return undefined;
  const { ClaimMappings, ListClaimMappings } = read(method, {
    ClaimMappings: "map",
    ListClaimMappings: "map",
  });
  return new Set([
    ...Object.values(ClaimMappings).map((name) => `value.${name}`),
    ...Object.values(ListClaimMappings).map((name) => `list.${name}`),
  ]);
}

/** Returns the names, which may have variables, of the namespaces that a method can select. Throws `LoginError`. */
export function namespaceTemplatesOf(method: AclAuthMethod): readonly string[] {
  if (method.Type === "kubernetes" && read(method, { MapNamespaces: "flag" }).MapNamespaces) {
    const mapping = read(method, { ConsulNamespacePrefix: "text", ConsulNamespaceOverrides: "map" });
    const prefixed = `${mapping.ConsulNamespacePrefix}\${serviceaccount.namespace}`;
    return [prefixed, ...Object.values(mapping.ConsulNamespaceOverrides)];
  }
  return (method.NamespaceRules ?? []).map(({ BindNamespace }) => BindNamespace);
}

/** Returns `undefined` for an unknown type. Throws `LoginError` for an invalid `Config`. */
export function bindingSchemaOf(method: AclAuthMethod): BindingSchema | undefined {
  const { Type } = method;
  if (Type === "kubernetes") return new ServiceAccountIdentities().bindingSchema;
  if (Type === "jwt" || Type === "oidc") {
    return new ClaimIdentities(read(method, { ClaimMappings: "map" })).bindingSchema;
  }
  if (Type !== "aws-iam") return undefined;
  return new AwsIdentities(read(method, { EnableIAMEntityDetails: "flag", IAMEntityTags: "texts" }))
    .bindingSchema;
}
