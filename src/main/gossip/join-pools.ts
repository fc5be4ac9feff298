/** Joins the configured pools in the background. */
import { missesPeers, rediscoverServers, type RediscoveryOptions } from "../../agent/servers/rediscovery.ts";
import { noServersToJoin, retryJoin } from "../../agent/servers/retry-join.ts";
import type { Config } from "../../config/config.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort, parseHostPort } from "../../lib/net.ts";
import { parseServer } from "../../wire/gossip/agent-tags.ts";
import type { AgentCore } from "../agent-core.ts";
import type { ProcessHost } from "../process-host.ts";
import { trackKnownServers } from "./known-servers.ts";
import { LanSources } from "./lan-sources.ts";
import { GossipError } from "../../gossip/node/gossip-error.ts";
import { resolveJoinAddresses } from "./cloud-join.ts";
import { federationJoin, isFederatedByGateways } from "../server/gateway-federation.ts";

export interface JoinDeps {
  readonly config: Config;
  readonly core: Pick<AgentCore, "pools" | "consensus" | "knownServers" | "pendingRestore">;
  readonly host: Pick<ProcessHost, "clock" | "openPrivateFile">;
  readonly log: Log;
  /** Called when the LAN pool is joined, or there is nothing to join. */
  joined(): void;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
  /** Aborting stops joining without an error. */
  readonly signal: AbortSignal;
}

/**
 * Joins all pools. With `retry_join`, it keeps rejoining lost servers until `signal` aborts. Rejects
 * with `JoinExhaustedError` when the attempts for a pool run out.
 */
export async function joinPools(joining: JoinDeps): Promise<void> {
  const { config, core, host, log, signal } = joining;
  const restored = core.pendingRestore?.();
  if (restored !== undefined) {
    // A quarantined server has finished its start, and must not use up `retry_max`.
    joining.joined();
    await restored;
  }

  const { clock } = host;
  const { join } = config;
  const { wan } = core.pools;
  const deps = { clock, log };
  const isFederated = isFederatedByGateways(config);
  const find = (addresses: readonly string[]): Promise<readonly string[]> =>
    resolveJoinAddresses({ clock, log, signal }, addresses);

  await Promise.all([
    joinLanPool(joining, () => find(join.retryLan)),
    retryJoin(
      deps,
      {
        addresses: wan === undefined ? [] : isFederated ? federationJoin(config) : join.retryWan,
        intervalMs: isFederated
          ? Math.min(join.primaryGatewaysIntervalMs, join.retryWanIntervalMs)
          : join.retryWanIntervalMs,
        attemptsMax: join.retryWanAttemptsMax,
        find,
        join: (addresses) =>
          announced(log, {
            pool: "WAN",
            addresses,
            join: () => wan?.join(addresses, true) ?? Promise.resolve(0),
          }),
      },
      signal,
    ),
  ]);
}

async function joinLanPool(
  joining: JoinDeps,
  findConfigured: () => Promise<readonly string[]>,
): Promise<void> {
  const { config, core, host, log, signal } = joining;
  const { clock } = host;
  const { lan } = core.pools;
  const { retryLan, retryLanIntervalMs: intervalMs, retryLanAttemptsMax: attemptsMax } = config.join;

  using known = await trackKnownServers({ config, lan, log, file: host.openPrivateFile("known-servers") });
  const joined = (): void => {
    if (signal.aborted) return;
    known.joined();
    joining.joined();
  };
  if (retryLan.length === 0) return joined();

  const join = (addresses: readonly string[], problems: readonly string[] = []): Promise<number> =>
    addresses.length + problems.length === 0
      ? Promise.reject(new GossipError(noServersToJoin))
      : announced(log, { pool: "LAN", addresses, join: () => lan.join(addresses, true, problems) });

  // A changed `retry_join` is an instruction, like an explicit join.
  let rejoining = known.isChanged ? lan.rejoin() : undefined;
  // A server without a leader needs every peer.
  const joinAll = async (): Promise<number> => {
    rejoining ??= lan.rejoin();
    return join([...new Set([...(await findConfigured()), ...known.addresses()])]);
  };

  const isSoleServer = (): boolean => core.consensus?.status().servers.length === 1;
  using sources = new LanSources({ config, lan, known, clock, signal, isSoleServer, findConfigured, join });
  // Only after a failure: two sources at once could merge two clusters.
  const orConfigServers = async (error: unknown): Promise<number> => {
    const addresses = signal.aborted ? [] : await findConfigServers(joining);
    if (addresses.length === 0) throw error;
    return join(addresses);
  };
  const joinOne = (): Promise<number> => sources.join().catch(orConfigServers);

  // Only an attempt that needs the cloud queries expands them.
  const retry = { addresses: retryLan, intervalMs, attemptsMax, find: () => Promise.resolve(retryLan) };
  const joinChanged = async (): Promise<number> => join(await findConfigured()).catch(orConfigServers);
  await retryJoin({ clock, log }, { ...retry, join: known.isChanged ? joinChanged : joinOne }, signal);
  joined();

  await rediscoverServers(clock, serversOf(joining, config.server ? joinAll : joinOne), signal);
}

/** Returns the gossip addresses of `auto_config.server_addresses` that `retry_join` lacks. */
async function findConfigServers({ config, host, log, signal }: JoinDeps): Promise<readonly string[]> {
  if (config.settings.bool("auto_config.enabled") !== true) return [];
  const { configServers, retryLan } = config.join;
  // The addresses have RPC ports. New servers probably gossip on the port of the stored ones.
  const ports = retryLan.map((text) => parseHostPort(text)?.port ?? config.ports.serfLan);

  const found = await resolveJoinAddresses({ clock: host.clock, log, signal }, configServers);
  const addresses = found.flatMap((text) => {
    const name = parseHostPort(text)?.host ?? text.replace(/^\[|\]$/gu, "");
    return ports.map((port) => hostPort({ host: name, port }));
  });
  return [...new Set(addresses)].filter((address) => !retryLan.includes(address));
}

/** Builds the options with which a client rejoins when it knows no server, and a server when it misses peers. */
function serversOf(
  { config, core, random }: JoinDeps,
  join: (addresses: readonly string[]) => Promise<number>,
): RediscoveryOptions {
  const { lan } = core.pools;
  return {
    addresses: config.join.retryLan,
    intervalMs: config.join.retryLanIntervalMs,
    lacksServers: () => {
      const status = core.consensus?.status();
      if (status === undefined) return core.knownServers() === 0;
      const alive = lan.members().filter((one) => one.status === "alive" && parseServer(one) !== undefined);
      return missesPeers(status, { aliveCount: alive.length, bootstrapExpect: config.bootstrapExpect });
    },
    poolSize: () => lan.members().filter(({ status }) => status === "alive").length,
    onServerLost: (lost) =>
      lan.onMember(({ kind, member }) => {
        if (kind !== "join" && kind !== "update" && parseServer(member) !== undefined) lost();
      }),
    join,
    random,
  };
}

async function announced(
  log: Log,
  {
    pool,
    addresses,
    join,
  }: {
    readonly pool: "LAN" | "WAN";
    readonly addresses: readonly string[];
    readonly join: () => Promise<number>;
  },
): Promise<number> {
  log.info(`(${pool}) joining`, { [`${pool.toLowerCase()}_addresses`]: addresses.join(" ") });
  try {
    const count = await join();
    log.info(`(${pool}) joined`, { number_of_nodes: count });
    return count;
  } catch (error) {
    log.warn(`(${pool}) couldn't join`, { number_of_nodes: 0, error: String(error) });
    throw error;
  }
}
