/** Gives a cluster of several servers its ID (R21). A lone server's first entry carries one already. */
import { pause } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { serversFormQuorum, type ConsensusStatus } from "../../ports/consensus.ts";
import { features } from "../../wire/gossip/features.ts";
import type { SurveyedServer } from "../../wire/structs/quorum.ts";
import type { RootContext } from "../context.ts";
import type { Survey } from "./clock-steps.ts";
import { LeaderRoutine } from "./leader-routine.ts";

const retryMs = 1_000;

/** Runs until the cluster has an ID. */
export function clusterIdAssignment(
  { consensus, clock }: Pick<RootContext, "consensus" | "clock">,
  { log, survey }: { readonly log: Log; readonly survey: Survey },
): LeaderRoutine {
  const lacksId = (): boolean => consensus.status().clusterId === undefined;
  const assign = async (): Promise<void> => {
    const surveyed = await survey();
    const ids = peerClusterIds(consensus.status(), surveyed);
    // After a partial rollback, a peer may have kept the ID that this server has lost.
    if (ids !== undefined && ids.length <= 1 && lacksId()) await consensus.proposeClusterId?.(ids[0]);
  };
  return new LeaderRoutine(async (signal) => {
    while (!signal.aborted && serversFormQuorum(consensus.status()) && lacksId()) {
      if (consensus.gate.has(features.clusterId)) {
        await assign().catch((error: unknown) =>
          log.warn("failed to assign a cluster ID", { error: messageOf(error) }),
        );
      }
      await pause(clock, retryMs, signal);
    }
  });
}

/**
 * Returns the distinct IDs of a leader's peers, or `undefined` unless each has reported that it follows this leader.
 * A peer in an earlier term could still receive an ID from an earlier leader.
 */
export function peerClusterIds(
  { servers, term, leaderAddress }: Pick<ConsensusStatus, "servers" | "term" | "leaderAddress">,
  surveyed: readonly SurveyedServer[],
): readonly string[] | undefined {
  const ids = new Set<string>();
  for (const { id } of servers) {
    const report = surveyed.find(({ ID }) => ID === id)?.Report;
    if (report?.Term !== term || report.Leader !== leaderAddress) return undefined;
    if (report.ClusterID !== "") ids.add(report.ClusterID);
  }
  return [...ids];
}
