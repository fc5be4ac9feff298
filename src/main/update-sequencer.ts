/** Connects the numbering of an agent's catalog updates to the data directory and the LAN pool. */
import { UpdateSequencer } from "../agent/update-sequencer.ts";
import type { Log } from "../lib/log.ts";
import type { VersionGate } from "../wire/gossip/version-gate.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { features } from "../wire/gossip/features.ts";
import type { ProcessHost } from "./process-host.ts";

export function openUpdateSequencer(
  host: ProcessHost,
  { rpc, servers, log }: { readonly rpc: Rpc; readonly servers: VersionGate; readonly log: Log },
): Promise<Rpc> {
  return UpdateSequencer.open({
    rpc,
    log,
    uuid: host.uuid,
    file: host.openPrivateFile("update-sequence"),
    isSupported: () => servers.has(features.updateSequences),
  });
}
