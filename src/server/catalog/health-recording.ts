/** Turns the health history on while all Raft peers keep it, and off, which discards it, while one does not. */
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { healthHistoryKey, isRecordingHealth } from "../../state/catalog/health-history.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import { services, catalogTopics } from "../../state/catalog/tables.ts";
import { features } from "../../wire/gossip/features.ts";

export function healthRecording(context: RootContext, log: Log): LeaderRoutine {
  const { store, consensus } = context;
  return leaderController(context, {
    intervalMs: 10_000,
    settle: async (scope) => {
      // The catalog's entry of a server changes when it joins or leaves.
      scope.dependOn(services.indexTopic("byName", "consul"));
      scope.dependOn(catalogTopics.nodesOf("consul"));
      const older = context.consensus.gate.findOlder(features.healthHistory);
      if (isRecordingHealth(store) === (older === undefined)) return;
      if (older !== undefined) {
        log.warn("discarding the health history, because a Raft peer does not keep it", { server: older });
      }
      const Entry = SystemMetadataEntry.make({ Key: healthHistoryKey, Value: "true" });
      const Op = older === undefined ? "upsert" : "delete";
      await propose(consensus, systemMetadataCommand, SystemMetadataRequest.make({ Op, Entry }));
    },
    failed: (error) => log.warn("failed to start or stop the health history", { error: messageOf(error) }),
  });
}
