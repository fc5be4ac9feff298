/** The stored auto-config response. Source: Consul's auto-config package, for the file's name and format. */
import { join } from "node:path";
import type { Config } from "../../config/config.ts";
import type { Clock } from "../../lib/clock.ts";
import { DecodeError, messageOf, unlessThrown } from "../../lib/errors.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import type { Log } from "../../lib/log.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { replaceFile } from "../../runtime/data/gossip-files.ts";
import { readOwnFile } from "../../runtime/data/own-file.ts";
import type { JsonValue } from "../../wire/schema/codec.ts";
import { AutoConfigResponse } from "../../wire/structs/auto-config.ts";

/** In the data directory. Consul reads and writes it too. */
const fileName = "auto-config.json";

interface LoadDeps {
  readonly config: Config;
  readonly clock: Clock;
  readonly log: Log;
}

/** Returns `undefined` if the file is absent, damaged or expired. Rejects with `FileError` if it cannot be read. */
export async function loadResponse({
  config,
  clock,
  log,
}: LoadDeps): Promise<AutoConfigResponse | undefined> {
  if (config.dataDir === undefined) return undefined;
  const path = join(config.dataDir, fileName);
  const text = await readOwnFile(path);
  if (text === undefined) return undefined;

  // The decoder's message is not logged, since it may quote a secret.
  const response = unlessThrown(DecodeError, () =>
    AutoConfigResponse.json.parse(parseExactJson(text) as JsonValue, ""),
  );
  if (!response?.Config || !response.Certificate) {
    log.warn("the stored auto-config response is damaged: requesting a new one", { path });
    return undefined;
  }
  if ((response.Certificate.ValidBefore ?? 0) <= clock.wallMs()) {
    log.warn("the stored auto-config certificate has expired: requesting a new one", { path });
    return undefined;
  }

  log.info("using the stored auto-config response", { path });
  return response;
}

/** Persists a response for the next start. Rejects with `FileError`. */
export async function storeResponse(config: Config, response: AutoConfigResponse): Promise<void> {
  if (config.dataDir === undefined) return;
  const path = join(config.dataDir, fileName);
  const text = `${JSON.stringify(AutoConfigResponse.json.render(response), undefined, 3)}\n`;
  try {
    await replaceFile(path, { aside: `${path}.tmp`, text, mode: 0o600 });
  } catch (cause) {
    throw new FileError(`cannot write ${path}: ${messageOf(cause)}`, { cause });
  }
}
