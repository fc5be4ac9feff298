import { dirname, join, resolve } from "node:path";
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

/** Returns the lines that say how to make a clone a machine of its own, or the successor of its original. */
export async function cloneRemedies({
  dataDir,
  detected,
  network,
  isServer,
}: Clone): Promise<readonly string[]> {
  const configDir = dirname(resolve(detected.file));
  const isPackage = configDir === packageConfigDir;
  const own = new Set(Object.values(fileNames).map((name) => name.replace(/\/.*/u, "")));
  const names = (await listNames(configDir)).filter((name) => own.has(name)).toSorted();
  const files = names.map((name) => shellWord(join(configDir, name))).join(" ");
  const move = `mv ${shellWord(dataDir)}/* ${files} "$(mktemp -d ${shellWord(`${resolve(dataDir)}.clone-XXXXXX`)})"`;
  const bind = `-bind=${interfaceOf(network, detected.current) === undefined ? "ADDRESS" : detected.current}`;
  const init = isPackage
    ? `sudo proconsul cluster init ${bind}`
    : `proconsul cluster init ${bind} -config-dir=${shellWord(configDir)}`;
  return [
    'To make it a machine of its own, stop its agent, move the copied files aside, and run "cluster join" with a new invitation and another -node:',
    `  ${isPackage ? `sudo sh -c ${shellWord(move)}` : move}`,
    "Take back any certificates of your own from there, and delete that directory: it holds the original's secrets.",
    `To make it the successor, stop the original for good, and ${isServer ? `run:\n  ${init}` : `repeat "cluster join" here with ${bind}.`}`,
  ];
}
