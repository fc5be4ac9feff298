/** Persists a small file with secrets in the data directory. */
import { join } from "node:path";
import type { PrivateFile } from "../../agent/files.ts";
import { DurableDirectory } from "./durable-folder.ts";
import { readOwnFile } from "./own-file.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";

export function openPrivateFile(
  dataDir: string,
  name:
    | "acl-tokens.json"
    | "update-sequence"
    | "server-certificate.pem"
    | "known-servers"
    | "cluster-id"
    | "index-floor"
    | "restored-targets"
    | "skipped-commands",
): PrivateFile {
  const path = join(dataDir, name);
  const folder = new DurableDirectory(dataDir);
  // Concurrent replacements could end in any order.
  const writer = new Semaphore(1);
  return {
    read: async () => (await readOwnFile(path))?.trimEnd(),
    write: (text) =>
      writer.run(async () => {
        await folder.replace(path, text);
        await folder.flush();
      }),
  };
}
