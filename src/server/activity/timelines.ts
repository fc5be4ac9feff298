/** Summarizes an hour of health for each service or node. A Proconsul extension. */
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { severityLetters, visitTimelines, type CheckTimeline } from "../../state/activity/timelines.ts";
import { healthHistoryLog, isRecordingHealth, transitionsIndex } from "../../state/catalog/health-history.ts";
import { catalogTopics, checks, nodes, services, servicesOfNode } from "../../state/catalog/tables.ts";
import {
  healthTimelines,
  type HealthTimeline,
  type HealthTimelines,
  type HealthTimelinesRequest,
} from "../../wire/rpc/activity-methods.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { mayReadCheck } from "../catalog/visible-rows.ts";
import { mayReadKind, mayReadWholeKind } from "./visibility.ts";
import { firstRegistrations } from "../../state/activity/first-registrations.ts";
import { timelineIntervals } from "../../domain/activity-kinds.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";

async function read(
  server: ServerContext,
  request: HealthTimelinesRequest,
  caller: Caller,
): Promise<HealthTimelines> {
  const aclFilter = new AclFilter(caller);
  const mayReadSome = aclFilter.keeps("health", mayReadKind);

  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
    healthHistoryLog.read(scope);
    scope.dependOn(checks.topic);
    scope.dependOn(services.topic);
    if (request.MarksNew) nodes.scan(scope);
    if (scope.namespace !== "") scope.dependOn(catalogTopics.nodeChecks);
    return {
      index: Math.max(
        transitionsIndex(scope, { service: "", node: "" }),
        request.MarksNew ? nodes.lastIndex(scope) : 0,
        checks.lastIndex(scope),
        services.lastIndex(scope),
      ),
      value: isRecordingHealth(scope),
    };
  });

  const Timelines = mayReadSome ? await caller.job.run(summarize(caller, request)) : [];
  if (!mayReadWholeKind(caller.authorizer, "health")) aclFilter.recordHidden();
  return { Timelines, IsRecording: value, ...aclFilter.markFiltered(meta) };
}

/** The services of a node may be newer than the reply's index. */
function* summarize(
  { scope, authorizer }: Caller,
  { Until, ByNode, MarksNew }: HealthTimelinesRequest,
): SlicedWork<HealthTimeline[]> {
  const isVisible = (check: Pick<CheckTimeline, "Node" | "ServiceName">): boolean =>
    authorizer.isUnlimited || mayReadCheck(authorizer, check);

  const ofNodes = new Map<string, CheckTimeline>();
  const ofServices = new Map<string, CheckTimeline>();
  const visit = (check: CheckTimeline): void => {
    if (check.ServiceName === "") merge(ofNodes, check.Node, check);
    // A flapping service says nothing about its node.
    else if (ByNode) merge(ofNodes, check.Node, { ...check, recentChanges: 0 });
    else merge(ofServices, check.ServiceName, check);
  };
  yield* visitTimelines(scope, { untilMs: Until, isVisible, visit });

  for (const [Node, timeline] of ByNode ? [] : ofNodes) {
    yield* forEachSliced(servicesOfNode(scope, Node), ({ Service: ServiceName }) => {
      if (isVisible({ Node, ServiceName })) merge(ofServices, ServiceName, timeline);
    });
    yield;
  }

  const timelines = new Map<string, HealthTimeline>();
  yield* forEachSliced(ByNode ? ofNodes : ofServices, ([Name, { severities, recentChanges }]) => {
    const Statuses = Array.from(severities, (severity) => severityLetters[severity]).join("");
    timelines.set(Name, { Name, Statuses, RecentChanges: recentChanges });
  });

  if (MarksNew) {
    const { count, lengthMs } = timelineIntervals;
    const sinceMs = Until - count * lengthMs;
    const times = yield* firstRegistrations(scope, { kind: ByNode ? "node" : "service", sinceMs, isVisible });
    yield* forEachSliced(times, ([Name, firstMs]) => {
      const { Statuses = "p".repeat(count), RecentChanges = 0 } = timelines.get(Name) ?? {};
      const absentCount = Math.max(0, Math.floor((firstMs - sinceMs) / lengthMs));
      timelines.set(Name, {
        Name,
        Statuses: Statuses.slice(absentCount).padStart(count, "-"),
        RecentChanges,
      });
    });
  }

  return yield* sortSliced([...timelines.values()], (a, b) => (a.Name < b.Name ? -1 : 1));
}

function merge(worst: Map<string, CheckTimeline>, name: string, check: CheckTimeline): void {
  const known = worst.get(name) ?? check;
  worst.set(name, {
    ...known,
    severities: known.severities.map((severity, at) => Math.max(severity, check.severities[at] ?? 0)),
    recentChanges: Math.max(known.recentChanges, check.recentChanges),
  });
}

export const timelinesEndpoint: AnyEndpoint = endpoint({ method: healthTimelines, handle: read });
