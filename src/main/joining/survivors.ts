/** Looks for running servers of the cluster that `cluster init` is about to create again. */
import { join } from "node:path";
import type { Config } from "../../config/config.ts";
import { isCloudQuery } from "../../config/join-query.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { hostPort, parseHostPort } from "../../lib/net.ts";
import { readOwned } from "../../runtime/joining/files.ts";
import { readRestoreMarker } from "../../runtime/joining/restore-marker.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { readKnownVoters } from "../../runtime/raft-store/known-voters.ts";
import { SetupError, type Machine } from "./machine.ts";
import { survivorRemedy } from "../../domain/joining/remedies.ts";

export const probeTimeoutMs = 2_000;

/** Leaves out the gossip snapshot, which does not tell servers from clients. */
export async function rememberedServers({ dataDir }: Machine): Promise<readonly string[]> {
  const lines = (await readOwned(join(dataDir, "known-servers")))?.split("\n") ?? [];
  return [
    ...(readKnownVoters(dataDir) ?? []),
    ...((await readRestoreMarker(dataDir))?.formerServers ?? []),
    ...lines.filter((line) => parseHostPort(line) !== undefined),
  ];
}

export async function hasLiveVoter({ host }: Machine, addresses: readonly string[]): Promise<boolean> {
  const voters = addresses.flatMap((address) => parseHostPort(address) ?? []);
  return (await Promise.all(voters.map((to) => host.canConnect(to, probeTimeoutMs)))).includes(true);
}

/** Rejects if another machine accepts a connection at one of the addresses. The keys of `sources` name their origin. */
export async function requireNoSurvivor(
  { host }: Machine,
  { addresses, ports, nodeName }: Config,
  sources: Readonly<Record<string, readonly string[]>>,
): Promise<void> {
  const own = [addresses.rpcAdvertise, addresses.serfLanAdvertise].map(hostPort);
  const probe = async (source: string, address: string): Promise<void> => {
    const { host: name, port } = parseHostPort(address) ?? { host: address, port: ports.serfLan };
    const ips = await systemNet.resolve(name).catch((error: unknown) => {
      if (error instanceof NetworkError) return [];
      throw error;
    });

    for (const to of ips.map((ip) => ({ host: ip, port }))) {
      if (!own.includes(hostPort(to)) && (await host.canConnect(to, probeTimeoutMs))) {
        throw new SetupError(
          `the agent at ${hostPort(to)}, from ${source}, is running. No file has changed.\n${survivorRemedy(nodeName)}`,
        );
      }
    }
  };

  await Promise.all(
    Object.entries(sources).flatMap(([source, list]) =>
      list.filter((address) => !isCloudQuery(address)).map((address) => probe(source, address)),
    ),
  );
}
