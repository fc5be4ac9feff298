/** Summarizes an hour of health for each service or node. A Proconsul extension. */
import { checkTimelines, severityLetters, type CheckTimeline } from "../../state/activity/timelines.ts";
import { isRecordingHealth, transitionsIndex } from "../../state/catalog/health-history.ts";
import { checks, services, servicesOfNode } from "../../state/catalog/tables.ts";
import { healthTimelines } from "../../wire/rpc/activity-methods.ts";
import type {
  HealthTimeline,
  HealthTimelines,
  HealthTimelinesRequest,
} from "../../wire/structs/activity/reads.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { mayReadCheck } from "../endpoints/visible-rows.ts";
import { mayReadKind } from "./visibility.ts";

async function read(
  server: ServerContext,
  request: HealthTimelinesRequest,
  caller: Caller,
): Promise<HealthTimelines> {
  const aclFilter = new AclFilter(caller);
  const mayReadSome = aclFilter.row("health", mayReadKind) !== undefined;
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
    const catalog = scope.coveredBy(services.topic);
    const forServices = (check: CheckTimeline): readonly CheckTimeline[] =>
      check.ServiceName === ""
        ? servicesOfNode(catalog, check.Node).map(({ Service }) => ({ ...check, ServiceName: Service }))
        : [check];
    const all = mayReadSome ? checkTimelines(scope, request.Until) : [];
    return {
      index: Math.max(
        transitionsIndex(scope, { service: "", node: "" }),
        checks.lastIndex(scope),
        services.lastIndex(scope),
      ),
      value: { all: request.ByNode ? all : all.flatMap(forServices), IsRecording: isRecordingHealth(scope) },
    };
  });
  const Timelines = merge(aclFilter.rows(value.all, mayReadCheck), request.ByNode ? "Node" : "ServiceName");
  return { Timelines, IsRecording: value.IsRecording, ...aclFilter.markFiltered(meta) };
}

function merge(timelines: readonly CheckTimeline[], by: "Node" | "ServiceName"): HealthTimeline[] {
  const worst = new Map<string, Pick<CheckTimeline, "severities" | "recentChanges">>();
  for (const check of timelines) {
    const known = worst.get(check[by]) ?? check;
    worst.set(check[by], {
      severities: known.severities.map((severity, at) => Math.max(severity, check.severities[at] ?? 0)),
      recentChanges: Math.max(known.recentChanges, check.recentChanges),
    });
  }
  return Array.from(worst, ([Name, { severities, recentChanges }]) => ({
    Name,
    Statuses: Array.from(severities, (severity) => severityLetters[severity]).join(""),
    RecentChanges: recentChanges,
  })).sort((a, b) => (a.Name < b.Name ? -1 : 1));
}

export const timelinesEndpoint: AnyEndpoint = endpoint({ method: healthTimelines, handle: read });
