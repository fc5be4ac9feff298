/** The `acl-bootstrap-reset` file in the data directory, with which an operator allows another ACL bootstrap. */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { coalesce } from "../../lib/async/coalesce.ts";
import type { BootstrapReset } from "../../server/context.ts";
import { ignoreMissing } from "./missing-file.ts";

export function openBootstrapReset(dataDir: string): BootstrapReset {
  const path = join(dataDir, "acl-bootstrap-reset");
  return {
    read: coalesce(() => readFile(path, "utf8").catch(ignoreMissing)),
    remove: () => rm(path, { force: true }),
  };
}
