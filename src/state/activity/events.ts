/** Joins the key history, the health history, the activity log and the ACL logs into one list of events. */
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { ActivityEvent } from "../../wire/structs/activity/reads.ts";
import type { AclChange, ActivityEntry } from "../../wire/structs/activity/records.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import type { ChangeStamp } from "../../wire/kv/structs.ts";
import { authorOf, type Author } from "../acl/author.ts";
import { healthHistoryLog, transitionsIndex } from "../catalog/health-history.ts";
import { kvHistoryIndex, noStamp, readKeyHistory } from "../kv/history.ts";
import { kvMaxIndex } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import type { Scope } from "../store/scope.ts";
import { activityLog, sharedActivityIndex } from "./log.ts";
import { mergeNewestFirst, scanLog } from "./scan.ts";
import type { SlicedItems } from "../../lib/async/sliced-work.ts";
import type { KeyChange } from "../../wire/kv/history.ts";
import { isOverrideOp } from "../../wire/overrides/structs.ts";
import { subjectOfAccessor } from "../../wire/acl/login-subjects.ts";
import { removalReason } from "../../domain/removal-causes.ts";
import { aclActivityIndex, aclLogs } from "./acl-log.ts";

/** An event with the exact name of its subject: the bytes of a key, or an ID. */
export interface Activity extends ActivityEvent {
  readonly subject: string;
  /** See `Author`. The event is shared by all readers, so the server hides its author from some. */
  readonly privateTo: Author["privateTo"];
}

/** Bounds the work of a read. The result may still hold events from before `sinceMs`. */
export interface ActivityRange {
  readonly kinds: readonly string[];
  readonly sinceMs?: number;
  /** Selects every stored change from this index on, also beyond the limits, as a subscriber needs them. */
  readonly fromIndex?: number;
  readonly visible?: ActivityVisibility | undefined;
  /** Gives unnamed tokens their present labels. Those may change, which the rows of a stream must not. */
  readonly labelsTokens?: boolean;
}

/** Tests that skip a change before its event is built. */
export interface ActivityVisibility {
  key(key: string): boolean;
  transition(transition: HealthTransition): boolean;
  entry(entry: ActivityEntry): boolean;
}

/** The default namespace stores these, and every namespace lists them. */
const sharedKinds: ReadonlySet<string> = new Set(["node", "leader"]);

/** Returns the retained events, newest first. Later writes do not affect them, unless the range has a `fromIndex`. */
export function activityOf(recording: Scope, range: ActivityRange): SlicedItems<Activity> {
  const { kinds, visible } = range;
  watchActivity(recording, kinds);
  const scope = recording.unwatched("watchActivity covers the requested kinds");
  const author = authorReader(scope);
  const entriesOf = (owner: Scope, wanted: readonly string[]): SlicedItems<Activity> =>
    scanLog(activityLog.read(owner).clone(), {
      ...range,
      timeOf: ({ Stamp }) => Stamp.Time,
      select: (entry) =>
        wanted.includes(entry.Kind) && visible?.entry(entry) !== false
          ? entryEvent(entry, author)
          : undefined,
    });
  const shared = kinds.filter((kind) => scope.namespace !== "" && sharedKinds.has(kind));
  return mergeNewestFirst([
    ...(shared.length > 0 ? [entriesOf(scope.partition, shared)] : []),
    entriesOf(scope, kinds),
    ...(kinds.includes("health") ? [healthEvents(scope, range)] : []),
    ...(kinds.includes("key") ? [keyEvents(scope, range, author)] : []),
    ...(kinds.includes("acl") ? aclLogs : []).map((log) =>
      scanLog(log.read(scope).clone(), {
        ...range,
        timeOf: ({ Stamp }) => Stamp.Time,
        select: (entry) => {
          const event = aclEvent(entry, author);
          return range.labelsTokens === true ? withTokenLabel(event, scope.namespace, author) : event;
        },
      }),
    ),
  ]);
}

/** Records the dependencies of `activityOf`. */
export function watchActivity(scope: Scope, kinds: readonly string[]): void {
  activityLog.read(scope);
  activityLog.read(scope.partition);
  if (kinds.includes("health")) healthHistoryLog.read(scope);
  if (kinds.includes("acl")) for (const log of aclLogs) log.read(scope);
  if (!kinds.includes("key")) return;
  readKeyHistory(scope);
  scope.dependOnPrefix("");
}

/** Returns the query index of `activityOf`. */
export function activityIndex(scope: Scope, kinds: readonly string[]): number {
  return Math.max(
    kinds.includes("acl") ? aclActivityIndex(scope) : 0,
    activityLog.read(scope).last?.Index ?? 0,
    scope.maxIndex(sharedActivityIndex),
    transitionsIndex(scope, { service: "", node: "" }),
    scope.maxIndex(kvHistoryIndex),
    kvMaxIndex(scope),
  );
}

/** Identifies an event, and orders those of one index. */
export function cursorOf({ Index, Kind, Node, subject, Operation }: Activity): string {
  return `${Index}/${Kind}/${Node}/${subject}/${Operation}`;
}

type AuthorReader = (accessorId: string, index: number) => Author;

