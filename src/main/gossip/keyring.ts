/** Loads a gossip pool's initial keyring. */
import { DecodeError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { openKeyringFile, readTextIfExists } from "../../runtime/data/gossip-files.ts";
import { Keyring, parseKeyringFile, renderKeyringFile } from "../../wire/gossip/keyring.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";

export interface KeyringStart {
  /** `encrypt` of the configuration, in base64. */
  readonly configured: string | undefined;
  /** Path of the keyring file; `undefined` disables persistence. */
  readonly path: string | undefined;
  readonly log: Log;
}

/**
 * Loads the keyring file if it exists. Otherwise uses the configured key and writes the file. Returns `undefined` if
 * the pool is not encrypted.
 */
export async function openKeyring({ configured, path, log }: KeyringStart): Promise<Keyring | undefined> {
  const key = configured === undefined ? undefined : fromBase64(configured);
  const stored =
    path === undefined ? undefined : await readKeyringFile(path, { mayDoWithout: key !== undefined, log });
  if (stored !== undefined) return stored;
  if (key === undefined) return undefined;
  const keyring = Keyring.of([key]);
  if (path !== undefined) await openKeyringFile(path).write(renderKeyringFile(keyring));
  return keyring;
}

/**
 * Reads the keyring file. Returns `undefined` if it is missing, or if it is damaged (a power loss may leave it empty)
 * and a configured key can replace it. A damaged file is saved with the suffix `.damaged`.
 */
async function readKeyringFile(
  path: string,
  { mayDoWithout, log }: { readonly mayDoWithout: boolean; readonly log: Log },
): Promise<Keyring | undefined> {
  const text = await readTextIfExists(path);
  if (text === undefined) return undefined;
  try {
    return parseKeyringFile(text);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    if (!mayDoWithout) throw new DecodeError(`${path}: ${error.message}`, { cause: error });
    const aside = `${path}.damaged`;
    await openKeyringFile(aside).write(text);
    log.warn("keyring file is damaged, using the key provided with -encrypt", {
      path,
      error: error.message,
      kept_as: aside,
    });
    return undefined;
  }
}
