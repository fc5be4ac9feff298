/** Serves the operator's metrics provider scripts as one UI file. */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import type { UiFile, UiFiles } from "../../http/ui/files.ts";
import { coalesce } from "../../lib/async/coalesce.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { decodeText } from "../../lib/text/text-file.ts";

/** Consul's name for the combined script. */
export const providerScript = "assets/compiled-metrics-providers.js";

/** Omits the path, because the endpoint is unauthenticated. */
class ProviderScriptError extends ProconsulError {
  readonly code = "provider-script";
  constructor() {
    super("A script of ui_config.metrics_provider_files cannot be read; see the agent's log");
  }
}

/** Extends `files` with the scripts at `paths()`, read on each request. */
export function withProviderScripts(files: UiFiles, paths: () => readonly string[], log: Log): UiFiles {
  const combine = coalesce(async () => {
    const parts: string[] = [];
    for (const path of paths()) parts.push(`// ${basename(path)}\n\n${await textAt(path, log)}\n\n`);
    return textFile(parts.join(""));
  });
  return { find: (name) => (name === providerScript && paths().length > 0 ? combine() : files.find(name)) };
}

async function textAt(path: string, log: Log): Promise<string> {
  try {
    return decodeText(await readFile(path));
  } catch (error) {
    log.error("cannot read a script of ui_config.metrics_provider_files", { path, error: messageOf(error) });
    throw new ProviderScriptError();
  }
}

function textFile(text: string): UiFile {
  return {
    version: createHash("sha256").update(text).digest("hex").slice(0, 16),
    read: () => Promise.resolve({ body: text }),
    text: () => Promise.resolve(text),
  };
}
