import { dirname, join, resolve, sep } from "node:path";
import { interfaceOf, type DetectedAddress } from "../../config/address/detected-address.ts";
import type { HostNetwork } from "../../config/address/host-network.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { listNames } from "../../runtime/joining/files.ts";
import { fileNames, packageConfigDir } from "../joining/machine.ts";

interface Clone {
  readonly dataDir: string;
  readonly detected: DetectedAddress;
  readonly network: HostNetwork;
  readonly isServer: boolean;
}

/** Returns shell words for the agent's data and the files of the setup, without the user's configuration. */
async function copiedFiles(dataDir: string, configDir: string): Promise<string> {
  const list = async (folder: string): Promise<string[]> =>
    (await listNames(folder)).map((name) => join(folder, name));
  const holdsConfig = (path: string): boolean => `${configDir}${sep}`.startsWith(`${path}${sep}`);
  // The node ID moves with its folder, because the data directory has a file of that name.
  const own = [...Object.values(fileNames), dirname(fileNames.nodeId)].map((name) => join(configDir, name));
  const paths = await list(configDir);
  const tls = join(configDir, dirname(fileNames.ca));
  if (paths.includes(tls)) paths.push(...(await list(tls)));
  const data = holdsConfig(dataDir)
    ? (await list(dataDir)).filter((path) => !holdsConfig(path)).map(shellWord)
    : [`${shellWord(dataDir)}/*`];
  return [...new Set([...data, ...own.filter((path) => paths.includes(path)).map(shellWord)])].join(" ");
}

/** Returns the lines that say how to make a clone a machine of its own, or the successor of its original. */
export async function cloneRemedies(clone: Clone): Promise<readonly string[]> {
  const { dataDir, detected, network, isServer } = clone;
  const configDir = dirname(resolve(detected.file));
  const isPackage = configDir === packageConfigDir;
  const move = `mv ${await copiedFiles(resolve(dataDir), configDir)} "$(mktemp -d ${shellWord(`${resolve(dataDir)}.clone-XXXXXX`)})"`;
  const bind = `-bind=${interfaceOf(network, detected.current) === undefined ? "ADDRESS" : detected.current}`;
  const init = isPackage
    ? `sudo proconsul cluster init ${bind}`
    : `proconsul cluster init ${bind} -config-dir=${shellWord(configDir)}`;
  return [
    'To make it a machine of its own, stop its agent, move the copied files aside, and run "cluster join" with a new invitation and another -node:',
    `  ${isPackage ? `sudo sh -c ${shellWord(move)}` : move}`,
    "Then delete that directory: it holds the original's secrets.",
    ...(isServer ? ["Prefer that if there are other servers: this log may lack acknowledged entries."] : []),
    `To make it the successor, stop the original for good (the command does not check that), and ${isServer ? `run:\n  ${init}` : `repeat "cluster join" here with ${bind} and its former invitation or a new one.`}`,
  ];
}
