/** Joins the key history, the health history and the activity log into one list of events. */
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { ActivityEvent } from "../../wire/structs/activity/reads.ts";
import type { ActivityEntry } from "../../wire/structs/activity/records.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import type { ChangeStamp } from "../../wire/structs/kv.ts";
import { authorOf } from "../acl/author.ts";
import { healthHistoryLog, transitionsIndex } from "../catalog/health-history.ts";
import { kvHistoryTable, noStamp, readKeyHistory } from "../kv/history.ts";
import { kvMaxIndex } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import type { HistoryLog } from "../store/history-log.ts";
import type { Scope } from "../store/scope.ts";
import { activityLog, sharedActivityIndex } from "./log.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";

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
  const author = authorReader(scope);
  const entriesOf = (owner: Scope): ActivityEntry[] =>
    suffixOf(activityLog.read(owner), range, ({ Stamp }) => Stamp.Time);
  const shared =
    scope.namespace === "" ? [] : entriesOf(scope.partition).filter(({ Kind }) => sharedKinds.has(Kind));
  const entries = [...entriesOf(scope), ...shared];
  return [
    ...(range.kinds.includes("key") ? keyEvents(scope, range, author) : []),
    ...(range.kinds.includes("health")
      ? suffixOf(healthHistoryLog.read(scope), range, ({ Time }) => Time).map(healthEvent)
      : []),
    ...entries.filter(({ Kind }) => range.kinds.includes(Kind)).map((entry) => entryEvent(entry, author)),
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

type AuthorReader = (stamp: ChangeStamp) => string;

/** Looks each token up once. */
function authorReader(scope: Scope): AuthorReader {
  const authors = new Map<string, string>();
  return ({ AccessorID }) => getOrCreate(authors, AccessorID, () => authorOf(scope, AccessorID));
}

type Draft = { -readonly [Name in keyof Activity]: Activity[Name] };

/** A literal that callers fill in is several times faster than a spread, and a read builds up to 100,000 events. */
function newEvent(Kind: string, Index: number, { Time, AccessorID }: ChangeStamp): Draft {
  return {
    Index,
    Kind,
    Time,
    AccessorID,
    Operation: "",
    Name: "",
    Node: "",
    ServiceName: "",
    ServiceID: "",
    CheckID: "",
    ConfigKind: "",
    From: "",
    Output: "",
    Fields: null,
    Author: "",
    subject: "",
  };
}

/** Walks backwards, because only a key's next change tells whether this one deleted it. */
function keyEvents(scope: Scope, range: ActivityRange, author: AuthorReader): Activity[] {
  const changes = suffixOf(readKeyHistory(scope), range, ({ Stamp }) => Stamp.Time);
  const rows = kvs.scan(scope, "");
  const later = new Map<ByteString, { event: Draft; existed: boolean; exists: boolean }>();
  const events: Activity[] = [];
  for (const { Key, Index, Stamp, Before } of changes.reverse()) {
    let next = later.get(Key);
    // The operations of one transaction make one event.
    if (next?.event.Index !== Index) {
      const exists = Before === null || (next?.existed ?? rows.has(Key));
      later.set(Key, (next = { event: newEvent("key", Index, Stamp), existed: false, exists }));
      events.push(next.event);
    }
    const { event, exists } = next;
    next.existed = Before !== null;
    event.Operation = Stamp.Cause || (exists ? (next.existed ? "update" : "create") : "delete");
    event.Name = displayText(Key);
    event.Author = author(Stamp);
    event.subject = Key;
  }
  return events;
}

function healthEvent(transition: HealthTransition): Activity {
  const event = newEvent("health", transition.Index, noStamp);
  event.Time = transition.Time;
  event.Operation = transition.To;
  event.From = transition.From;
  event.Name = transition.Name || transition.CheckID;
  event.Node = transition.Node;
  event.ServiceName = transition.ServiceName;
  event.ServiceID = transition.ServiceID;
  event.Output = transition.Output;
  event.CheckID = transition.CheckID;
  event.subject = transition.CheckID;
  return event;
}

function entryEvent({ Stamp, ...entry }: ActivityEntry, author: AuthorReader): Activity {
  const { Kind, Index, Name, ServiceID, ConfigKind } = entry;
  const event: Draft = Object.assign(newEvent(Kind, Index, Stamp), entry);
  event.ServiceName = Kind === "service" ? Name : "";
  event.Author = author(Stamp);
  event.subject = Kind === "config" ? `${ConfigKind}/${Name}` : ServiceID;
  return event;
}
