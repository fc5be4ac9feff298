/** Seeded series of autopilot's inputs, and the views that follow from them. */
import { monotonicMs, wallMs } from "../../../../lib/clock.ts";
import type { Draw, Recorder } from "../../../../lib/testing/recorded.ts";
import { sortedFields } from "../../../../lib/testing/sorted-fields.ts";
import {
  areSameServers,
  nextView,
  quorumOf,
  type AutopilotSettings,
  type ClusterInputs,
  type ClusterView,
  type KnownServer,
  type NodeStatus,
  type ServerLogStats,
} from "../autopilot-core.ts";

const ids = ["c", "a", "e", "B", "d", "f"];

function randomSettings({ oneOf, mostly }: Draw): AutopilotSettings {
  return {
    cleanupDeadServers: true,
    lastContactThresholdMs: mostly(200, [0]),
    maxTrailingLogs: mostly(250, [0, 5_000]),
    minQuorum: oneOf([0, 3]),
    serverStabilizationTimeMs: 10_000,
    redundancyZoneTag: "",
    upgradeVersionTag: "",
    disableUpgradeMigration: false,
    ...oneOf([{}, {}, { hasExternalLog: false }, { hasExternalLog: true }]),
  };
}

function randomServer({ oneOf, mostly }: Draw, id: string): KnownServer {
  return {
    id,
    name: `node-${id}`,
    address: `${id}.gossip:8300`,
    nodeStatus: mostly<NodeStatus>("alive", ["failed", "failed", "left", "unknown"]),
    version: oneOf(["1.16.4", "1.17.0"]),
    meta: oneOf([null, { zone: id }]),
    raftVersion: 3,
    isReadReplica: mostly(false, [true]),
    keepsRoles: mostly(true, [false]),
  };
}

function randomStats(draw: Draw, voters: readonly string[]): ServerLogStats {
  const { oneOf, mostly } = draw;
  const voterIds = mostly(voters.toReversed(), [
    voters.slice(1),
    [...voters, "x"],
    [...voters.slice(1), "x"],
  ]);
  return {
    lastContactMs: mostly(oneOf([0, 200]), [-1, 200.5, Infinity]),
    lastTerm: mostly(2, [0, 2, 3]),
    lastIndex: mostly(oneOf([750, 1_000]), [0, 749, 1_001]),
    ...(draw.chance(3, 4) ? { voterIds } : {}),
  };
}

function randomInputs(draw: Draw, nowMs: number): ClusterInputs {
  const { oneOf, mostly } = draw;
  const most = (): string[] => ids.filter(() => draw.chance(7, 8));
  const configuration = most()
    .slice(0, mostly(6, [0, 1, 2, 3]))
    .map((id) => ({ id, address: `${id}:8300`, voter: mostly(true, [false]) }));
  const voters = configuration.filter(({ voter }) => voter).map(({ id }) => id);
  const ownLog = { lastIndex: mostly(1_000, [0, 1]), lastTerm: mostly(2, [0]) };

  return {
    nowMs: monotonicMs(nowMs),
    wallMs: wallMs(1_700_000_000_000 + draw.below(100_000)),
    settings: randomSettings(draw),
    configuration,
    known: new Map(most().map((id) => [id, randomServer(draw, id)])),
    stats: new Map(most().map((id) => [id, randomStats(draw, voters)])),
    leaderId: mostly<string | undefined>(oneOf(["e", "e", "c"]), [undefined, "x"]),
    ownLog: draw.chance(2, 3) ? ownLog : undefined,
    ...oneOf([{}, { configurationIndex: oneOf([750, 751, 1_000, 1_001]) }]),
    ...mostly({}, [{ differingIds: [] }, { differingIds: [oneOf(ids)] }, { differingIds: ids.slice(4) }]),
  };
}

export function runViewCase(draw: Draw, record: Recorder): void {
  let view: ClusterView | undefined;
  let nowMs = draw.oneOf([0, 500]);
  for (let round = 0; round < 6; round += 1) {
    const inputs = randomInputs(draw, nowMs);
    record("inputs", sortedFields(inputs));
    view = nextView(view, inputs);
    // The recording has this field under another name.
    const { observedSinceMs: firstStateMs, ...rest } = view;
    record(
      `${view.healthy ? "healthy" : "unhealthy"}, tolerates ${view.failureTolerance}`,
      sortedFields({ ...rest, firstStateMs }),
    );
    nowMs += draw.oneOf([0, 2_000, 2_000]);
  }

  const [some, others] = [
    ids.slice(draw.below(3), 4),
    ids.slice(draw.below(3), draw.oneOf([4, 5])).toReversed(),
  ];
  const count = draw.below(8);
  record("quorum", count, quorumOf(count), some, others, areSameServers(some, others));
}
