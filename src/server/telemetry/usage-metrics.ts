/** Periodic server gauges: state sizes, members, Raft indexes and session TTLs. */
import { every } from "../../lib/async/pause.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { RootContext } from "../context.ts";
import { serverMembers } from "../known-servers.ts";
import { newestBackup } from "../endpoints/backup.ts";
import { countUsage } from "../endpoints/operator.ts";
import { kvs } from "../../state/kv/tables.ts";
import { peerings } from "../../state/peering/peerings.ts";
import { reportNamespaces } from "../namespaces/metrics.ts";
import { QueueMetrics } from "../queues/metrics.ts";
import { configEntries } from "../../state/mesh/config-entries.ts";
import { configKinds } from "../../wire/structs/config/entry.ts";

/** Matches the metrics aggregation interval. */
const reportMs = 10_000;

/** Reports until disposed. `leases` counts the leader's active session TTL timers. */
export function reportUsage(context: RootContext, leases: () => number): Disposable {
  const queues = new QueueMetrics(context);
  return every(context.clock, reportMs, () => {
    report(context, leases());
    reportNamespaces(context);
    reportReplication(context);
    queues.report();
  });
}

function reportReplication({ metrics, consensus, replicationGuard }: RootContext): void {
  if (replicationGuard === undefined) return;
  const count = consensus.status().role === "leader" ? replicationGuard.status().Count : 0;
  metrics.gauge("leader.replication.paused_objects", count);
}

function report({ metrics, settings, store, pool, consensus, clock }: RootContext, leases: number): void {
  const labels = [{ name: "datacenter", value: settings.datacenter }];
  const usage = countUsage(store);
  metrics.gauge("state.nodes", usage.Nodes, labels);
  metrics.gauge("state.services", usage.Services, labels);
  metrics.gauge("state.service_instances", usage.ServiceInstances, labels);
  metrics.gauge("state.billable_service_instances", usage.BillableServiceInstances, labels);
  metrics.gauge(
    "state.kv_entries",
    namespaceScopes(store).reduce((sum, scope) => sum + kvs.scan(scope).size, 0),
    labels,
  );
  metrics.gauge("state.peerings", peerings.scan(store).size, labels);

  for (const [kind, count] of Object.entries(usage.ConnectServiceInstances ?? {})) {
    metrics.gauge("state.connect_instances", count, [...labels, { name: "kind", value: kind }]);
  }
  for (const kind of configKinds) {
    const count =
      configEntries.scan(store).countWithPrefix(`${kind}/`) + configEntries.groupSize(store, "byKind", kind);
    metrics.gauge("state.config_entries", count, [...labels, { name: "kind", value: kind }]);
  }

  const backup = newestBackup(store);
  if (backup !== undefined) {
    metrics.gauge("backup.age", Math.max(0, clock.wallMs() - backup.atMs) / 1_000, labels);
    metrics.gauge("backup.max_age", backup.maxAgeMs / 1_000, labels);
  }

  const all = pool.members();
  const alive = all.filter(({ status }) => status === "alive").length;
  const servers = serverMembers(pool).filter(({ member }) => member.status === "alive").length;
  metrics.gauge("members.servers", servers, labels);
  metrics.gauge("members.clients", alive - servers, labels);
  metrics.gauge("members.failed", all.filter(({ status }) => status === "failed").length, labels);

  const status = consensus.status();
  metrics.gauge("raft.applied_index", status.appliedIndex);
  metrics.gauge("raft.last_index", status.lastIndex);
  metrics.gauge("raft.peers", status.servers.length);
  if (status.role === "leader") metrics.gauge("session_ttl.active", leases);
}
