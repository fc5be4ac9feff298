/** Wires a server's token resolution and its RPC client for the primary datacenter. */
import { RemoteAccess } from "../../acl/remote-access.ts";
import { openBootstrapReset } from "../../runtime/data/bootstrap-reset.ts";
import { removeUsedReset } from "../../server/acl/bootstrap.ts";
import { LocalAccess } from "../../server/acl/local-access.ts";
import { trackCatchUp } from "../../server/catching-up.ts";
import type { RootContext } from "../../server/context.ts";
import { AclReplicationTracker } from "../../server/acl/replication/status.ts";
import { ReplicationGuard } from "../../server/federation/guard/guard.ts";
import { WriteThrough } from "../../server/federation/write-through.ts";
import type { StateStore } from "../../state/store/store.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { accessSettings, type AccessDeps } from "../access-control.ts";
import type { GatedConsensus } from "../../fsm/propose.ts";
import { recoveryAuthorizer } from "../../agent/access/agent-access.ts";
import type { AgentTokens } from "../../agent/access/tokens.ts";

export interface AccessSources {
  readonly store: StateStore;
  readonly consensus: GatedConsensus;
  /** Calls servers of the primary datacenter, if that is another one. */
  readonly primary: Rpc | undefined;
}

export function serverAccess(
  { config, clock, log, metrics, tokens }: AccessDeps & { readonly tokens: Pick<AgentTokens, "of"> },
  { store, consensus, primary }: AccessSources,
): Pick<
  RootContext,
  "access" | "primary" | "roundRequests" | "replicationGuard" | "bootstrapReset" | "aclReplication"
> {
  const settings = accessSettings(config);
  const remote =
    settings &&
    primary &&
    new RemoteAccess({
      rpc: primary,
      clock,
      log: log.named("acl"),
      settings,
      metrics,
      role: "server",
      retention: store.retention,
    });

  const writing = primary && new WriteThrough({ primary, clock, onAclWrite: () => remote?.invalidate() });
  const secondary = writing && {
    primary: writing,
    roundRequests: writing.requests,
    replicationGuard: new ReplicationGuard({
      store,
      consensus,
      clock,
      log: log.named("leader.replication"),
      primary: writing,
      primaryDatacenter: config.primaryDatacenter,
    }),
  };
  if (settings === undefined) return { ...secondary };

  const access = new LocalAccess({
    store,
    clock,
    settings,
    metrics,
    recovery: { secret: () => tokens.of("agent_recovery"), authorizer: recoveryAuthorizer(config.nodeName) },
    hasCaughtUp: trackCatchUp(consensus),
    ...(remote === undefined ? {} : { primary: remote }),
  });

  const bootstrapReset = config.dataDir === undefined ? undefined : openBootstrapReset(config.dataDir);
  if (bootstrapReset !== undefined) removeUsedReset({ store, log }, bootstrapReset);

  return {
    access,
    ...(secondary && { ...secondary, aclReplication: new AclReplicationTracker(clock) }),
    ...(bootstrapReset && { bootstrapReset }),
  };
}
