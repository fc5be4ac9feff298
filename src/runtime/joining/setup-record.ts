/** The file in which `cluster init` and `cluster join` record their progress. */
import { join } from "node:path";
import { readOwned } from "./files.ts";

export const setupRecordName = "cluster-setup";

export async function hasSetupRecord(dataDir: string): Promise<boolean> {
  return (await readOwned(join(dataDir, setupRecordName))) !== undefined;
}
