/** Checks of the machine, before anything is written, an invitation is used, or the agent starts. */
import { join } from "node:path";
import type { Config } from "../../config/config.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { hostPort, type NetAddress } from "../../lib/net.ts";
import { readOwnFile } from "../../runtime/data/own-file.ts";
import { markerPath } from "../../runtime/etcd/marker.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { stopAgent } from "./local-agent.ts";
import { foreignData, type LocalLog, type LogIdentity } from "./local-log.ts";
import { packageDataDir, SetupError, type Machine } from "./machine.ts";

function listenersOf({ addresses, server }: Config): Record<"tcp" | "udp", readonly NetAddress[]> {
  const { serfLanBind, serfWanBind, rpcBind, dns, http, https, grpc, grpcTls } = addresses;
  const udp = [serfLanBind, ...(server && serfWanBind !== undefined ? [serfWanBind] : []), ...dns];
  const apis = [...http, ...https, ...grpc, ...grpcTls].filter((one) => one.kind === "tcp");
  return { udp, tcp: [...udp, ...(server ? [rpcBind] : []), ...apis] };
}

export function isWildcard({ host }: NetAddress): boolean {
  return host === "0.0.0.0" || host === "::";
}

function overlaps(a: NetAddress, b: NetAddress): boolean {
  return a.port === b.port && (a.host === b.host || isWildcard(a) || isWildcard(b));
}

/** Skips the listeners of the `running` agent, so that a taken port is found before that agent stops. */
export async function requireFreePorts(config: Config, running?: Config): Promise<void> {
  const { tcp, udp } = listenersOf(config);
  const held = running === undefined ? [] : listenersOf(running).tcp;
  for (const at of tcp.filter((one) => !held.some((other) => overlaps(one, other)))) {
    try {
      await (await systemNet.listen(at, (connection) => connection.destroy())).close();
      if (udp.includes(at)) (await systemNet.bindUdp(at, () => undefined)).close();
    } catch (cause) {
      if (!(cause instanceof NetworkError)) throw cause;
      const remedy =
        'Check -bind, stop the program that has the port, or set "ports" in a configuration file.';
      throw new SetupError(`the agent cannot listen on ${hostPort(at)}: ${cause.message}\n${remedy}`, {
        cause,
      });
    }
  }
}

/** Works beside a running agent, so that a mistyped address does not stop it. */
export async function requireLocalAddress({
  addresses: {
    serfLanBind: { host },
  },
}: Config): Promise<void> {
  try {
    (await systemNet.bindUdp({ host, port: 0 }, () => undefined)).close();
  } catch (cause) {
    if (!(cause instanceof NetworkError)) throw cause;
    throw new SetupError(
      `the agent cannot listen on ${host}: ${cause.message}\nCheck -bind: bring that address up, or give -bind one of this machine's addresses.`,
      { cause },
    );
  }
}

/** Rejects if a configured server would start with Raft, while its cluster's log is in `engine`. */
export async function requireEngine({ host, user, configDir, dataDir }: Machine, engine = ""): Promise<void> {
  if (engine !== "" && user.text("consensus") !== engine && !(await host.files.exists(markerPath(dataDir)))) {
    throw new SetupError(
      `this server cannot join yet: the cluster keeps its log in ${engine}. Put the other servers' "consensus" and "${engine}" settings in a file in ${configDir}, and repeat the command`,
    );
  }
}

/** Only a warning, because a drop-in may already allow the directory. */
export function warnOfReadOnlyData({ hasUnit, dataDir, out }: Machine): void {
  if (!hasUnit || `${dataDir}/`.startsWith(`${packageDataDir}/`)) return;
  out(
    `Warning: the unit needs permission to write ${dataDir}. Unless it has that, add with "systemctl edit proconsul":`,
  );
  out(`  [Service]\n  ReadWritePaths=${JSON.stringify(dataDir)}`);
}

async function hasGossiped(machine: Machine): Promise<boolean> {
  const { host, dataDir } = machine;
  const members = (await readOwnFile(join(dataDir, "serf/local.snapshot"))) ?? "";
  const addresses = new Set(Array.from(members.matchAll(/^alive: .* (\S+)$/gmu), ([, address]) => address));
  if (addresses.size > 1) return true;
  // These would override the new gossip key and tokens.
  for (const name of ["serf/local.keyring", "serf/remote.keyring", "acl-tokens.json"]) {
    if (await host.files.exists(join(dataDir, name))) return true;
  }
  return false;
}

/** Rejects unless the data directory is empty, or only an agent without a cluster has used it. Stops that agent. */
export async function requireUnusedData(
  machine: Machine,
  log: LocalLog,
  inviting?: LogIdentity,
): Promise<void> {
  const { host, dataDir } = machine;
  // Only rejects: the log of a running agent is uncertain.
  if (!machine.hasUnit) await stopAgent(machine);
  if (log.kind !== "none" || (await hasGossiped(machine))) throw foreignData(machine, log, inviting);
  await stopAgent(machine);
  // The time of that agent's last run would count against `server_rejoin_age_max`.
  await host.files.remove(join(dataDir, "server_metadata.json"));
}
