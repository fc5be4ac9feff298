/** The random ID of a cluster's Raft log: 16 hexadecimal digits, as in etcd. See docs/internals/cluster-id.md. */
import type { Rng } from "../../lib/rng.ts";

export function newClusterId(rng: Rng): string {
  return rng.bytes(8).toHex();
}

export function isClusterId(text: string): boolean {
  return /^[\da-f]{16}$/u.test(text);
}

/** Reports whether two servers belong to different clusters. One without an ID may belong to any. */
export function areOtherClusters(a = "", b = ""): boolean {
  return a !== b && a !== "" && b !== "";
}

/** Describes a log in a message about two clusters. */
export function describeLog(clusterId: string | undefined, lastIndex: number): string {
  return `${clusterId ? `cluster ID ${clusterId}` : "no cluster ID"}, last index ${lastIndex}`;
}

/** Takes no side, since neither the longer log nor the one with a leader need hold the wanted data. */
export const twoClustersRemedy =
  'Run "proconsul snapshot save -stale FILE" on the leader of each cluster that has one, with its management token if ACLs are on. ' +
  "A cluster without a leader may refuse that, so its raft directories are its backup. " +
  "Choose the cluster to keep: a higher index need not mean newer data. " +
  "Then stop all servers of the other cluster, move their raft directories aside, and keep those. " +
  'If the chosen cluster has no leader, follow "proconsul operator diagnose" there. ' +
  "Once it has one, start the emptied servers without -bootstrap or -bootstrap-expect.";
