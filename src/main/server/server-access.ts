/** Wires a server's token resolution and its RPC client for the primary datacenter. */
import type { Access, AccessSettings } from "../../acl/access.ts";
import { RecordedAccess } from "../../acl/recorded-access.ts";
import { RemoteAccess } from "../../acl/remote-access.ts";
import { openBootstrapReset } from "../../runtime/data/bootstrap-reset.ts";
import { removeUsedReset } from "../../server/acl/bootstrap.ts";
import { ClusterAccess } from "../../server/freshness/cluster-access.ts";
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
import { AgentAccess, recoveryAuthorizer } from "../../agent/access/agent-access.ts";
import type { AgentTokens } from "../../agent/access/tokens.ts";

export interface AccessSources {
  readonly store: StateStore;
  readonly consensus: GatedConsensus;
  /** Calls servers of the primary datacenter, if that is another one. */
  readonly primary: Rpc | undefined;
  /** Returns this server's dispatcher, which is created later. */
  server(): Rpc;
}

type ServerAccessDeps = AccessDeps & { readonly tokens: Pick<AgentTokens, "of"> };

export function serverAccess(
  deps: ServerAccessDeps,
  { store, consensus, primary, server }: AccessSources,
): Pick<
  RootContext,
  | "access"
  | "localAccess"
  | "primary"
  | "roundRequests"
  | "replicationGuard"
  | "bootstrapReset"
  | "aclReplication"
> {
  const { config, clock, log, metrics, tokens } = deps;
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

  const local = new LocalAccess({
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
    access: new ClusterAccess({
      consensus,
      local,
      openLeaderAccess: () => leaderAccess(deps, settings, server()),
    }),
    localAccess: local,
    ...(secondary && { ...secondary, aclReplication: new AclReplicationTracker(clock) }),
    ...(bootstrapReset && { bootstrapReset }),
  };
}

/** Returns `localAccess`, with its permission checks recorded like all others. */
export function storedTokenAccess({ access, localAccess }: RootContext): Access | undefined {
  if (localAccess === undefined || access?.recorder === undefined) return localAccess;
  return new RecordedAccess(localAccess, access.recorder);
}

/** Resolves all tokens but the recovery token through a diverged server, which forwards each lookup to its leader. */
function leaderAccess(
  { clock, log, metrics, tokens }: ServerAccessDeps,
  settings: AccessSettings,
  server: Rpc,
): Access {
  const rpc: Rpc = {
    call: async (method, request, signal) => {
      // The dispatcher resolves the lookup's own token, and must find that lookup registered.
      await Promise.resolve();
      // Only this datacenter knows its local tokens. Its leader asks the primary one if necessary.
      return server.call(method, { ...request, Datacenter: settings.datacenter }, signal);
    },
  };

  // Losing the leader must not open a server that resolves its tokens itself when it is healthy.
  const downPolicy = settings.downPolicy === "allow" ? "extend-cache" : settings.downPolicy;
  const remote = new RemoteAccess({
    rpc,
    clock,
    log: log.named("acl"),
    settings: { ...settings, downPolicy },
    metrics,
    role: "server",
  });
  return new AgentAccess(remote, tokens);
}
