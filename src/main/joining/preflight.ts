/** Checks of the machine, before anything is written or an invitation is used. */
import { join } from "node:path";
import { statusLeader } from "../../client/operator/status.ts";
import type { Config } from "../../config/config.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { hostPort } from "../../lib/net.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { isAgentRunning, openLocalApi, systemctl } from "./local-agent.ts";
import { packageDataDir, readOptional, SetupError, type Machine } from "./machine.ts";

export async function requireFreePorts({ addresses, server }: Config): Promise<void> {
  const { serfLanBind, serfWanBind, rpcBind, dns, http, https, grpc, grpcTls } = addresses;
  const udp = [serfLanBind, ...(server && serfWanBind !== undefined ? [serfWanBind] : []), ...dns];
  const apis = [...http, ...https, ...grpc, ...grpcTls].filter((one) => one.kind === "tcp");
  for (const at of [...udp, ...(server ? [rpcBind] : []), ...apis]) {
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

/** Only a warning, because a drop-in may already allow the directory. */
export function warnOfReadOnlyData({ hasUnit, dataDir, out }: Machine): void {
  if (!hasUnit || `${dataDir}/`.startsWith(`${packageDataDir}/`)) return;
  out(
    `Warning: the unit needs permission to write ${dataDir}. Unless it has that, add with "systemctl edit proconsul":`,
  );
  out(`  [Service]\n  ReadWritePaths=${JSON.stringify(dataDir)}`);
}

export function foreignData({ dataDir }: Machine): SetupError {
  return new SetupError(
    `${dataDir} holds another cluster's data. To give that up, stop the agent, and empty the directory`,
  );
}

async function hasGossiped(machine: Machine): Promise<boolean> {
  const { host, dataDir } = machine;
  const members = (await readOptional(machine, join(dataDir, "serf/local.snapshot"))) ?? "";
  const addresses = new Set(Array.from(members.matchAll(/^alive: .* (\S+)$/gmu), ([, address]) => address));
  if (addresses.size > 1) return true;
  // These would override the new gossip key and tokens.
  for (const name of ["serf/local.keyring", "serf/remote.keyring", "acl-tokens.json"])
    if (await host.files.exists(join(dataDir, name))) return true;
  return false;
}

/** Stops the package's unit if it was started before it had a cluster. Rejects for any other running agent. */
async function stopIdleAgent(machine: Machine, { addresses }: Config): Promise<void> {
  const running = new SetupError(`an agent is running on ${machine.dataDir}: stop it first`);
  const [listener] = addresses.http;
  if (!machine.hasUnit || listener === undefined) throw running;
  using api = await openLocalApi(machine, listener, "");
  const leader = await statusLeader(api.client).catch((error: unknown) => {
    throw error instanceof ProconsulError ? running : error;
  });
  if (leader !== "") throw foreignData(machine);
  await systemctl(machine, "stop");
}

/** Rejects unless the data directory is empty, or only an agent without a cluster has used it. */
export async function requireUnusedData(machine: Machine, config: Config): Promise<void> {
  const { host, dataDir } = machine;
  if (await hasGossiped(machine)) throw foreignData(machine);
  if (isAgentRunning(machine)) await stopIdleAgent(machine, config);
  if (await host.files.exists(join(dataDir, "raft"))) {
    using server = await host.openStoppedServer(dataDir);
    if ((server.report.Servers ?? []).length > 0) throw foreignData(machine);
  }
  // The time of that agent's last run would count against `server_rejoin_age_max`.
  await host.files.remove(join(dataDir, "server_metadata.json"));
}
