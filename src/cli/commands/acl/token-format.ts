/** Output formats for tokens. */
import type { AclPolicy, AclToken, ExpandedAclToken } from "../../../client/acl/rows.ts";
import { templateLabel, templateLabelOf } from "../../../client/acl/templates.ts";
import { aclTokenEntryShape, aclTokenShape, expandedAclTokenShape } from "../../../client/go/acl-shapes.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import type { RowFormat } from "./print.ts";
import {
  datacentersOf,
  fieldLines,
  goTimeText,
  grantLines,
  metaFields,
  templateLines,
  tenancyFields,
  unlessEmpty,
  type Grants,
} from "./text.ts";

function head(token: AclToken, withMeta: boolean): string {
  const method = `${token.AuthMethod} (Namespace: ${token.AuthMethodNamespace})`;
  const expires = unlessEmpty(token.ExpirationTime);
  return fieldLines(
    [
      ["AccessorID", token.AccessorID],
      ["SecretID", token.SecretID],
      ...tenancyFields(token),
      ["Name", unlessEmpty(token.Name)],
      ["Description", token.Description],
      ["Local", String(token.Local)],
      ["Auth Method", token.AuthMethod === "" ? undefined : method],
      ["Create Time", goTimeText(token.CreateTime)],
      ["Expiration Time", expires === undefined ? undefined : goTimeText(expires)],
      ...(withMeta ? metaFields(token) : []),
    ],
    { width: 18 },
  );
}

/** A token. */
export const tokenFormat: RowFormat<AclToken> = {
  shape: aclTokenShape,
  pretty: (token, withMeta) => head(token, withMeta) + grantLines(token),
};

/** A token in a list. */
export const tokenEntryFormat: RowFormat<AclToken> = {
  ...tokenFormat,
  shape: aclTokenEntryShape,
  between: "\n",
};

/** Lines of a tree, indented one tab per level. "" separates siblings. */
type Lines = readonly string[];

function below(lines: Lines): Lines {
  return lines.map((line) => (line === "" ? "" : `\t${line}`));
}

function rulesBelow(rules: string): Lines {
  return ["\tRules:", ...rules.split("\n").map((line) => `\t\t${line}`), ""];
}

function policyLines(policy: AclPolicy | undefined): Lines {
  return [
    `Policy Name: ${policy?.Name ?? ""}`,
    `\tID: ${policy?.ID ?? ""}`,
    `\tDescription: ${policy?.Description ?? ""}`,
    ...rulesBelow(policy?.Rules ?? ""),
  ];
}

/** Renders an identity's synthetic policy, found by its description. */
function identityLines(kind: "service" | "node", name: string, policies: readonly AclPolicy[]): Lines {
  const description = `synthetic policy for ${kind} identity ${quoteGo(name)}`;
  const rules = policies.find((policy) => policy.Description === description)?.Rules ?? "";
  return [`\tDescription: ${description}`, ...rulesBelow(rules.replace(/^\n/u, ""))];
}

function grantTree(grants: Grants, policies: readonly AclPolicy[]): Lines {
  const services = grants.ServiceIdentities.flatMap((one) => [
    `Name: ${one.ServiceName} (Datacenters: ${datacentersOf(one)})`,
    ...identityLines("service", one.ServiceName, policies),
  ]);
  const nodes = grants.NodeIdentities.flatMap((one) => [
    `Name: ${one.NodeName} (Datacenter: ${one.Datacenter})`,
    ...identityLines("node", one.NodeName, policies),
  ]);
  const templates = grants.TemplatedPolicies.flatMap((one) => {
    const rules = policies.find((policy) => templateLabelOf(policy) === templateLabel(one))?.Rules ?? "";
    return [...templateLines(one, "\t"), ...rulesBelow(rules.replace(/^\n/u, ""))];
  });
  const links = grants.Policies.flatMap((link) => policyLines(policies.find(({ ID }) => ID === link.ID)));
  return [
    ...(links.length > 0 ? ["Policies:", ...below(links)] : []),
    ...(services.length > 0 ? ["Service Identities:", ...below(services)] : []),
    ...(nodes.length > 0 ? ["Node Identities:", ...below(nodes)] : []),
    ...(templates.length > 0 ? ["Templated Policies:", ...below(templates)] : []),
  ];
}

function roleTree(token: ExpandedAclToken): Lines {
  const lines = token.Roles.flatMap((link) => {
    const role = token.ExpandedRoles?.find(({ ID }) => ID === link.ID);
    return [
      `Role Name: ${role?.Name ?? ""}`,
      `\tID: ${role?.ID ?? ""}`,
      `\tDescription: ${role?.Description ?? ""}`,
      ...(role === undefined ? [] : below(grantTree(role, token.ExpandedPolicies ?? []))),
    ];
  });
  return lines.length > 0 ? ["Roles:", ...below(lines)] : [];
}

function defaultsTree(token: ExpandedAclToken): Lines {
  const links = (ids: readonly string[] = []): AclToken["Roles"] => ids.map((ID) => ({ ID, Name: "" }));
  const policies = {
    Policies: links(token.NamespaceDefaultPolicyIDs),
    ServiceIdentities: [],
    NodeIdentities: [],
    TemplatedPolicies: [],
  };
  const lines = [
    ...grantTree(policies, token.ExpandedPolicies ?? []),
    ...roleTree({ ...token, Roles: links(token.NamespaceDefaultRoleIDs) }),
  ];
  const layer = "Authorizer Layer 1: Token Namespace's Defaults (Inherited) ===";
  return lines.length === 0 ? [] : [`=== Start of ${layer}`, ...lines, `=== End of ${layer}`];
}

/** A token with the rules of all its policies, roles and identities. */
export const expandedTokenFormat: RowFormat<ExpandedAclToken> = {
  shape: expandedAclTokenShape,
  pretty: (token, withMeta) => {
    const lines = [
      ...grantTree(token, token.ExpandedPolicies ?? []),
      ...roleTree(token),
      "=== End of Authorizer Layer 0: Token ===",
      ...defaultsTree(token),
      "=== Start of Authorizer Layer 2: Agent Configuration Defaults (Inherited) ===",
      "Description: Defaults of the queried agent for requests that match no rule above; other agents may differ",
      `Resolved By Agent: ${quoteGo(token.ResolvedByAgent)}`,
      "",
      `Default Policy: ${token.AgentACLDefaultPolicy}`,
      "\tDescription: Applies when no rule matches (default_policy in the agent's configuration)",
      "",
      `Down Policy: ${token.AgentACLDownPolicy}`,
      "\tDescription: Applies while the token cannot be resolved in the primary datacenter (down_policy in the agent's configuration)",
      "",
    ];
    return `${head(token, withMeta)}${lines.map((line) => `${line}\n`).join("")}`;
  },
};
