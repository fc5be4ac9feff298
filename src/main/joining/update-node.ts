/** Applies the flags of a repeated `cluster init` or `cluster join` to a member. Needs no invitation. */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { apiRoute } from "../../client/http/route.ts";
import { notedAddress } from "../../config/address/detected-address.ts";
import type { Config } from "../../config/config.ts";
import { hostPort } from "../../lib/net.ts";
import { flatten } from "./file-findings.ts";
import { advertisedAddress, isAgentRunning, stopAgent, tryLocalRequests } from "./local-agent.ts";
import { fileNames, readOptional, writeConfigFiles, type Machine } from "./machine.ts";
import { isWildcard, requireFreePorts, requireLocalAddress } from "./preflight.ts";
import {
  loadWrittenConfig,
  nodeSettings,
  previewConfig,
  renderNodeFile,
  requireNoConflicts,
  type NodePlan,
} from "./settings.ts";
import { probeTimeoutMs, rememberedServers } from "./survivors.ts";

export function needsRestart(machine: Machine, planned: Config): boolean {
  // A default in the node file overrides a user's file that sorts earlier, until it is left out.
  const contested = machine.userFiles
    .flatMap(({ tree }) => flatten(tree).map(([key]) => key))
    .filter((key) => key !== "retry_join" && machine.previous.at(key) !== undefined);
  const [before, after] = [loadWrittenConfig(machine).config, planned].map(
    ({ addresses, dataDir, nodeName, settings }) => [
      addresses,
      dataDir,
      nodeName,
      contested.map((key) => settings.at(key)),
    ],
  );
  return !isDeepStrictEqual(before, after);
}

async function runsAt(
  machine: Machine,
  { serfLanBind, advertiseLan }: Config["addresses"],
): Promise<boolean> {
  return isWildcard(serfLanBind)
    ? (await advertisedAddress(machine)) === advertiseLan
    : machine.host.canConnect(serfLanBind, probeTimeoutMs);
}

/** Returns whether it changed the node file. `servers` are the gossip addresses of the servers. */
export async function updateNode(
  machine: Machine,
  given: Omit<NodePlan, "retryJoin">,
  servers: readonly string[],
): Promise<boolean> {
  const { previous, securityText = "" } = machine;
  const known = [...previous.strings("retry_join"), ...(await rememberedServers(machine))];
  const own = hostPort(loadWrittenConfig(machine).config.addresses.serfLanAdvertise);
  const others = servers.filter((one) => one !== own);
  const findsServers =
    others.length === 0 ||
    others.some((one) => known.includes(one)) ||
    (await tryLocalRequests(machine, [apiRoute("GET /v1/agent/ready")]));
  const added = findsServers ? [] : others;
  const plan = { ...given, isSameMachine: true, retryJoin: [...previous.strings("retry_join"), ...added] };
  const node = nodeSettings(machine, plan);

  // A user's file that sorts later would override a flag.
  const { bind: bind_addr, advertise: advertise_addr } = machine.flags;
  const hasUserAddress = (machine.user.at("bind_addr") ?? machine.user.at("advertise_addr")) !== undefined;
  if ((bind_addr ?? advertise_addr) !== undefined && hasUserAddress) {
    requireNoConflicts(machine, { bind_addr, advertise_addr });
  }

  const text = await renderNodeFile(machine, plan);
  const { config } = previewConfig(machine, { [fileNames.node]: text, [fileNames.security]: securityText });
  await requireLocalAddress(config);

  // Unlike `nodeText`, the file still has a detected address that is gone.
  const stored = (await readOptional(machine, join(machine.configDir, fileNames.node))) ?? "";
  const hasMoved = notedAddress(text) !== notedAddress(stored);
  // An agent reads `retry_join` and its address only at its start.
  const isOutdated =
    isAgentRunning(machine) && (added.length > 0 || (hasMoved && !(await runsAt(machine, config.addresses))));
  if (isOutdated || needsRestart(machine, config)) {
    requireNoConflicts(machine, node);
    await requireFreePorts(config, loadWrittenConfig(machine).config);
    await stopAgent(machine);
    await requireFreePorts(config);
  } else if (added.length === 0 && !hasMoved) return false;

  await writeConfigFiles(machine, { [fileNames.node]: text });
  machine.out(`Updated ${fileNames.node}: ${config.nodeName} is at ${config.addresses.advertiseLan}.`);
  return true;
}
