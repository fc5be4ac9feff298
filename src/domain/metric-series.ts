/** The series of which an agent keeps an hour: the metric, and how one interval of it becomes a value. */
export const metricSeries = {
  HTTPRequests: ["sample", "api.http", "frequency"],
  DNSQueries: ["sample", "dns.domain_query", "frequency"],
  RPCRequests: ["counter", "rpc.request", "rate"],
  RPCErrors: ["counter", "rpc.request_error", "rate"],
  ClientRPCs: ["counter", "client.rpc", "rate"],
  ClientRPCErrors: ["counter", "client.rpc.failed", "rate"],
  Writes: ["counter", "raft.apply", "rate"],
  CommitTime: ["sample", "raft.commitTime", "mean"],
  CommitTimeMax: ["sample", "raft.commitTime", "max"],
  GossipTime: ["sample", "memberlist.gossip", "mean"],
  BlockingQueries: ["gauge", "rpc.queries_blocking", "last"],
  Memory: ["gauge", "runtime.sys_bytes", "last"],
  Heap: ["gauge", "runtime.alloc_bytes", "last"],
} as const;

export type MetricSeriesName = keyof typeof metricSeries;

/** Aggregates one interval of a metric over all its labels. Without samples, there is no mean or maximum. */
export function aggregateSamples(
  samples: readonly Readonly<Record<"count" | "sum" | "max", number>>[],
  aggregate: "frequency" | "rate" | "mean" | "max",
  intervalMs: number,
): number | undefined {
  const total = (of: "count" | "sum"): number => samples.reduce((sum, sample) => sum + sample[of], 0);
  if (aggregate === "frequency" || aggregate === "rate") {
    return (1000 * total(aggregate === "rate" ? "sum" : "count")) / intervalMs;
  }
  if (samples.length === 0) return undefined;
  return aggregate === "mean" ? total("sum") / total("count") : Math.max(...samples.map(({ max }) => max));
}
