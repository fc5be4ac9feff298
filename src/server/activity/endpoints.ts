/** Lists and counts the events of the activity timeline. Proconsul extensions. */
import { activityPageMax } from "../../domain/activity-kinds.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { cursorOf, type Activity } from "../../state/activity/events.ts";
import { activityCounts, activityList } from "../../wire/rpc/activity-methods.ts";
import type {
  ActivityCount,
  ActivityCounts,
  ActivityPage,
  ActivityRequest,
} from "../../wire/structs/activity/reads.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { invalidQuery, selectActivity } from "./selection.ts";
import { timelinesEndpoint } from "./timelines.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { features } from "../../wire/gossip/features.ts";

const defaultStepMs = 60_000;
const stepMinMs = 1000;
const countsMax = 10_000;

async function list(server: ServerContext, request: ActivityRequest, caller: Caller): Promise<ActivityPage> {
  const { After: after } = request;
  const afterIndex = after === "" ? Infinity : Number(/^\d+(?=\/)/u.exec(after)?.[0]);
  if (Number.isNaN(afterIndex)) throw invalidQuery("after must be the cursor of an earlier page");
  const page = new Page(Math.min(request.Limit, activityPageMax));
  let Total = 0;
  let restCount = 0;
  const { meta, hidden } = await selectActivity({ server, caller }, request, (event) => {
    Total += 1;
    if (event.Index > afterIndex || (event.Index === afterIndex && cursorOf(event) <= after)) return;
    restCount += 1;
    page.offer(event);
  });
  const Events = page.events();
  const last = Events.at(-1);
  return {
    Events,
    Total,
    Hidden: hidden.keys,
    HiddenLogins: hidden.logins,
    Next: last !== undefined && restCount > Events.length ? cursorOf(last).toWellFormed() : "",
    IsComplete: server.consensus.gate.has(features.fullActivity),
    ...meta,
  };
}

/** Keeps the first events by descending index and ascending cursor. One index may have a whole history of them. */
class Page {
  readonly #limit: number;
  #rows: { readonly event: Activity; readonly cursor: string }[] = [];

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Requires descending indexes. */
  offer(event: Activity): void {
    if (this.#limit === 0 || event.Index < (this.#rows[this.#limit - 1]?.event.Index ?? 0)) return;
    if (this.#rows.push({ event, cursor: cursorOf(event) }) >= 2 * this.#limit) this.#trim();
  }

  events(): readonly Activity[] {
    this.#trim();
    return this.#rows.map(({ event }) => event);
  }

  #trim(): void {
    this.#rows = this.#rows
      .sort((a, b) => b.event.Index - a.event.Index || (a.cursor < b.cursor ? -1 : 1))
      .slice(0, this.#limit);
  }
}

type Tally = Omit<ActivityCount, "Count"> & { Count: number };

async function count(
  server: ServerContext,
  request: ActivityRequest,
  caller: Caller,
): Promise<ActivityCounts> {
  const stepMs = request.Step === 0 ? defaultStepMs : Math.floor(request.Step / millisecondNs);
  if (stepMs < stepMinMs) throw invalidQuery("step must be at least 1s");
  const counts = new Map<string, Tally>();
  let last: Tally | undefined;
  const { meta } = await selectActivity({ server, caller }, request, ({ Time: timeMs, Kind, Operation }) => {
    if (timeMs === 0) return;
    const Time = timeMs - (timeMs % stepMs);
    // Neighboring events mostly share their count, which saves building the key.
    if (last?.Time !== Time || last.Kind !== Kind || last.Operation !== Operation) {
      last = getOrCreate(counts, `${Time} ${Kind} ${Operation}`, () => ({ Time, Kind, Operation, Count: 0 }));
    }
    last.Count += 1;
    if (counts.size > countsMax) {
      throw invalidQuery(`a response has at most ${countsMax} counts: use a longer step or a shorter time`);
    }
  });
  return { Counts: [...counts.values()].sort((a, b) => a.Time - b.Time), ...meta };
}

export const activityEndpoints: readonly AnyEndpoint[] = [
  endpoint({ method: activityList, handle: list }),
  endpoint({ method: activityCounts, handle: count }),
  timelinesEndpoint,
];
