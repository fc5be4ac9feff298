interface AbsentMetrics {
  readonly names: readonly string[];
  readonly replacement?: string;
}

/** Metrics of Consul 1.16 that agents do not report. A test compares them with the metrics reference. */
export const absentMetrics: readonly AbsentMetrics[] = [
  { names: ["consul.runtime.*gc*", "go_gc_*"], replacement: "process_cpu_seconds_total" },
  {
    names: ["consul.runtime.heap_objects", "consul.runtime.*_count", "go_memstats_*"],
    replacement: "consul.runtime.alloc_bytes",
  },
  {
    names: ["consul.raft.boltdb.free*", "consul.raft.boltdb.num*Pages", "consul.raft.boltdb.log*Size"],
    replacement: "consul.host.disk.used",
  },
  {
    names: [
      "consul.raft.boltdb.txstats.*",
      "consul.raft.boltdb.*ReadTxn",
      "consul.raft.boltdb.getLog",
      "consul.raft.wal.*",
      "consul.raft.compactLogs",
      "consul.raft.removeOldLogs",
    ],
    replacement: "consul.raft.boltdb.storeLogs",
  },
  { names: ["consul.raft.logstore.verifier.*"], replacement: "consul.raft.data.mismatches" },
  {
    names: ["consul.raft.net.*", "consul.raft.rpc.appendEntries.*"],
    replacement: "consul.raft.rpc.appendEntries",
  },
  {
    names: [
      "consul.raft.fsm.enqueue",
      "consul.raft.fsm.store_config",
      "consul.fsm.config_entry.*",
      "consul.fsm.federation_state.*",
    ],
    replacement: "consul.raft.fsm.apply",
  },
  {
    names: ["consul.raft.fsm.snapshot", "consul.raft.snapshot.create"],
    replacement: "consul.raft.snapshot.takeSnapshot",
  },
  { names: ["consul.raft.candidate.electSelf"], replacement: "consul.raft.state.candidate" },
  { names: ["consul.raft.transition.leader_lease_timeout"], replacement: "consul.raft.state.follower" },
  { names: ["consul.raft.replication.*.SERVER_ID"], replacement: "consul.raft.replication.*{peer_id}" },
  {
    names: ["consul.leader.replication.*.fetch", "consul.leader.replication.*.apply"],
    replacement: "consul.leader.replication.*.index",
  },
  { names: ["consul.rpc.raft_handoff"], replacement: "consul.rpc.accept_conn" },
  { names: ["consul.rpc.rate_limit.log_dropped"], replacement: "consul.rpc.rate_limit.exceeded" },
  { names: ["consul.grpc.client.*"], replacement: "consul.grpc.server.*" },
  { names: ["consul.*.query-tag"], replacement: "consul.*.query-tags" },
  { names: ["consul.serf.events.NAME"], replacement: "consul.serf.events" },
  { names: ["consul.consul.NAME"], replacement: "consul.NAME" },
  {
    names: [
      "consul.envoy_extension.*",
      "consul.cache.bypass",
      "consul.host.cpu.*",
      "consul.host.disk.inodes_percent",
      "consul.leaf-certs.evict_expired",
      "consul.memberlist.size.*",
      "consul.serf.snapshot.*",
    ],
  },
];
