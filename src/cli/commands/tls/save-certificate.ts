/** Saves a certificate and its key to files. */
import { orFail, type CommandContext } from "../../command.ts";
import type { CertificatePair } from "../../host.ts";
import { writeAtomic } from "../../write-atomic.ts";

/** File names of a certificate and its key. */
export interface CertificateNames {
  readonly cert: string;
  readonly key: string;
}

const publicMode = 0o666;
const secretMode = 0o600;

/** Writes both files, the key owner-only, and prints their names. Fails with `CommandFailure`. */
export async function saveCertificate(
  { host, out }: Pick<CommandContext, "host" | "out">,
  pair: CertificatePair,
  names: CertificateNames,
): Promise<void> {
  const save = async (name: string, text: string, mode: number): Promise<void> => {
    await orFail(writeAtomic(host, name, { text, mode }), (reason) => reason);
    out(`==> Saved ${name}`);
  };
  await save(names.cert, pair.cert, publicMode);
  await save(names.key, pair.key, secretMode);
}
