/** JSON output shapes of the `acl` commands: the structs of Consul's Go client. Source: its `api` package, observed. */
import { goAny, goFlag, goList, goNumber, goPointer, goStruct, goText } from "./go-shape.ts";

const links = goList(goStruct({ ID: goText, Name: goText }));
const variables = goPointer(goStruct({ Name: goText }));
const identities = {
  "ServiceIdentities?": goList(goStruct({ ServiceName: goText, "Datacenters?": goList(goText) })),
  "NodeIdentities?": goList(goStruct({ NodeName: goText, Datacenter: goText })),
  "TemplatedPolicies?": goList(
    goStruct({ TemplateName: goText, "TemplateVariables?": variables, "Datacenters?": goList(goText) }),
  ),
} as const;
const indexes = { CreateIndex: goNumber, ModifyIndex: goNumber } as const;
const tenancy = { "Namespace?": goText, "Partition?": goText } as const;

const tokenHead = {
  ...indexes,
  "Name?": goText,
  AccessorID: goText,
  SecretID: goText,
  Description: goText,
  "Policies?": links,
  "Roles?": links,
  ...identities,
  Local: goFlag,
  "AuthMethod?": goText,
  "ExpirationTime?": goText,
  CreateTime: goText,
} as const;
const token = { ...tokenHead, "Hash?": goText, ...tenancy, "AuthMethodNamespace?": goText } as const;

export const aclTokenShape = goStruct(token);
/** In a list. */
export const aclTokenEntryShape = goStruct({
  ...tokenHead,
  Hash: goText,
  ...tenancy,
  "AuthMethodNamespace?": goText,
});

const policyHead = { ID: goText, Name: goText, Description: goText } as const;
const policyTail = { Datacenters: goList(goText), Hash: goText, ...indexes, ...tenancy } as const;
export const aclPolicyShape = goStruct({ ...policyHead, Rules: goText, ...policyTail });
export const aclPolicyEntryShape = goStruct({ ...policyHead, ...policyTail });

export const aclPolicyTemplateShape = goStruct({
  TemplateName: goText,
  Schema: goText,
  Template: goText,
  Description: goText,
});

export const aclRoleShape = goStruct({
  ...policyHead,
  "Policies?": links,
  ...identities,
  Hash: goText,
  ...indexes,
  ...tenancy,
});

export const expandedAclTokenShape = goStruct({
  ExpandedPolicies: goList(aclPolicyShape),
  ExpandedRoles: goList(aclRoleShape),
  NamespaceDefaultPolicyIDs: goList(goText),
  NamespaceDefaultRoleIDs: goList(goText),
  AgentACLDefaultPolicy: goText,
  AgentACLDownPolicy: goText,
  ResolvedByAgent: goText,
  ...token,
});

export const aclBindingRuleShape = goStruct({
  ID: goText,
  Description: goText,
  AuthMethod: goText,
  Selector: goText,
  BindType: goText,
  BindName: goText,
  "BindVars?": variables,
  ...indexes,
  ...tenancy,
});

const methodHead = {
  "MaxTokenTTL?": goText,
  Name: goText,
  Type: goText,
  "DisplayName?": goText,
  "Description?": goText,
  "TokenLocality?": goText,
} as const;
export const aclAuthMethodShape = goStruct({
  ...methodHead,
  Config: goAny,
  ...indexes,
  "NamespaceRules?": goList(goStruct({ "Selector?": goText, "BindNamespace?": goText })),
  ...tenancy,
  "TokenNameFormat?": goText,
});
export const aclAuthMethodEntryShape = goStruct({ ...methodHead, ...indexes, ...tenancy });
