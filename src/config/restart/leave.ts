/** Decides whether an agent leaves the cluster when its supervisor restarts it. */
import type { Config } from "../config.ts";

/**
 * Never leaves where a stop would not. Otherwise an explicit setting wins. Without one, the agent stays a member unless
 * `loadNext` shows that it returns as another. `loadNext` resolves with `undefined` if that is unknown.
 */
export async function leavesAtRestart(
  config: Config,
  loadNext: () => Promise<Config | undefined>,
): Promise<boolean> {
  if (!config.leaveOnTerminate) return false;
  const skipsLeave = config.settings.bool("skip_leave_on_interrupt");
  if (skipsLeave !== undefined) return !skipsLeave;
  if (config.settings.bool("leave_on_terminate") === true) return true;
  const next = await loadNext();
  return next !== undefined && (identityOf(next) !== identityOf(config) || mayChangeCluster(config, next));
}

/** The old member would conflict with the new one, or linger as failed. */
function identityOf({ nodeName, nodeId, dataDir, datacenter, server, addresses }: Config): string {
  return JSON.stringify([nodeName, nodeId, dataDir, datacenter, server, addresses.serfLanAdvertise]);
}

/** An agent that has not left rejoins its former peers, and would merge their pool with the new one. */
function mayChangeCluster({ join: before }: Config, { join: after }: Config): boolean {
  return after.retryLan.length > 0 && !after.retryLan.some((address) => before.retryLan.includes(address));
}
