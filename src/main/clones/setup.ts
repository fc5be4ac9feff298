import { join } from "node:path";
import { findDetectedAddress } from "../../config/address/detected-address.ts";
import { isAgentRunning } from "../joining/local-agent.ts";
import { fileNames, readOptional, type Machine } from "../joining/machine.ts";
import { previewConfig } from "../joining/settings.ts";
import { requireNoOriginal } from "./original.ts";

/** Makes the agent's check for `cluster init` and `cluster join`, before they change a file or use an invitation. */
export async function refuseClone(machine: Machine): Promise<void> {
  const { host, flags, user, configDir, dataDir, nodeText = "", securityText } = machine;
  const name = join(configDir, fileNames.node);
  const text = (await readOptional(machine, name)) ?? "";
  const detected = findDetectedAddress([{ name, text, format: "hcl" }], host.network);
  if (detected === undefined || securityText === undefined) return;
  const { config } = previewConfig(machine, {
    [fileNames.node]: nodeText,
    [fileNames.security]: securityText,
  });
  await requireNoOriginal({
    config,
    dataDir,
    detected,
    network: host.network,
    hasBindFlag: (flags.bind ?? user.text("bind_addr")) !== undefined,
    isAgentRunning: isAgentRunning(machine),
    owner: machine.account,
  });
}
