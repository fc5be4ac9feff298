/** Joins the configured pools in the background. */
import { missesPeers, rediscoverServers, type RediscoveryOptions } from "../../agent/servers/rediscovery.ts";
import { retryJoin } from "../../agent/servers/retry-join.ts";
import type { Config } from "../../config/config.ts";
import type { Log } from "../../lib/log.ts";
import { parseServer } from "../../wire/gossip/agent-tags.ts";
import type { AgentCore } from "../agent-core.ts";
import type { ProcessHost } from "../process-host.ts";
import { trackKnownServers } from "./known-servers.ts";
import { resolveJoinAddresses } from "./cloud-join.ts";
import { federationJoin, isFederatedByGateways } from "../server/gateway-federation.ts";

export interface JoinDeps {
  readonly config: Config;
  readonly core: AgentCore;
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
  const { config, core, host, log, joined, signal } = joining;
  const { clock } = host;
  const { join } = config;
  const { lan, wan } = core.pools;
  const deps = { clock, log };
  const isFederated = isFederatedByGateways(config);
  const find = (addresses: readonly string[]): Promise<readonly string[]> =>
    resolveJoinAddresses({ clock, log, signal }, addresses);
  using known =
    join.rejoinAfterLeave && join.retryLan.length > 0
      ? await trackKnownServers({ config, lan, log, file: host.openPrivateFile("known-servers") })
      : undefined;
  const findLan = async (addresses: readonly string[]): Promise<readonly string[]> => {
    const found = await find(addresses);
    return found.length > 0 ? found : (known?.addresses() ?? []);
  };
  const joinLan = (addresses: readonly string[]): Promise<number> =>
    announced(log, { pool: "LAN", addresses, join: () => joinEither(lan, addresses, known?.addresses()) });
  await Promise.all([
    retryJoin(
      deps,
      {
        addresses: join.retryLan,
        intervalMs: join.retryLanIntervalMs,
        attemptsMax: join.retryLanAttemptsMax,
        find: findLan,
        join: joinLan,
      },
      signal,
    ).then(() => {
      if (signal.aborted) return undefined;
      joined();
      return rediscoverServers(
        clock,
        serversOf(joining, async (addresses) => joinLan(await find(addresses))),
        signal,
      );
    }),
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

/** Joins both lists at once, because each dead address takes a timeout. Rejects with the error of `configured`. */
function joinEither(
  lan: AgentCore["pools"]["lan"],
  configured: readonly string[],
  known: readonly string[] = [],
): Promise<number> {
  const joining = lan.join(configured, true);
  const others = known.filter((address) => !configured.includes(address));
  return others.length === 0 ? joining : Promise.any([joining, lan.join(others, true)]).catch(() => joining);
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
