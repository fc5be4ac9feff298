/** Keeps the health history in the newest mode that all Raft peers have. A step back discards it. */
import { healthRecordingKeys } from "../../domain/well-known-names.ts";
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { recordingMode, type RecordingMode } from "../../state/catalog/health-history.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import type { VersionGate } from "../../wire/gossip/version-gate.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import { services, catalogTopics } from "../../state/catalog/tables.ts";
import { features } from "../../wire/gossip/features.ts";

export function healthRecording(context: RootContext, log: Log): LeaderRoutine {
  const { store, consensus } = context;
  const write = (Op: string, Key: string): Promise<unknown> => {
    const Entry = SystemMetadataEntry.make({ Key, Value: "true" });
    return propose(consensus, systemMetadataCommand, SystemMetadataRequest.make({ Op, Entry }));
  };

  return leaderController(context, {
    intervalMs: 1_000,
    settle: async (scope) => {
      // The catalog's entry of a server changes when it joins or leaves.
      scope.dependOn(services.indexTopic("byName", "consul"));
      scope.dependOn(catalogTopics.nodesOf("consul"));
      const current = recordingMode(store);
      const { mode, older } = commonMode(consensus.gate, current);
      if (mode === current) return;
      if (older !== undefined && current !== "off") {
        log.warn("discarding the health history, because a Raft peer does not keep it", { server: older });
      }

      // The new key comes first: a gap between two modes would discard the history.
      if (mode !== "off") await write("upsert", healthRecordingKeys[mode]);
      for (const [other, key] of Object.entries(healthRecordingKeys)) {
        if (other !== mode && getSystemMetadata(store, key) !== undefined) await write("delete", key);
      }
    },
    failed: (error) => log.warn("failed to start or stop the health history", { error: messageOf(error) }),
  });
}

/** Returns the newest mode that all Raft peers have, and a peer that lacks the next one. */
function commonMode(gate: VersionGate, current: RecordingMode): { mode: RecordingMode; older?: string } {
  const withoutHistory = gate.findOlder(features.healthHistory);
  if (withoutHistory !== undefined) return { mode: "off", older: withoutHistory };
  const withoutErasure = gate.findOlder(features.bareChanges);
  if (withoutErasure !== undefined) return { mode: "permanent", older: withoutErasure };
  // A peer of unknown version may be older, and the switch would then cost the history.
  return { mode: current === "permanent" && !gate.has(features.bareChanges) ? current : "erasable" };
}