/** Looks each existing token up once. */
function authorReader(scope: Scope): AuthorReader {
  const authors = new Map<string, Author>();
  return (accessorId, index) => {
    const known = authors.get(accessorId);
    if (known?.sinceIndex !== undefined && known.sinceIndex <= index) return known;
    const author = authorOf(scope, accessorId, index);
    if (author.sinceIndex !== undefined) authors.set(accessorId, author);
    return author;
  };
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
    Cause: "",
    Output: "",
    Fields: null,
    ACLKind: "",
    ID: "",
    Before: null,
    After: null,
    IsCut: false,
    Author: "",
    subject: "",
    privateTo: undefined,
  };
}

function setAuthor(event: Draft, { label, privateTo }: Author): void {
  event.Author = label;
  event.privateTo = privateTo;
}

function keyEvents(scope: Scope, range: ActivityRange, author: AuthorReader): SlicedItems<Activity> {
  const history = readKeyHistory(scope).clone();
  const isRetained = range.fromIndex === undefined ? history.retentionTest() : undefined;
  const select = (change: KeyChange): KeyChange | undefined => {
    const isVisible = range.visible?.key(change.Key) !== false;
    // A hidden key matters only if it shares a byte limit.
    if (!isVisible && history.limits.ruleOf(change.Key).MaxBytes === 0) return undefined;
    return isRetained?.(change) !== false && isVisible ? change : undefined;
  };
  // A clone for each commit of a subscriber would slow the writes down.
  const rows = range.fromIndex === undefined ? kvs.scan(scope).clone() : kvs.scan(scope);
  return eventsOfChanges(
    scanLog(history, { ...range, timeOf: ({ Stamp }) => Stamp.Time, select }),
    rows,
    author,
  );
}

/** Takes the newest change first, because only a key's next change tells whether this one deleted it. */
function* eventsOfChanges(
  changes: SlicedItems<KeyChange>,
  rows: { has(key: string): boolean },
  author: AuthorReader,
): SlicedItems<Activity> {
  const later = new Map<ByteString, { event: Draft; existed: boolean; exists: boolean }>();
  const events: Activity[] = [];
  for (const change of changes) {
    if (change === undefined) {
      yield;
      continue;
    }

    const { Key, Index, Stamp, Before } = change;
    if (events[0]?.Index !== Index) yield* events.splice(0);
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
    setAuthor(event, author(Stamp.AccessorID, Index));
    event.subject = Key;
  }

  yield* events;
}

function healthEvents(scope: Scope, range: ActivityRange): SlicedItems<Activity> {
  const history = healthHistoryLog.read(scope).clone();
  const isRetained = range.fromIndex === undefined ? history.retentionTest() : undefined;
  return scanLog(history, {
    ...range,
    timeOf: ({ Time }) => Time,
    select: (one) =>
      range.visible?.transition(one) !== false && isRetained?.(one) !== false
        ? healthEvent(history.withOutput(one))
        : undefined,
  });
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

const operationsWithNote: ReadonlySet<string> = new Set(["join", "maintenance"]);

function entryEvent({ Stamp, ...entry }: ActivityEntry, author: AuthorReader): Activity {
  const { Kind, Index, Name, ServiceID, ConfigKind } = entry;
  const event: Draft = Object.assign(newEvent(Kind, Index, Stamp), entry);
  if (isOverrideOp(entry.Operation) || operationsWithNote.has(entry.Operation)) {
    [event.Output, event.Fields] = [entry.Fields?.[0] ?? "", null];
  }
  const reason = entry.Operation === "delete" ? removalReason(Stamp.Cause) : undefined;
  if (reason !== undefined) [event.Cause, event.Output] = [Stamp.Cause, reason];
  event.ServiceName = Kind === "service" ? Name : "";
  setAuthor(event, author(Stamp.AccessorID, Index));
  event.subject = Kind === "config" ? `${ConfigKind}/${Name}` : ServiceID;
  return event;
}

function aclEvent(entry: AclChange, author: AuthorReader): Draft {
  const { Index, Stamp, Kind, ID, Operation, Kept } = entry;
  const event = newEvent("acl", Index, Stamp);
  event.Operation = Operation;
  event.ACLKind = Kind;
  event.ID = ID;
  event.Name = entry.Name;
  event.Cause = Operation === "delete" ? Stamp.Cause : "";
  event.Fields = entry.Fields;
  event.Before = [...(Kept ?? []), ...(entry.Removed ?? [])];
  event.After = [...(Kept ?? []), ...(entry.Added ?? [])];
  event.IsCut = entry.IsCut;
  const person = subjectOfAccessor(Stamp.AccessorID);
  if (person === undefined) setAuthor(event, author(Stamp.AccessorID, Index));
  else [event.AccessorID, event.Author] = ["", person];
  event.subject = `${Kind}/${ID}`;
  return event;
}

function withTokenLabel(event: Draft, namespace: string, author: AuthorReader): Activity {
  if (event.ACLKind !== "token" || event.Name !== "") return event;
  // The reader has `acl:read` only here, and another namespace may have reused the accessor ID.
  const { label, privateTo = namespace } = author(event.ID, event.Index);
  if (privateTo === namespace) event.Name = label;
  return event;
}
