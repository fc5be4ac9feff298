/** Tokens, policies, roles and auth methods. */
export const acl = `
[ACLToken ACLTokenExpanded ACLTokenListStub aclBootstrapResponse ACLRole BootstrapRequest]
ID: Same as 'SecretID', for older clients.
SecretID: Secret that requests present. Generated if omitted.
BootstrapSecret: Secret ID for the management token. Generated if omitted.
Name: Name of the token.
Policies: Linked policies, by ID or name.
Roles: Linked roles, by ID or name.
ServiceIdentities: Services whose usual permissions it grants.
NodeIdentities: Nodes whose usual permissions it grants.
TemplatedPolicies: Policy templates with their variables.
Local: True if the token is valid only in this datacenter.
AuthMethod: Auth method that created the token.
ExpirationTime: Time at which the token expires.
ExpirationTTL: Lifetime of a new token; sets 'ExpirationTime'.
CreateTime: Time at which the token was created.
ExpandedPolicies: All policies that apply to the token.
ExpandedRoles: All roles that apply to the token.
AuthMethodNamespace: Namespace of the auth method, for a token outside the default namespace.
NamespaceDefaultPolicyIDs: Default policies of the token's namespace.
NamespaceDefaultRoleIDs: Default roles of the token's namespace.
AgentACLDefaultPolicy: Default policy of the resolving agent.
AgentACLDownPolicy: Down policy of the resolving agent.
ResolvedByAgent: Agent that resolved the token.

[ACLPolicy ACLPolicyListStub ACLRole ACLTokenPolicyLink ACLServiceIdentity ACLNodeIdentity ACLTemplatedPolicy ACLTemplatedPolicyResponse]
ID: UUID, assigned by the servers.
Name: Unique name.
Rules: ACL rules in HCL or JSON.
Datacenters: Datacenters in which it applies; empty means all.
NodeName: Name of the node.
TemplateID: ID of the template.
TemplateName: Name of the template, such as 'builtin/service'.
TemplateVariables: Values of the template's variables.
Schema: JSON schema of the variables.
Template: Rules with placeholders.

[ACLTemplatedPolicyVariables]
Name: Name of the service, node or gateway to fill in.

[ACLAuthMethod ACLAuthMethodListStub ACLBrowserMethod ACLBindingRule ACLLoginParams ACLOIDCAuthURLRequest ACLOIDCAuthURLResponse ACLOIDCCallbackRequest]
ID: UUID of the binding rule, assigned by the servers.
Name: Unique name of the auth method.
Type: Type of the auth method, such as 'kubernetes', 'jwt' or 'oidc'.
Kind: Provider whose logo the web UI shows; empty for others.
DisplayName: Name to show in the web UI.
MaxTokenTTL: Lifetime of the tokens that it creates.
TokenLocality: 'local' or 'global'.
NamespaceRules: The first rule that matches a login selects the namespace of its token.
TokenNameFormat: Template for the names of the tokens that it creates.
Config: Settings, which depend on the type.
AuthMethod: Name of the auth method.
Selector: Filter expression on the identity; empty matches all.
BindType: Kind of grant, such as 'service', 'node' or 'role'.
BindName: Name to bind; may interpolate the identity's values.
BindVars: Variables of a templated policy.
BearerToken: Credential that the auth method verifies.
RedirectURI: URL to which the provider sends the browser back.
ClientNonce: Random value that must be the same in both steps of the login.
AuthURL: URL of the provider's login page.
State: The 'state' parameter of the provider's redirect.
Code: The 'code' parameter of the provider's redirect.

[ACLAuthMethodNamespaceRule]
Selector: Filter expression that selects logins; empty for all.
BindNamespace: Namespace of their tokens. It may contain variables.

[ACLAuthorizationRequest ACLAuthorizationResponse ACLExplainQuestion ACLExplanation ACLVerdict ACLNote ACLNamedRule ACLRecording]
TargetNamespace: Namespace of the resource, if it is not the token's.
Resource: Resource type, such as 'key' or 'service'.
Segment Name: Name of the resource.
Access: Access level, such as 'read' or 'write'.
Allow: True if the token has the permission.
Right: Permission, such as 'key:write'.
Prefix: Asks about every name with this prefix.
Method: Method of an HTTP request to explain.
Path: Path of an HTTP request to explain.
Asked: The question as text.
Allowed: 'yes', 'no', or 'partly' if only some names are allowed.
DefaultPolicy: Policy that applies if no rule matches.
Rights: One verdict per required permission.
Names: 'one': exactly this name; 'all': every name with this prefix; 'any': at least one such name.
DecidedBy: The deciding rule; absent if the default policy decides.
MissingRules: Minimal rules that would allow it.
BeyondNamespace: True if only a policy of the default namespace may have those rules, and the token is of another.
InTheWay: Deny rules that take precedence and must be removed first.
Rule: Text of the rule.
PolicyID: ID of the rule's policy.
PolicyName: Name of the rule's policy.
Running: True while the recording runs.
Nodes: Agents that record.
Missing: Agents whose records are missing.
Dropped: Number of permission checks that were not kept.
Rules: Minimal policy that covers the allowed checks.
Notes: The recorded permission checks.

[ACLNote]
Allowed: True if the permission was granted.

[ACLReplicationStatus]
Running: True if replication runs.
SourceDatacenter: Datacenter from which ACLs are replicated.
ReplicationType: 'policies', or 'tokens' if tokens are replicated too.
ReplicatedIndex: Last replicated index of the policies.
ReplicatedRoleIndex: Last replicated index of the roles.
ReplicatedTokenIndex: Last replicated index of the tokens.
LastSuccess: Time of the last successful round.
LastError: Time of the last failed round.
LastErrorMessage: Error of the last failed round.
`;
