/** Writers of ACL objects. Their routes have no check-and-set. */
import type { AclAuthMethod, AclBindingRule, AclPolicy, AclRole, AclToken } from "../../client/acl/rows.ts";
import {
  aclAuthMethods,
  aclBindingRules,
  aclCreate,
  aclDelete,
  aclFindNamed,
  aclPolicies,
  aclRead,
  aclRoles,
  aclTokens,
  aclUpdate,
  aclUpdateWithoutName,
  type AclKind,
  type AclRequest,
} from "../../client/acl/store.ts";
import { templateLabel } from "../../client/acl/templates.ts";
import { cloneToken } from "../../client/acl/tokens.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { renderRules, renderStoredGrants } from "../model/acl/grants.ts";
import { methodDraftOf } from "../model/acl/method-draft.ts";
import { requireUnchanged, type Resource } from "../writes/resource.ts";
import type { Writer } from "../writes/writer.ts";

function routesOf<Row extends object>(
  kind: AclKind<Row, unknown>,
  keyOf: (row: Row) => string,
  update = (agent: HttpClient, row: AclRequest<Row>, current: Row): Promise<Row> =>
    aclUpdate(agent, kind, { key: keyOf(current), row }),
): Pick<Resource<Row>, "store" | "remove"> {
  return {
    store: (agent, edited, current) => {
      // The servers compute these, and keep a token's secret.
      const row = {
        ...edited,
        Hash: "",
        SecretID: "",
        CreateIndex: undefined,
        ModifyIndex: undefined,
      } as AclRequest<Row>;
      return current === undefined ? aclCreate(agent, kind, row) : update(agent, row, current);
    },
    remove: async (agent, current) => {
      await aclDelete(agent, kind, keyOf(current));
      return true;
    },
  };
}

const renderHead = ({ Name, Description }: Pick<AclRole, "Name" | "Description">): string =>
  `# name: ${Name}\n# description: ${Description}\n`;

export const policy: Resource<AclPolicy> = {
  identify: ({ Name, Namespace }) => ({
    name: Name,
    namespace: Namespace,
    reach: "global",
    usesAgentPrimary: true,
  }),
  render: (row) => renderHead(row) + renderRules(row.Rules, row.Datacenters),
  find: (agent, { ID, Name }) =>
    ID === "" ? aclFindNamed(agent, aclPolicies, { name: Name }) : aclRead(agent, aclPolicies, { key: ID }),
  ...routesOf(aclPolicies, ({ ID }) => ID),
};

export const role: Resource<AclRole> = {
  identify: ({ Name, Namespace }) => ({
    name: Name,
    namespace: Namespace,
    reach: "global",
    usesAgentPrimary: true,
  }),
  render: (row) => renderHead(row) + renderStoredGrants(row),
  find: (agent, { ID, Name }) =>
    ID === "" ? aclFindNamed(agent, aclRoles, { name: Name }) : aclRead(agent, aclRoles, { key: ID }),
  ...routesOf(aclRoles, ({ ID }) => ID),
};

export const token: Resource<AclToken> = {
  identify: ({ Name, Description, AccessorID, Namespace, Local }) => ({
    name: Name || Description || AccessorID,
    namespace: Namespace,
    reach: Local ? "agent" : "global",
    usesAgentPrimary: true,
  }),
  render: (row) => renderHead(row) + renderStoredGrants(row),
  // Tokens may share a name.
  withId: (row, AccessorID) => ({ ...row, AccessorID }),
  find: async (agent, { AccessorID }) =>
    AccessorID === "" ? undefined : aclRead(agent, aclTokens, { key: AccessorID }),
  ...routesOf(
    aclTokens,
    ({ AccessorID }) => AccessorID,
    (agent, row, { AccessorID: key, Name }) =>
      Name !== "" && row.Name === ""
        ? aclUpdateWithoutName(agent, { key, row })
        : aclUpdate(agent, aclTokens, { key, row }),
  ),
};

export const tokenClone: Writer<AclToken, undefined, AclToken> = {
  identify: (seen) => token.identify(seen),
  write: async (agent, seen) => {
    await requireUnchanged(agent, token, seen);
    return cloneToken(agent, seen.AccessorID, "");
  },
};

export const authMethod: Resource<AclAuthMethod> = {
  identify: ({ Name, Namespace }) => ({ name: Name, namespace: Namespace, reach: "datacenter" }),
  render: methodDraftOf,
  find: async (agent, { Name }) => (Name === "" ? undefined : aclRead(agent, aclAuthMethods, { key: Name })),
  ...routesOf(aclAuthMethods, ({ Name }) => Name),
};

const renderBinding = ({ BindType, BindName, BindVars }: AclBindingRule): string =>
  `${BindType} ${templateLabel({ TemplateName: BindName, TemplateVariables: BindVars })}`;

export const bindingRule: Resource<AclBindingRule> = {
  identify: (row) => ({
    name: `binding-rule (${renderBinding(row)})`,
    namespace: row.Namespace,
    reach: "datacenter",
  }),
  render: (row) => `Selector: ${row.Selector}\nBind: ${renderBinding(row)}\nDescription: ${row.Description}`,
  find: async (agent, { ID }) => (ID === "" ? undefined : aclRead(agent, aclBindingRules, { key: ID })),
  ...routesOf(aclBindingRules, ({ ID }) => ID),
};
