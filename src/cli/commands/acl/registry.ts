/** ACL commands. Each module is imported lazily, when one of its commands runs. */
import type { RegistryEntry } from "../../registry-entry.ts";

export const aclCommands: readonly RegistryEntry[] = [
  {
    name: "acl auth-method create",
    synopsis: "Creates an auth method",
    load: async () => (await import("./auth-method.ts")).authMethodCreateCommand,
  },
  {
    name: "acl auth-method delete",
    synopsis: "Deletes an auth method",
    load: async () => (await import("./auth-method.ts")).authMethodDeleteCommand,
  },
  {
    name: "acl auth-method list",
    synopsis: "Lists auth methods",
    load: async () => (await import("./auth-method.ts")).authMethodListCommand,
  },
  {
    name: "acl auth-method read",
    synopsis: "Shows an auth method",
    load: async () => (await import("./auth-method.ts")).authMethodReadCommand,
  },
  {
    name: "acl auth-method update",
    synopsis: "Updates an auth method",
    load: async () => (await import("./auth-method.ts")).authMethodUpdateCommand,
  },
  {
    name: "acl binding-rule create",
    synopsis: "Creates a binding rule",
    load: async () => (await import("./binding-rule.ts")).bindingRuleCreateCommand,
  },
  {
    name: "acl binding-rule delete",
    synopsis: "Deletes a binding rule",
    load: async () => (await import("./binding-rule.ts")).bindingRuleDeleteCommand,
  },
  {
    name: "acl binding-rule list",
    synopsis: "Lists binding rules",
    load: async () => (await import("./binding-rule.ts")).bindingRuleListCommand,
  },
  {
    name: "acl binding-rule read",
    synopsis: "Shows a binding rule",
    load: async () => (await import("./binding-rule.ts")).bindingRuleReadCommand,
  },
  {
    name: "acl binding-rule update",
    synopsis: "Updates a binding rule",
    load: async () => (await import("./binding-rule.ts")).bindingRuleUpdateCommand,
  },
  {
    name: "acl bootstrap",
    synopsis: "Creates the initial management token",
    load: async () => (await import("./bootstrap.ts")).aclBootstrapCommand,
  },
  {
    name: "acl explain",
    synopsis: "Explains why a token is allowed or denied a request",
    load: async () => (await import("./explain.ts")).aclExplainCommand,
  },
  {
    name: "acl policy create",
    synopsis: "Creates a policy",
    load: async () => (await import("./policy.ts")).policyCreateCommand,
  },
  {
    name: "acl policy delete",
    synopsis: "Deletes a policy",
    load: async () => (await import("./policy.ts")).policyDeleteCommand,
  },
  {
    name: "acl policy list",
    synopsis: "Lists policies",
    load: async () => (await import("./policy.ts")).policyListCommand,
  },
  {
    name: "acl policy read",
    synopsis: "Shows a policy",
    load: async () => (await import("./policy.ts")).policyReadCommand,
  },
  {
    name: "acl policy update",
    synopsis: "Changes a policy",
    load: async () => (await import("./policy.ts")).policyUpdateCommand,
  },
  {
    name: "acl record show",
    synopsis: "Prints a least-privilege policy from a recording",
    load: async () => (await import("./record.ts")).aclRecordShowCommand,
  },
  {
    name: "acl record start",
    synopsis: "Starts recording the permissions that a token uses",
    load: async () => (await import("./record.ts")).aclRecordStartCommand,
  },
  {
    name: "acl record stop",
    synopsis: "Ends a recording",
    load: async () => (await import("./record.ts")).aclRecordStopCommand,
  },
  {
    name: "acl role create",
    synopsis: "Creates a role",
    load: async () => (await import("./role.ts")).roleCreateCommand,
  },
  {
    name: "acl role delete",
    synopsis: "Deletes a role",
    load: async () => (await import("./role.ts")).roleDeleteCommand,
  },
  {
    name: "acl role list",
    synopsis: "Lists roles",
    load: async () => (await import("./role.ts")).roleListCommand,
  },
  {
    name: "acl role read",
    synopsis: "Shows a role",
    load: async () => (await import("./role.ts")).roleReadCommand,
  },
  {
    name: "acl role update",
    synopsis: "Changes a role",
    load: async () => (await import("./role.ts")).roleUpdateCommand,
  },
  {
    name: "acl set-agent-token",
    synopsis: "Sets a token on a running agent",
    load: async () => (await import("./set-agent-token.ts")).setAgentTokenCommand,
  },
  {
    name: "acl templated-policy list",
    synopsis: "Lists templated policies",
    load: async () => (await import("./templated-policy.ts")).templateListCommand,
  },
  {
    name: "acl templated-policy preview",
    synopsis: "Shows the policy that a template yields",
    load: async () => (await import("./templated-policy.ts")).templatePreviewCommand,
  },
  {
    name: "acl templated-policy read",
    synopsis: "Shows a templated policy",
    load: async () => (await import("./templated-policy.ts")).templateReadCommand,
  },
  {
    name: "acl token clone",
    synopsis: "Copies a token",
    load: async () => (await import("./token.ts")).tokenCloneCommand,
  },
  {
    name: "acl token create",
    synopsis: "Creates a token",
    load: async () => (await import("./token.ts")).tokenCreateCommand,
  },
  {
    name: "acl token delete",
    synopsis: "Deletes a token",
    load: async () => (await import("./token.ts")).tokenDeleteCommand,
  },
  {
    name: "acl token list",
    synopsis: "Lists tokens",
    load: async () => (await import("./token.ts")).tokenListCommand,
  },
  {
    name: "acl token read",
    synopsis: "Shows a token",
    load: async () => (await import("./token.ts")).tokenReadCommand,
  },
  {
    name: "acl token update",
    synopsis: "Changes a token",
    load: async () => (await import("./token-update.ts")).tokenUpdateCommand,
  },
  {
    name: "login",
    synopsis: "Logs in through an auth method",
    load: async () => (await import("../login/login.ts")).loginCommand,
  },
  {
    name: "logout",
    synopsis: "Destroys a token created by login",
    load: async () => (await import("../login/logout.ts")).logoutCommand,
  },
];
