/** The ACL tokens that an agent holds, with the configuration key of each. */
export const tokenKeys = {
  default: "acl.tokens.default",
  agent: "acl.tokens.agent",
  agent_recovery: "acl.tokens.agent_recovery",
  replication: "acl.tokens.replication",
  config_file_service_registration: "acl.tokens.config_file_service_registration",
  dns: "acl.tokens.dns",
  initial_management: "acl.tokens.initial_management",
  external_checks: "external_checks.token",
} as const;

export type TokenKind = keyof typeof tokenKeys;
export const tokenKinds = Object.keys(tokenKeys) as readonly TokenKind[];

export type TokenSecrets = Readonly<Partial<Record<TokenKind, string>>>;
