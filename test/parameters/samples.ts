/** Classifies each documented parameter of a read: it has a value that selects the `alpha` rows, or it selects none. */
import {
  blocking,
  cached,
  centralConfig,
  consistency,
  datacenter,
  near,
} from "../../src/wire/api/parameters.ts";
import type { Ids } from "./twin-rows.ts";

export interface Sample {
  /** Value of the path's parameter. */
  readonly at?: string;
  /** Part of every query. */
  readonly always?: string;
  /** Values that keep the `alpha` rows, and drop the `omega` rows. */
  readonly alpha?: Readonly<Record<string, string>>;
  /** Values that keep the `omega` rows, and drop the `alpha` rows. */
  readonly omega?: Readonly<Record<string, string>>;
  /** Values that no row matches. */
  readonly none?: Readonly<Record<string, string>>;
  /** Parameters that choose the form or the subject of the response, and filter no list. */
  readonly other?: string;
}

/** Parameters that select no rows on any route. */
export const neutral: readonly string[] = [
  ...Object.keys({ ...blocking, ...cached, ...centralConfig, ...consistency, ...datacenter, ...near }),
  ..."timestamps summary format usage recurse".split(" "),
];

/** Values that select the `alpha` rows on any route. */
export const sharedValues: Readonly<Record<string, string>> = {
  "node-meta": "side:alpha",
  tag: "alpha",
  passing: "",
  service: "alpha",
  node: "alpha",
  segment: "alpha",
  search: "alpha",
};

/** Routes whose rows one in-process server lacks, and the test of their parameters. */
export const testedElsewhere: Readonly<Record<string, string>> = {
  "/v1/agent/dns/explain": "test/dns/troubleshoot.test.ts",
  "/v1/agent/load": "test/load/servers.test.ts",
  "/v1/agent/monitor": "src/http/agent/agent-routes.test.ts",
  "/v1/mirrors/feeds": "test/security/mirrors.test.ts",
  "/v1/operator/keyring": "test/cluster/events-keyring.test.ts",
  "/v1/operator/load": "test/load/servers.test.ts",
  "/v1/stream": "src/http/stream/stream-routes.test.ts",
};

const by = (field: string, at = "web"): Sample => ({ at, alpha: { filter: `${field} == alpha` } });
const times = { since: "2100-01-01T00:00:00Z", until: "1970-01-01T00:00:01Z" };

function dataSamples(ids: Ids): Readonly<Record<string, Sample>> {
  return {
    "/v1/kv/{key}": {
      at: "k/",
      always: "recurse",
      alpha: { end: "k/b", match: "alpha", locked: "" },
      omega: { start: "k/b" },
      other: "raw items keys separator reverse at values versions version deleted all",
    },
    "/v1/locks/{key}": { at: "lock/", always: "recurse" },
    "/v1/locks/{key}?session": { at: "line", alpha: { session: ids.session } },
    "/v1/queue/status/{key}": { at: "q/", always: "recurse" },
    "/v1/queue/dead/{key}": { at: "dead/" },
    "/v1/agent/services": by("Service"),
    "/v1/agent/checks": by("ServiceName"),
    "/v1/agent/members": { none: { filter: "Name == alpha" }, other: "wan segment" },
    "/v1/overrides": by("Node"),
    "/v1/overrides?service-id": { alpha: { "service-id": "alpha" } },
    "/v1/catalog/nodes": by("Node"),
    "/v1/catalog/services": by("Node"),
    "/v1/catalog/service/{service}": by("Node"),
    "/v1/catalog/connect/{service}": by("Node"),
    "/v1/catalog/node/{node}": by("Service", "both"),
    "/v1/catalog/node-services/{node}": by("Service", "both"),
    "/v1/health/service/{service}": by("Node.Node"),
    "/v1/health/connect/{service}": by("Node.Node"),
    "/v1/health/connect/{service}?tag": { at: "web" },
    "/v1/health/ingress/{service}": by("Node.Node"),
    "/v1/health/checks/{service}": by("Node"),
    "/v1/health/node/{node}": by("CheckID", "both"),
    "/v1/health/state/{state}": by("Node", "any"),
    "/v1/health/history": { alpha: { filter: "Node == alpha", check: "alpha" } },
    "/v1/health/history?service-id": { always: "node=both", alpha: { "service-id": "alpha" } },
    "/v1/health/timelines": { other: "until nodes new" },
    "/v1/activity": { none: { ...times, kind: "leader" }, other: "hide-sequence-keys hide-logins" },
    "/v1/activity/counts": {
      none: { ...times, kind: "leader", search: "absent" },
      other: "step hide-sequence-keys hide-logins",
    },
    "/v1/query/{id}/execute": { at: ids.query, alpha: { connect: "true" } },
    "/v1/event/list": { alpha: { name: "alpha" } },
    "/v1/coordinate/node/{node}": { at: "both" },
    "/v1/internal/ui/nodes": by("Node"),
    "/v1/internal/ui/node/{node}": { at: "both" },
    "/v1/internal/ui/services": by("Node.Node"),
  };
}

/** Returns the samples by path. `PATH?NAME` holds one for a single parameter. */
export function samplesOf(ids: Ids): Readonly<Record<string, Sample>> {
  const { policy, role } = ids;
  return {
    ...dataSamples(ids),
    "/v1/acl/tokens": { alpha: { policy, role, servicename: "alpha" }, none: { authmethod: "alpha" } },
    "/v1/acl/roles": { alpha: { policy } },
    "/v1/acl/binding-rules": { alpha: { authmethod: "alpha" } },
    "/v1/config/{kind}": by("Name", "service-defaults"),
    "/v1/config/{kind}/{name}": { other: "filter" },
    "/v1/connect/intentions": by("SourceName"),
    "/v1/exported-services": by("Service"),
    "/v1/imported-services": by("SourcePeer"),
    "/v1/internal/ui/exported-services": { other: "peer" },
    "/v1/acl/explain": { other: "right name prefix method target-ns path accessor" },
    "/v1/acl/record/{accessor}": { other: "join" },
    "/v1/acl/token/{accessor}": { other: "expanded" },
    "/v1/agent/may-stop": { other: "leave" },
    "/v1/agent/service/{id}": { other: "hash" },
    "/v1/connect/ca/roots": { other: "pem" },
    "/v1/connect/intentions/check": { other: "source destination source-type" },
    "/v1/connect/intentions/exact": { other: "source destination" },
    "/v1/connect/intentions/match": { other: "by name" },
    "/v1/discovery-chain/{service}": { other: "compile-dc" },
    "/v1/internal/ui/metrics-proxy/{path}": { other: "query" },
    "/v1/internal/ui/service-topology/{service}": { other: "kind" },
    "/v1/operator/usage": { other: "global" },
    "/v1/operator/rollback": { other: "to" },
    "/debug/pprof/{profile}": { other: "seconds" },
  };
}
