/** Builds the ACL components from the configuration: settings, agent tokens and token resolution. */
import { AgentTokens } from "../agent/access/tokens.ts";
import type { Access, AccessSettings } from "../acl/access.ts";
import { RecordedAccess } from "../acl/recorded-access.ts";
import { AclRecorder } from "../acl/recorder.ts";
import { RemoteAccess, type RemoteAccessDeps } from "../acl/remote-access.ts";
import type { Config } from "../config/config.ts";
import type { TokenSecrets } from "../domain/agent-tokens.ts";
import type { Clock } from "../lib/clock.ts";
import type { Log } from "../lib/log.ts";
import type { Retention } from "../lib/retention/retention.ts";
import { openPrivateFile } from "../runtime/data/private-file.ts";
import type { Metrics } from "../lib/metrics.ts";

/** Returns `undefined` if ACLs are disabled. */
export function accessSettings(config: Config): AccessSettings | undefined {
  const { acl, datacenter, primaryDatacenter, nodeName } = config;
  if (!acl.enabled) return undefined;
  return {
    datacenter,
    primaryDatacenter,
    nodeName,
    defaultPolicy: acl.defaultPolicy,
    downPolicy: acl.downPolicy,
    keyListPolicy: acl.keyListPolicy,
    tokenReplication: acl.tokenReplication,
    ttlMs: { token: acl.tokenTtlMs, policy: acl.policyTtlMs, role: acl.roleTtlMs },
  };
}

/** Loads the agent's tokens, including persisted ones. */
export async function openTokens(config: Config, configured: TokenSecrets, log: Log): Promise<AgentTokens> {
  const isPersisted = config.acl.tokenPersistence && config.dataDir !== undefined;
  const tokens = new AgentTokens(
    configured,
    isPersisted ? openPrivateFile(config.dataDir, "acl-tokens.json") : undefined,
  );
  await tokens.load(log);
  return tokens;
}

export interface AccessDeps {
  readonly config: Config;
  readonly clock: Clock;
  readonly log: Log;
  readonly retention?: Retention | undefined;
  readonly metrics: Metrics;
}

/** `access` is absent if ACLs are disabled. */
export interface Accessible {
  readonly access?: Access;
}

/** Creates a client agent's token resolver, which queries the servers. */
export function clientAccess(
  { config, clock, log, metrics, retention }: AccessDeps,
  servers: Pick<RemoteAccessDeps, "rpc" | "outages">,
): Accessible {
  const settings = accessSettings(config);
  if (settings === undefined) return {};
  return {
    access: new RemoteAccess({
      ...servers,
      clock,
      log: log.named("acl"),
      settings,
      metrics,
      role: "client",
      retention,
    }),
  };
}

/** Wraps `access` with an ACL recorder. */
export function withRecorder<T extends Accessible>(
  { access, ...others }: T,
  clock: Clock,
): Omit<T, "access"> & { readonly access?: RecordedAccess } {
  return access === undefined
    ? others
    : { ...others, access: new RecordedAccess(access, new AclRecorder(clock)) };
}
