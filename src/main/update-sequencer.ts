/** Connects the numbering of an agent's catalog updates to the data directory and the LAN pool. */
import { UpdateSequencer } from "../agent/update-sequencer.ts";
import type { Config } from "../config/config.ts";
import type { Log } from "../lib/log.ts";
import { openPrivateFile } from "../runtime/data/private-file.ts";
import { systemUuid } from "../runtime/random.ts";
import type { VersionGate } from "../wire/gossip/version-gate.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { features } from "../wire/gossip/features.ts";

export function openUpdateSequencer(
  { dataDir }: Config,
  { rpc, servers, log }: { readonly rpc: Rpc; readonly servers: VersionGate; readonly log: Log },
): Promise<Rpc> {
  return UpdateSequencer.open({
    rpc,
    log,
    uuid: systemUuid,
    file: dataDir === undefined ? undefined : openPrivateFile(dataDir, "update-sequence"),
    isSupported: () => servers.has(features.updateSequences),
  });
}
