/** Applies the flags of a repeated `cluster init` or `cluster join` to a member. Needs no invitation. */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { notedAddress } from "../../config/address/detected-address.ts";
import type { Config } from "../../config/config.ts";
import { isAgentRunning, stopAgent } from "./local-agent.ts";
import { fileNames, readOptional, writeConfigFiles, type Machine } from "./machine.ts";
import { requireFreePorts, requireLocalAddress } from "./preflight.ts";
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
  const [before, after] = [loadWrittenConfig(machine).config, planned].map(
    ({ addresses, dataDir, nodeName }) => [addresses, dataDir, nodeName],
  );
  return !isDeepStrictEqual(before, after);
}

/** Returns whether it changed the node file. `servers` are the gossip addresses of the live servers. */
export async function updateNode(
  machine: Machine,
  given: Omit<NodePlan, "retryJoin">,
  servers: readonly string[],
): Promise<boolean> {
  const { previous, securityText = "" } = machine;
  const known = [...previous.strings("retry_join"), ...(await rememberedServers(machine))];
  const added = isAgentRunning(machine) || servers.some((one) => known.includes(one)) ? [] : servers;
  const plan = { ...given, isSameMachine: true, retryJoin: [...previous.strings("retry_join"), ...added] };
  const node = nodeSettings(machine, plan);
  // A user's file that sorts later would override a flag.
  const { bind: bind_addr, advertise: advertise_addr } = machine.flags;
  if ((bind_addr ?? advertise_addr) !== undefined) requireNoConflicts(machine, { bind_addr, advertise_addr });
  const text = await renderNodeFile(machine, plan);
  const { config } = previewConfig(machine, { [fileNames.node]: text, [fileNames.security]: securityText });
  await requireLocalAddress(config);
  // Unlike `nodeText`, the file still has a detected address that is gone.
  const stored = (await readOptional(machine, join(machine.configDir, fileNames.node))) ?? "";
  const hasMoved = notedAddress(text) !== notedAddress(stored);
  const usesOldAddress =
    hasMoved &&
    isAgentRunning(machine) &&
    !(await machine.host.canConnect(config.addresses.serfLanBind, probeTimeoutMs));
  if (usesOldAddress || needsRestart(machine, config)) {
    requireNoConflicts(machine, node);
    await stopAgent(machine);
    await requireFreePorts(config);
  } else if (added.length === 0 && !hasMoved) return false;
  await writeConfigFiles(machine, { [fileNames.node]: text });
  machine.out(`Updated ${fileNames.node}: ${config.nodeName} is at ${config.addresses.advertiseLan}.`);
  return true;
}
