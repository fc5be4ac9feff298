/** Protects the operator's files in the configuration directory from a machine's first setup. */
import { join } from "node:path";
import { isTrustedSigner } from "../../../runtime/tls/signing-authority.ts";
import { asideName } from "../local-log.ts";
import { fileNames, namingFile, readOptional, SetupError, type Machine } from "../machine.ts";

/** Rejects if the cluster's CA key would replace a key that the operator's settings use. */
export async function requireFreeKeyPath(machine: Machine): Promise<void> {
  const { host, configDir, securityText } = machine;
  const has = (name: string): Promise<boolean> => host.files.exists(join(configDir, name));
  const userFile = namingFile(machine, fileNames.caKey);
  if (securityText !== undefined || userFile === undefined) return;
  if (!(await has(fileNames.caKey)) || (await has(fileNames.ca))) return;
  throw new SetupError(
    `${userFile} names ${join(configDir, fileNames.caKey)}, where the cluster's CA key belongs. Rename that key in both places, or put its certificate in ${fileNames.ca} if it is the cluster's CA`,
  );
}

/** Rejects an existing CA certificate without its key, with which the first server could not start. */
export async function requireAuthorityKey(machine: Machine): Promise<void> {
  const certPath = join(machine.configDir, fileNames.ca);
  const cert = await readOptional(machine, certPath);
  if (cert === undefined) return;

  const keyPath = join(machine.configDir, fileNames.caKey);
  if (isTrustedSigner((await readOptional(machine, keyPath)) ?? "", cert, [cert])) return;
  throw new SetupError(
    `${certPath} would become the cluster's CA, but ${keyPath} is missing or matches no CA in it. Put its key there, or rename the certificate to get a new CA`,
  );
}

/** Renames the files that `planned` would replace with other content, unless an earlier setup has completed. */
export async function moveReplacedAside(
  machine: Machine,
  planned: Readonly<Record<string, string>>,
): Promise<void> {
  const { host, out, configDir, securityText, nodeText } = machine;
  if (securityText !== undefined) return;

  for (const [name, text] of Object.entries(planned)) {
    // An interrupted setup has written the other files.
    if (nodeText !== undefined && name !== fileNames.ca && name !== fileNames.caKey) continue;
    const path = join(configDir, name);
    const found = await readOptional(machine, path);
    if (found === undefined || found.trim() === text.trim()) continue;
    const target = `${path}.${asideName(machine)}`;
    await host.files.rename(path, target);
    out(`Moved the existing ${name} to ${target}.`);
  }
}
