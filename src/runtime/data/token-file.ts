/** Persists tokens set through the HTTP API in `acl-tokens.json` in the data directory, as Consul does. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { TokenFile } from "../../agent/access/tokens.ts";
import { DurableDirectory } from "./durable-folder.ts";
import { ignoreMissing } from "./missing-file.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";

export function openTokenFile(dataDir: string): TokenFile {
  const path = join(dataDir, "acl-tokens.json");
  const folder = new DurableDirectory(dataDir);
  // Concurrent replacements could end in any order.
  const writer = new Semaphore(1);
  return {
    read: async () => (await readFile(path, "utf8").catch(ignoreMissing))?.trimEnd(),
    write: (text) =>
      writer.run(async () => {
        await folder.replace(path, text);
        await folder.flush();
      }),
  };
}
