/** Joins the key history, the health history and the activity log into one list of events. */
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import { ActivityEvent } from "../../wire/structs/activity/reads.ts";
import type { ActivityEntry } from "../../wire/structs/activity/records.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import type { ChangeStamp } from "../../wire/structs/kv.ts";
import { authorOf } from "../acl/author.ts";
import { healthHistoryLog, transitionsIndex } from "../catalog/health-history.ts";
import { kvHistoryTable, readKeyHistory } from "../kv/history.ts";
import { kvMaxIndex } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import type { HistoryLog } from "../store/history-log.ts";
import type { Scope } from "../store/scope.ts";
import { activityLog, sharedActivityIndex } from "./log.ts";

/** An event with the exact name of its subject: the bytes of a key, or an ID. */
export interface Activity extends ActivityEvent {
  readonly subject: string;
}

/** Bounds the work of a read. The result may still hold events from before `sinceMs`. */
export interface ActivityRange {
  readonly kinds: readonly string[];
  readonly sinceMs?: number;
  readonly fromIndex?: number | undefined;
}

/** The default namespace stores these, and every namespace lists them. */
const sharedKinds: ReadonlySet<string> = new Set(["node", "leader"]);

/** Returns the retained events in no particular order. O(events in the range), plus a scan for `sinceMs`. */
export function activityOf(recording: Scope, range: ActivityRange): Activity[] {
  watchActivity(recording, range.kinds);
  const scope = recording.coveredBy();
  const stamped = stampReader(scope);
  const entriesOf = (owner: Scope): ActivityEntry[] =>
    suffixOf(activityLog.read(owner), range, ({ Stamp }) => Stamp.Time);
  const shared =
    scope.namespace === "" ? [] : entriesOf(scope.partition).filter(({ Kind }) => sharedKinds.has(Kind));
  const entries = [...entriesOf(scope), ...shared];
  return [
    ...(range.kinds.includes("key") ? keyEvents(scope, range, stamped) : []),
    ...(range.kinds.includes("health")
      ? suffixOf(healthHistoryLog.read(scope), range, ({ Time }) => Time).map(healthEvent)
      : []),
    ...entries.filter(({ Kind }) => range.kinds.includes(Kind)).map((entry) => entryEvent(entry, stamped)),
  ];
}

/** Records the dependencies of `activityOf`. */
export function watchActivity(scope: Scope, kinds: readonly string[]): void {
  activityLog.read(scope);
  activityLog.read(scope.partition);
  if (kinds.includes("health")) healthHistoryLog.read(scope);
  if (!kinds.includes("key")) return;
  readKeyHistory(scope);
  scope.dependOnPrefix("");
}

/** Returns the query index of `activityOf`. */
export function activityIndex(scope: Scope): number {
  return Math.max(
    activityLog.read(scope).last?.Index ?? 0,
    scope.partition.maxIndex(sharedActivityIndex),
    transitionsIndex(scope, { service: "", node: "" }),
    scope.maxIndex(kvHistoryTable),
    kvMaxIndex(scope),
  );
}

/** Identifies an event, and orders those of one index. */
export function cursorOf({ Index, Kind, Node, subject, Operation }: Activity): string {
  return `${Index}/${Kind}/${Node}/${subject}/${Operation}`;
}

/** Returns the retained entries from the first one in the range on. The limits count from the newest entry. */
function suffixOf<Entry extends { readonly Index: number }>(
  log: HistoryLog<Entry>,
  { sinceMs = 0, fromIndex }: ActivityRange,
  timeOf: (entry: Entry) => number,
): Entry[] {
  // A subscriber gets every change, as long as it is stored.
  if (fromIndex !== undefined) return log.tail(({ Index }) => Index >= fromIndex);
  // Times may go back when the leader changes, so no binary search.
  let hasBegun = false;
  return log.retained(log.filter((entry) => (hasBegun ||= timeOf(entry) >= sinceMs)));
}

type StampReader = (stamp: ChangeStamp) => Activity;

const blank: Activity = { ...ActivityEvent.zero, subject: "" };

/** Returns a function that starts an event from a stamp. It looks each token up once. */
function stampReader(scope: Scope): StampReader {
  const authors = new Map<string, string>();
  return ({ Time, AccessorID }) => {
    const Author = authors.get(AccessorID) ?? authorOf(scope, AccessorID);
    authors.set(AccessorID, Author);
    return { ...blank, Time, AccessorID, Author };
  };
}

/** Walks backwards, because only a key's next change tells whether this one deleted it. */
function keyEvents(scope: Scope, range: ActivityRange, stamped: StampReader): Activity[] {
  const changes = suffixOf(readKeyHistory(scope), range, ({ Stamp }) => Stamp.Time);
  const later = new Map<ByteString, { at: number; index: number; existed: boolean; exists: boolean }>();
  const events: Activity[] = [];
  for (const { Key, Index, Stamp, Before } of changes.reverse()) {
    const next = later.get(Key);
    // The operations of one transaction make one event.
    const { at, exists } =
      next?.index === Index ? next : { at: events.length, exists: next?.existed ?? kvs.has(scope, Key) };
    later.set(Key, { at, index: Index, existed: Before !== null, exists });
    const Operation = Stamp.Cause || (exists ? (Before === null ? "create" : "update") : "delete");
    events[at] = Object.assign(stamped(Stamp), {
      Index,
      Kind: "key",
      Operation,
      Name: displayText(Key),
      subject: Key,
    });
  }
  return events;
}

function healthEvent({ To, ...transition }: HealthTransition): Activity {
  const { Name, CheckID } = transition;
  return { ...blank, ...transition, Kind: "health", Operation: To, Name: Name || CheckID, subject: CheckID };
}

function entryEvent({ Stamp, ...entry }: ActivityEntry, stamped: StampReader): Activity {
  const { Kind, Name, ServiceID, ConfigKind } = entry;
  const subject = Kind === "config" ? `${ConfigKind}/${Name}` : ServiceID;
  return Object.assign(stamped(Stamp), entry, { ServiceName: Kind === "service" ? Name : "", subject });
}
