/** Describes ACL objects for the timeline. Copies only the listed fields, so that no secret can enter it. */
import type { Grant } from "../../domain/acl-grants.ts";
import { renderDuration } from "../../lib/duration.ts";
import type { Namespace } from "../../wire/namespaces/structs.ts";
import { msOfExact, time } from "../../wire/schema/time.ts";
import type {
  AclAuthMethod,
  AclBindingRule,
  AclLink,
  AclPolicy,
  AclRole,
  AclToken,
} from "../../wire/structs/acl.ts";
import { aclPolicies, aclRoles, withLinkNames } from "../acl/tables.ts";
import { getNamespace } from "../namespaces/table.ts";
import type { Scope } from "../store/scope.ts";

export function grant(Kind: string, Value: string): Grant {
  return { Kind, Value, ID: "" };
}

function within(name: string, datacenters: readonly string[] | null): string {
  return datacenters?.length ? `${name} in ${datacenters.join(", ")}` : name;
}

/** The end of the year 9999. The log may hold later times, which cannot be rendered. */
const expiryMaxMs = 253_402_300_799_000;

function renderExpiry(end: bigint): string {
  return time.json(Math.max(0, Math.min(msOfExact(end), expiryMaxMs))).slice(1, -1);
}

export function grantsOfRole(role: Omit<AclRole, "ID">): Grant[] {
  const grants = role.Policies?.map(({ ID, Name }) => ({ Kind: "policy", Value: Name, ID })) ?? [];
  for (const one of role.ServiceIdentities ?? []) {
    if (one !== null) grants.push(grant("service", within(one.ServiceName, one.Datacenters)));
  }
  for (const one of role.NodeIdentities ?? []) {
    if (one !== null) grants.push(grant("node", within(one.NodeName, [one.Datacenter])));
  }
  for (const one of role.TemplatedPolicies ?? []) {
    if (one === null) continue;
    const use = `${one.TemplateName} ${one.TemplateVariables?.Name ?? ""}`.trimEnd();
    grants.push(grant("template", within(use, one.Datacenters)));
  }
  return grants;
}

/** Lists the policies and roles that all tokens of a namespace inherit. */
export function grantsOfDefaults(row: Namespace | undefined, { cluster }: Scope): Grant[] {
  if (!row?.ACLs) return [];
  const links = (Kind: string, named: readonly AclLink[] | null): Grant[] =>
    named?.map(({ ID, Name }) => ({ Kind, Value: Name, ID })) ?? [];
  return [
    ...links("default-policy", withLinkNames(cluster, aclPolicies, row.ACLs.PolicyDefaults)),
    ...links("default-role", withLinkNames(cluster, aclRoles, row.ACLs.RoleDefaults)),
  ];
}

export function grantsOfToken(token: AclToken, scope: Scope): Grant[] {
  const { Roles, Local, AuthMethod, ExpirationTime } = token;
  const grants = grantsOfRole(token);
  for (const { ID, Name } of Roles ?? []) grants.push({ Kind: "role", Value: Name, ID });
  if (scope.stamp?.Inherits === true) {
    grants.push(...grantsOfDefaults(getNamespace(scope, scope.namespace), scope));
  }
  if (Local) grants.push(grant("locality", "local"));
  if (AuthMethod !== "") grants.push(grant("auth-method", AuthMethod));
  if (ExpirationTime !== null) {
    grants.push(grant("expires", renderExpiry(ExpirationTime)));
  }
  return grants;
}

/** The leader adds the rules. */
export function grantsOfPolicy({ Datacenters }: AclPolicy): Grant[] {
  return Datacenters?.map((name) => grant("datacenter", name)) ?? [];
}

export function grantsOfBindingRule({ Selector, BindType, BindName, BindVars }: AclBindingRule): Grant[] {
  const binding = grant("binding", `${BindType} ${BindName} ${BindVars?.Name ?? ""}`.trimEnd());
  return Selector === "" ? [binding] : [binding, grant("selector", Selector)];
}

export function grantsOfAuthMethod(method: AclAuthMethod): Grant[] {
  const grants = [grant("type", method.Type), grant("locality", method.TokenLocality || "local")];
  if (method.MaxTokenTTL !== 0) grants.push(grant("max-token-ttl", renderDuration(method.MaxTokenTTL)));
  for (const { BindNamespace, Selector } of method.NamespaceRules ?? []) {
    grants.push(grant("namespace", Selector === "" ? BindNamespace : `${BindNamespace} if ${Selector}`));
  }
  return grants;
}
