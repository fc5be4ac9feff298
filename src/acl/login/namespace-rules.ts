/** Selects the namespace of a login's token. Source: Consul's API documentation of auth methods. */
import { foldNamespace, namespaceNameProblem, namespaceOf } from "../../domain/namespaces.ts";
import type { AclAuthMethod } from "../../wire/structs/acl.ts";
import { interpolateName } from "./bind.ts";
import type { BindingSchema, Identity } from "./identity.ts";
import { kubernetesSettings } from "./kubernetes.ts";
import { LoginError } from "./method-error.ts";

/**
 * Returns the namespace that the identity or the first matching rule selects, or else the method's own. Only a method
 * of the default namespace reaches others. Throws `LoginError`.
 */
export function loginNamespace(method: AclAuthMethod, identity: Identity): string {
  if (namespaceOf(method) !== "") return namespaceOf(method);
  if (identity.namespace !== undefined) return checked(identity.namespace, "cannot map the namespace");
  const rule = method.NamespaceRules?.find(({ Selector }) => identity.matchesAsFilter(Selector));
  if (rule === undefined) return "";

  const failed = "cannot compute BindNamespace";
  // Skipping the rule would let a missing claim lead to another namespace, such as the default one.
  if (!identity.matches(rule.Selector)) throw new LoginError(`${failed}: its selector needs a missing claim`);
  return checked(interpolateName(rule.BindNamespace, identity.variables, failed), failed);
}

/** Reports whether an auth method may create tokens in other namespaces than its own. Throws `LoginError`. */
export function selectsNamespaces({ Type, Config, NamespaceRules }: AclAuthMethod): boolean {
  return (
    (NamespaceRules ?? []).length > 0 || (Type === "kubernetes" && kubernetesSettings(Config).MapNamespaces)
  );
}

/** Throws `LoginError` for an invalid selector or template. */
export function checkNamespaceRules({ NamespaceRules }: AclAuthMethod, schema: BindingSchema): void {
  const examples = Object.fromEntries([...schema.variables].map((name) => [name, "fake"]));
  for (const [at, { Selector, BindNamespace }] of (NamespaceRules ?? []).entries()) {
    const problem = schema.problemOf(Selector);
    if (problem !== undefined) throw new LoginError(`NamespaceRules[${at}]: Selector is invalid: ${problem}`);
    const failed = `NamespaceRules[${at}]: invalid BindNamespace`;
    checked(interpolateName(BindNamespace, examples, failed), failed);
  }
}

/** An empty name is refused: a missing claim must not lead to the default namespace. */
function checked(name: string, failed: string): string {
  const problem = name === "" ? "the name is empty" : namespaceNameProblem(name.toLowerCase());
  if (problem !== undefined) throw new LoginError(`${failed}: ${problem}`);
  return foldNamespace(name);
}
