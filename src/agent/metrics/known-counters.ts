/**
 * Counters that Prometheus sees as 0 from the start: `rate()` misses the first increments of a series that appears with
 * them. Components whose labels depend on the configuration call `Metrics.declareCounter` themselves.
 */
import type { MetricLabel } from "../../lib/metrics.ts";
import { wholeReasons } from "../../wire/rpc/patches/headers.ts";

type Labels = readonly MetricLabel[];

export interface CounterSeries {
  readonly name: string;
  readonly labels: Labels;
}

/** Returns the series `PREFIX.NAME` for each of the blank-separated names, with each set of labels. */
function family(
  prefix: string,
  names: string,
  labelSets: readonly Labels[] = [[]],
): readonly CounterSeries[] {
  return names
    .split(" ")
    .flatMap((name) => labelSets.map((labels) => ({ name: `${prefix}.${name}`, labels })));
}

function labelled(name: string, values: string): readonly Labels[] {
  return values.split(" ").map((value) => [{ name, value }]);
}

const pools = labelled("network", "lan wan");
const refusals = labelled(
  "reason",
  "connections malformed head slow_head slow_body unread resets buffers rate body",
);

/** Counters with open-ended labels, such as a service name, have one series without labels, as in Consul. */
export const knownCounters: readonly CounterSeries[] = [
  ...family("acl.blocked", "node.registration service.registration service.deregistration"),
  ...family("acl.blocked", "check.registration check.deregistration"),
  ...family("acl.token", "cache_hit cache_miss"),
  ...family("cache", "evict_expired fetch_error fetch_success"),
  ...family("catalog.service", "query query-tags not-found"),
  ...family("catalog.connect", "query query-tags not-found"),
  ...family("client", "rpc rpc.exceeded rpc.failed rpc.unavailable"),
  ...family("dns", "dropped limited stale_queries"),
  ...family("dns", "responses", labelled("code", "NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED")),
  ...family("external_checks", "written"),
  ...family("lease", "expired removed"),
  ...family("mirror", "changes errors"),
  ...family("namespace", "rate_limited"),
  ...family("rpc", "whole_lists", labelled("reason", wholeReasons.join(" "))),
  ...family(
    "grpc.server",
    "connection.count connection.refused request.count stream.count",
    labelled("server_type", "external"),
  ),
  ...family("health.service", "query query-tags not-found"),
  ...family("leaf-certs", "renewal_success renewal_failed renewal_failed_rate_limited"),
  ...family("http", "refused", refusals),
  ...family(
    "memberlist",
    "broadcast.oversized degraded.probe degraded.timeout nodes.refused relays.refused",
    pools,
  ),
  ...family("memberlist.msg", "alive dead suspect", pools),
  ...family("memberlist.tcp", "accept connect refused sent unreadable", pools),
  ...family("memberlist.udp", "dropped received sent", pools),
  ...family(
    "raft",
    "apply barrier peer.refused restore replication.appendEntries.logs transition.heartbeat_timeout verify_leader",
  ),
  ...family("raft.state", "candidate follower leader"),
  ...family("raft.storage", "damage scrubs"),
  ...family(
    "rpc",
    "accept_conn query rate_limit.exceeded refused_conn relayed_reads request request_error unknown_fields",
  ),
  ...family("serf", "member.overruled"),
  ...family("rpc", "cross-dc"),
  ...family("serf", "coordinate.rejected events queries", pools),
  ...family("serf.member", "failed flap join left update", pools),
  ...family("xds.server", "refused streamDrained"),
];
