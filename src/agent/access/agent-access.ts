/**
 * ACL resolution for the agent's own endpoints. Resolves the recovery token locally and all others through the servers.
 */
import type { Access, AccessSettings, Urgency } from "../../acl/access.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import type { AclRecorder } from "../../acl/recorder.ts";
import { ruleAuthorizer } from "../../acl/rules/authorizer.ts";
import type { RuleSet } from "../../acl/rules/rule-set.ts";
import type { AgentTokens } from "./tokens.ts";

export class AgentAccess implements Access {
  readonly settings: AccessSettings;
  readonly recorder?: AclRecorder;
  readonly #servers: Access;
  readonly #tokens: Pick<AgentTokens, "of">;
  readonly #recovery: Authorizer;

  constructor(servers: Access, tokens: Pick<AgentTokens, "of">) {
    this.settings = servers.settings;
    if (servers.recorder !== undefined) this.recorder = servers.recorder;
    this.#servers = servers;
    this.#tokens = tokens;
    this.#recovery = recoveryAuthorizer(servers.settings.nodeName);
  }

  authorizerNow(secret: string, urgency?: Urgency): Authorizer | undefined {
    return this.#isRecovery(secret) ? this.#recovery : this.#servers.authorizerNow(secret, urgency);
  }

  async authorizer(secret: string): Promise<Authorizer> {
    return this.#isRecovery(secret) ? this.#recovery : this.#servers.authorizer(secret);
  }

  expire(namespace: string, validSecret: string): void {
    this.#servers.expire?.(namespace, validSecret);
  }

  forDiagnosis(): Access | undefined {
    const access = this.#servers.forDiagnosis?.();
    return access && new AgentAccess(access, this.#tokens);
  }

  #isRecovery(secret: string): boolean {
    return secret !== "" && secret === this.#tokens.of("agent_recovery");
  }
}

/** Grants write on this agent and read on all nodes. */
export function recoveryAuthorizer(nodeName: string): Authorizer {
  const rules: RuleSet = {
    rules: [
      { resource: "agent", scope: "exact", name: nodeName, level: "write" },
      { resource: "node", scope: "prefix", name: "", level: "read" },
    ],
  };
  const accessor = `agent-recovery:${nodeName}`;
  return ruleAuthorizer({
    accessor,
    policies: [{ id: accessor, name: accessor, rules }],
    defaultPolicy: "deny",
    keyListPolicy: false,
  });
}
