/** Separates the servers of a survey by their cluster IDs. Pure. */
import { areOtherClusters, describeLog, twoClustersRemedy } from "../../domain/joining/cluster-id.ts";
import type { QuorumFinding, ServerReport, SurveyedServer } from "../../wire/structs/quorum.ts";
import { clusterFacts, namesOf, type RespondingServer } from "./cluster-facts.ts";
import { finding } from "./finding.ts";

interface ClusterMismatch {
  readonly finding: QuorumFinding;
  /** A report from the cluster with the most responding servers. */
  readonly largest: ServerReport;
}

export function findClusterMismatch(servers: readonly SurveyedServer[]): ClusterMismatch | undefined {
  const { responding } = clusterFacts(servers);
  const reports = responding.map(({ Report }) => Report).filter(({ ClusterID }) => ClusterID !== "");
  const sizeOf = ({ ClusterID }: ServerReport): number =>
    reports.filter((one) => one.ClusterID === ClusterID).length;
  const [largest] = reports.toSorted((a, b) => sizeOf(b) - sizeOf(a) || b.LastIndex - a.LastIndex);
  if (largest === undefined || sizeOf(largest) === reports.length) return undefined;
  return { largest, finding: twoClustersFinding(responding, "The servers form separate clusters.") };
}

export function twoClustersFinding(servers: readonly RespondingServer[], fact: string): QuorumFinding {
  const logs = servers.map(({ Name, Report }) => `${Name} has ${logOf(Report)}`);
  const leaders = servers.filter(({ Report }) => Report.Role === "leader");

  return finding("critical", "two-clusters", {
    fact: `${fact} ${logs.join("; ")}. Leaders: ${namesOf(leaders) || "none"}.`,
    remedy: twoClustersRemedy,
  });
}

/** Replaces each report from another cluster than that of `reference` by an error. */
export function withoutOtherClusters(
  servers: readonly SurveyedServer[],
  reference: ServerReport,
): readonly SurveyedServer[] {
  return servers.map((server) =>
    server.Report !== null && areOtherClusters(server.Report.ClusterID, reference.ClusterID)
      ? { ...server, Report: null, Error: `it has ${logOf(server.Report)}, instead of ${logOf(reference)}` }
      : server,
  );
}

function logOf({ ClusterID, LastIndex }: ServerReport): string {
  return describeLog(ClusterID, LastIndex);
}
