/** Explains why a server that runs Consul or an earlier release cannot join. */
import { serversFormQuorum, type Consensus, type ConsensusServer } from "../../ports/consensus.ts";
import type { MemberPool } from "../../ports/members.ts";
import { namespaces } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { featureLevelOf } from "../../wire/gossip/agent-tags.ts";
import type { RollbackObstacle, ServerReport, SurveyedServer } from "../../wire/structs/quorum.ts";
import { serverMembers, type ServerMember } from "../known-servers.ts";
import { loggedAdditions, storedAdditions } from "../stored-additions.ts";
import { addedTablesInUse } from "../../state/stored-tables.ts";
import { features, ownFeatureLevel } from "../../wire/gossip/features.ts";

/** Time without a feature's commands after which the feature counts as unused. */
export const quietMs = 10_000;

interface Cluster {
  readonly consensus: Pick<Consensus, "status">;
  readonly pool: Pick<MemberPool, "members">;
  readonly store: Scope;
}

/** Yields the obstacles for a server of a feature level. Only `Fact` names stored objects. */
export function* rollbackObstacles(cluster: Cluster, serverLevel: number): Iterable<RollbackObstacle> {
  if (serverLevel === 0 && !serversFormQuorum(cluster.consensus.status())) {
    yield {
      Kind: "an external log",
      Fact: "the log is external, and Consul supports only Raft",
      Remedy: "Stop all writers, save a snapshot, and restore it into a new cluster that uses Raft.",
    };
  }
  for (const { kind, clause, level, remedy } of storedAdditions(cluster.store)) {
    if (level > serverLevel) yield { Kind: kind, Fact: clause, Remedy: remedy };
  }
  for (const { kind, clause, level } of loggedAdditions(cluster.store)) {
    const wait = `Wait, and check again: the servers compact their logs once none was written for ${quietMs / 1000} s.`;
    if (level > serverLevel) {
      yield { Kind: kind, Fact: clause, Remedy: compactionProblem(cluster, level) ?? wait };
    }
  }
}

/** Lists the settings with which a server of a feature level would not start. */
export function settingObstacles(
  servers: readonly SurveyedServer[],
  serverLevel: number,
): readonly RollbackObstacle[] {
  if (serverLevel >= features.invitations.level) return [];
  return servers
    .filter(({ Report }) => Report?.HasCAKey === true)
    .map(({ Name }) => ({
      Kind: "the setting tls.internal_rpc.ca_key_file",
      Fact: `server ${Name} sets tls.internal_rpc.ca_key_file`,
      Remedy:
        'Run "proconsul tls cert create -server" with that key, replace the setting with cert_file and key_file, and restart the server.',
    }));
}

/** Lists the live servers that a leader keeps out. Names no stored object, because a report needs no token. */
export function refusedServers(cluster: Cluster): ServerReport["Refused"] {
  const { role, servers } = cluster.consensus.status();
  if (role !== "leader") return null;
  return liveServersBelow(cluster.pool, ownFeatureLevel).flatMap(({ member, info }) => {
    if (servers.some(({ id }) => id === info.id)) return [];
    const obstacles = [...rollbackObstacles(cluster, featureLevelOf(member))];
    const distinct = (key: keyof RollbackObstacle): string[] => [
      ...new Set(obstacles.map((one) => one[key])),
    ];
    return obstacles.length === 0
      ? []
      : [{ ID: info.id, Kinds: distinct("Kind"), Remedies: distinct("Remedy") }];
  });
}

/** Returns the operator's next step if the servers cannot remove the commands of a feature level now. */
export function compactionProblem(cluster: Cluster, level: number): string | undefined {
  const { consensus, pool, store } = cluster;
  if (
    (level <= features.namespaces.level && namespaces.scan(store).size > 0) ||
    addedTablesInUse(store).some((added) => level <= added.level)
  ) {
    return "The servers compact their logs once no namespace, fair lock, barrier, mirror, override, invitation, queue setting, delayed or stalled item or dead letter remains that the release lacks.";
  }

  // Any server can read an external log. An older one has skipped the commands, and keeps that state until it stops.
  const [older] = serversFormQuorum(consensus.status()) ? [] : liveServersBelow(pool, level);
  if (older !== undefined) {
    return `Stop ${older.member.name}, which has skipped these commands, and start it once no obstacle remains.`;
  }

  const live = serverMembers(pool).filter(({ member }) => member.status === "alive");
  for (const { id, address } of compactingPeers(cluster, level)) {
    const member = live.find(({ info }) => info.id === id)?.member;
    if (member === undefined) {
      return `Start the Raft peer ${address} so that it compacts its log, or remove it.`;
    }
    if (featureLevelOf(member) < features.logCompaction.level) {
      return `Upgrade or remove ${member.name}, whose release cannot compact its log on request.`;
    }
  }
  return undefined;
}

/** Returns the peers that have a log of their own. One that a server below `level` has replaced has lost it. */
export function compactingPeers({ consensus, pool }: Cluster, level: number): readonly ConsensusServer[] {
  if (!serversFormQuorum(consensus.status())) return [];
  const older = liveServersBelow(pool, level);
  return consensus
    .status()
    .servers.filter(
      (peer) => !older.some(({ info, address }) => info.id === peer.id || address === peer.address),
    );
}

export function liveServersBelow(pool: Cluster["pool"], level: number): readonly ServerMember[] {
  return serverMembers(pool).filter(
    ({ member }) => member.status === "alive" && featureLevelOf(member) < level,
  );
}
