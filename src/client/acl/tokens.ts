/** Token-specific operations: read self, clone, bootstrap and set agent tokens. */
import { call, send } from "../http/api.ts";
import { toAclToken, type AclToken } from "./rows.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";

/** Reads the client's own token. Rejects with status 403 if it is unknown. */
export function readOwnToken(client: HttpClient, options: ReadOptions = {}): Promise<AclToken> {
  return call(client, "GET /v1/acl/token/self", { ...options, to: toAclToken });
}

/** Clones a token. The agent supplies a description if `description` is "". */
export function cloneToken(client: HttpClient, accessor: string, description: string): Promise<AclToken> {
  const json = { Description: description };
  return call(client, "PUT /v1/acl/token/{accessor}/clone", { accessor, json, to: toAclToken });
}

/** Creates the initial management token with `secret`, or a random secret for "". */
export function bootstrapAcl(client: HttpClient, secret: string): Promise<AclToken> {
  const json = secret === "" ? undefined : { BootstrapSecret: secret };
  return call(client, "PUT /v1/acl/bootstrap", { json, to: toAclToken });
}

/** Maps agent token types to their API names. */
export const agentTokenUses = {
  default: "default",
  agent: "agent",
  recovery: "agent_recovery",
  replication: "replication",
  dns: "dns",
  config_file_service_registration: "config_file_service_registration",
} as const;
export type AgentTokenUse = keyof typeof agentTokenUses;

/** Sets an agent token; "" clears it. */
export async function setAgentToken(client: HttpClient, use: AgentTokenUse, token: string): Promise<void> {
  await send(client, "PUT /v1/agent/token/{kind}", { kind: agentTokenUses[use], json: { Token: token } });
}
