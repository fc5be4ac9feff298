/** Connects a client agent's choice of cluster with its connections, its server list and its diagnosis. */
import type { PrivateFile } from "../../agent/files.ts";
import { parseChoice } from "../../agent/servers/cluster-choice.ts";
import { ClusterGuard, type ClusterGuardDeps } from "../../agent/servers/cluster-guard.ts";
import type { Router } from "../../agent/servers/router.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort } from "../../lib/net.ts";
import type { Member, MemberPool } from "../../ports/members.ts";
import type { RpcPool } from "../../rpc/rpc-pool.ts";
import { finding } from "../../server/quorum/finding.ts";
import { statusRaftStats } from "../../wire/rpc/status-methods.ts";
import type { QuorumDiagnosis } from "../../wire/structs/quorum.ts";

type GuardDeps = Omit<ClusterGuardDeps, "raftStats" | "connectionOf" | "setExcluded"> & {
  readonly pool: RpcPool;
  readonly router: Router;
};

export async function openClusterGuard({ pool, router, ...deps }: GuardDeps): Promise<ClusterGuard> {
  return new ClusterGuard(
    {
      ...deps,
      raftStats: (server) => pool.call(server, { method: statusRaftStats, request: {} }),
      connectionOf: (server) => pool.connectionOf(server),
      setExcluded: (server, isExcluded) => {
        router.setExcluded(server.name, isExcluded);
        // Ends the blocking queries there.
        if (isExcluded) pool.connectionOf(server)?.close();
      },
    },
    parseChoice((await read(deps.file, deps.log)) ?? ""),
  );
}

async function read(file: PrivateFile | undefined, log: Log): Promise<string | undefined> {
  try {
    return await file?.read();
  } catch (error) {
    log.warn("failed to read the cluster ID", { error: messageOf(error) });
    return undefined;
  }
}

/** Returns the live member with this IP address, with or without its gossip port. */
export function nameAt(lan: MemberPool, given: string): string | undefined {
  const isThere = ({ address, port, status }: Member): boolean =>
    status === "alive" && [address, hostPort({ host: address, port })].includes(given);
  return lan.members().find(isThere)?.name;
}

/** Adds the agent's choice, which the servers cannot show while its own cluster is down. */
export function withChoice(diagnosis: QuorumDiagnosis, guard: ClusterGuard): QuorumDiagnosis {
  const fact = guard.describeOthers();
  if (fact === undefined) return diagnosis;

  const advice = guard.joinAdvice();
  const choice =
    advice === undefined
      ? 'Start the servers of its cluster if they are down. To use the other cluster instead, run "proconsul join ADDRESS" here, with the IP address of one of its servers.'
      : `${advice} Otherwise start the servers of the agent's own cluster.`;
  const remedy =
    `${choice} With ACLs, the join takes this agent's recovery token. ` +
    'To move all clients after their servers are gone for good, run "proconsul force-leave -prune NODE" for each, on the leader of the other cluster.';
  const own = finding("critical", "two-clusters", { fact, remedy });

  // The other remedies would be about the wrong cluster.
  const shared = (diagnosis.Findings ?? []).filter(({ Kind }) => Kind === "two-clusters");
  const Findings = advice === undefined ? [...shared, own] : [own, ...shared];
  return { ...diagnosis, Status: "critical", Findings };
}
