/** Lists and counts the events of the activity timeline. Proconsul extensions. */
import { activityPageMax } from "../../domain/activity-kinds.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { cursorOf, type Activity } from "../../state/activity/events.ts";
import { featureLevels } from "../../wire/gossip/agent-tags.ts";
import { activityCounts, activityList } from "../../wire/rpc/activity-methods.ts";
import type {
  ActivityCount,
  ActivityCounts,
  ActivityPage,
  ActivityRequest,
} from "../../wire/structs/activity/reads.ts";
import { findOlderPeer } from "../change-stamp.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { invalidQuery, selectActivity } from "./selection.ts";
import { timelinesEndpoint } from "./timelines.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";

const defaultStepMs = 60_000;
const stepMinMs = 1000;

async function list(server: ServerContext, request: ActivityRequest, caller: Caller): Promise<ActivityPage> {
  const { After: after } = request;
  const afterIndex = after === "" ? Infinity : Number(/^\d+(?=\/)/u.exec(after)?.[0]);
  if (Number.isNaN(afterIndex)) throw invalidQuery("after must be the cursor of an earlier page");
  const { events, meta } = await selectActivity(server, request, caller);
  const rest = events.filter(
    (one) => one.Index < afterIndex || (one.Index === afterIndex && cursorOf(one) > after),
  );
  const Events = newest(rest, Math.min(request.Limit, activityPageMax));
  const last = Events.at(-1);
  return {
    Events,
    Total: events.length,
    Next: last !== undefined && rest.length > Events.length ? cursorOf(last).toWellFormed() : "",
    IsComplete: findOlderPeer(server, featureLevels.activity) === undefined,
    ...meta,
  };
}

/** Builds cursors only for the indexes that reach into the page. */
function newest(events: readonly Activity[], limit: number): readonly Activity[] {
  if (limit === 0) return [];
  const lowestIndex = new Float64Array(events.map(({ Index }) => Index)).sort().at(-limit) ?? 0;
  return events
    .filter(({ Index }) => Index >= lowestIndex)
    .map((event) => ({ event, cursor: cursorOf(event) }))
    .sort((a, b) => b.event.Index - a.event.Index || (a.cursor < b.cursor ? -1 : 1))
    .slice(0, limit)
    .map(({ event }) => event);
}

type Tally = Omit<ActivityCount, "Count"> & { Count: number };

async function count(
  server: ServerContext,
  request: ActivityRequest,
  caller: Caller,
): Promise<ActivityCounts> {
  const stepMs = request.Step === 0 ? defaultStepMs : Math.floor(request.Step / millisecondNs);
  if (stepMs < stepMinMs) throw invalidQuery("step must be at least 1s");
  const { events, meta } = await selectActivity(server, request, caller);
  const counts = new Map<string, Tally>();
  let last: Tally | undefined;
  for (const { Time: timeMs, Kind, Operation } of events) {
    if (timeMs === 0) continue;
    const Time = timeMs - (timeMs % stepMs);
    // Neighboring events mostly share their count, which saves building the key.
    if (last?.Time !== Time || last.Kind !== Kind || last.Operation !== Operation)
      last = getOrCreate(counts, `${Time} ${Kind} ${Operation}`, () => ({ Time, Kind, Operation, Count: 0 }));
    last.Count += 1;
  }
  return { Counts: [...counts.values()].sort((a, b) => a.Time - b.Time), ...meta };
}

export const activityEndpoints: readonly AnyEndpoint[] = [
  endpoint({ method: activityList, handle: list }),
  endpoint({ method: activityCounts, handle: count }),
  timelinesEndpoint,
];
