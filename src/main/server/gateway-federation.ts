/** WAN federation through mesh gateways. */
import type { Config } from "../../config/config.ts";
import { readFederationStates } from "../../state/mesh/federation-states.ts";
import { isCloudQuery } from "../../config/join-query.ts";
import type { Clock } from "../../lib/clock.ts";
import { parseIp } from "../../lib/ip.ts";
import type { Log } from "../../lib/log.ts";
import { parseHostPort, type Connection, type Net, type NetAddress } from "../../lib/net.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Rng } from "../../lib/rng.ts";
import type { RpcListener } from "../../rpc/rpc-server.ts";
import type { DialByName } from "../../rpc/rpc-pool.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { GatewayLocator } from "../../server/federation/gateway-locator.ts";
import { GatewayNet, noGateway, type RemoteServer } from "../../server/federation/gateway-net.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { rpcProtocolOf, rpcType } from "../../wire/rpc/rpc-type.ts";
import { resolveJoinAddresses } from "../gossip/cloud-join.ts";
import { fromBindAddress } from "../rpc-source.ts";
import type { RootContext } from "../../server/context.ts";

export interface FederationDeps {
  readonly config: Config;
  readonly net: Net;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly log: Log;
  /** Absent in tests without TLS, where gateways cannot be used. */
  readonly tls?: AgentTls;
}

export interface GatewayFederation {
  /** Transport of the WAN pool. */
  readonly net: GatewayNet;
  /** Dials servers of other datacenters for RPC. */
  readonly byName: DialByName;
  readonly locator: GatewayLocator;
  /** Discovers gateways through cloud auto-join, if configured, until disposed. */
  findGateways(): Disposable;
}

/** Placeholder for any server of the primary datacenter: an RFC 5737 documentation address. */
const anywhere = "192.0.2.2";

export function isFederatedByGateways({ settings, server }: Config): boolean {
  return server && settings.bool("connect.enable_mesh_gateway_wan_federation") === true;
}

/** Returns `undefined` unless federation through mesh gateways is enabled. */
export function openGatewayFederation(deps: FederationDeps): GatewayFederation | undefined {
  const { config, net, clock, tls } = deps;
  if (!isFederatedByGateways(config)) return undefined;

  const { datacenter, primaryDatacenter } = config;
  const rng = deps.rng.fork("gateways");
  const random = (limit: number): number => rng.below(limit);
  const locator = new GatewayLocator({ datacenter, primaryDatacenter, random });
  locator.configure(config.join.primaryGateways.filter((gateway) => !isCloudQuery(gateway)));

  const bound = fromBindAddress(net, config);
  const dial = async (to: RemoteServer, protocol: string, timeoutMs: number): Promise<Connection> => {
    const gateway = locator.pick(to.datacenter);
    if (gateway === undefined || tls === undefined) throw noGateway(to.datacenter);
    return tls.connectByName(bound, await resolved(net, gateway), { ...to, protocol, timeoutMs });
  };

  return {
    net: new GatewayNet({ net, clock, datacenter, dial }),
    byName: ({ name, datacenter: wanted = datacenter }, firstByte, timeoutMs) => {
      if (wanted === datacenter) return undefined;
      // Names from the WAN pool have a datacenter suffix.
      const suffix = `.${wanted}`;
      const node = name.endsWith(suffix) ? name.slice(0, -suffix.length) : name;
      return dial({ node, datacenter: wanted }, rpcProtocolOf(firstByte), timeoutMs);
    },
    locator,
    findGateways: () => findGateways(deps, locator),
  };
}

/** Resolves a gateway on each dial, since a configured hostname's address may change. */
async function resolved(net: Net, gateway: string): Promise<NetAddress> {
  const at = parseHostPort(gateway) ?? { host: gateway, port: defaultGatewayPort };
  if (parseIp(at.host) !== undefined) return at;
  const [host = at.host] = await net.resolve(at.host);
  return { host, port: at.port };
}

const defaultGatewayPort = 443;

/** Accepts gossip arriving through gateways, and tracks gateways from the federation states, until disposed. */
export function federateByGateways(
  { net, locator, findGateways: find }: GatewayFederation,
  rpcListener: Pick<RpcListener, "register">,
  { store: scope, restored }: Pick<RootContext, "store" | "restored">,
): Disposable {
  rpcListener.register(rpcType.gossipPackets, (connection) => net.takePackets(connection));
  rpcListener.register(rpcType.gossipStream, (connection) => net.takeStream(connection));
  let watching: Disposable | undefined;
  const check = (): void => {
    const watch = new WatchSet();
    const states = readFederationStates(scope.recording(watch)).value;
    locator.update(states.filter((state) => restored?.hasRow(state) !== true));
    watching = scope.watches.watch(watch, check);
  };
  check();
  const finding = find();
  return {
    [Symbol.dispose]: () => {
      finding[Symbol.dispose]();
      watching?.[Symbol.dispose]();
    },
  };
}

/** Polls cloud auto-join for the primary's gateways until its federation state is known. */
function findGateways({ config, clock, log }: FederationDeps, locator: GatewayLocator): Disposable {
  const ending = new AbortController();
  const { signal } = ending;
  const configured = config.join.primaryGateways;
  const find = async (): Promise<void> => {
    while (!signal.aborted && !locator.knowsPrimary) {
      const found = await resolveJoinAddresses({ clock, log, signal }, configured);
      if (found.length > 0) locator.configure(found);
      await pause(clock, config.join.primaryGatewaysIntervalMs, signal);
    }
  };
  if (configured.some(isCloudQuery)) {
    find().catch((error: unknown) => log.error("failed to find mesh gateways", { error: String(error) }));
  }
  return { [Symbol.dispose]: () => ending.abort() };
}

/** Returns the initial WAN join addresses. Secondary datacenters join the primary. */
export function federationJoin({ datacenter, primaryDatacenter }: Config): readonly string[] {
  return datacenter === primaryDatacenter ? [] : [`*.${primaryDatacenter}/${anywhere}`];
}
