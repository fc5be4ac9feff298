/** Records changes in the activity log. Time and author come from the stamp of the command that makes them. */
import { localName } from "../../domain/qualified-name.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { DecodeError, unlessThrown } from "../../lib/errors.ts";
import { ActivityEntry, type LeaderAnnouncement } from "../../wire/structs/activity/records.ts";
import { isNamespacedKind } from "../../wire/structs/config/references.ts";
import type { StoredConfigEntry } from "../../wire/structs/config/stored-entry.ts";
import type { Scope } from "../store/scope.ts";
import { activityLog, sharedActivityIndex } from "./log.ts";
import { LastIndex } from "../store/last-index.ts";
import type { OverrideTarget } from "../../wire/overrides/structs.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";
import { maintenanceCause } from "../../domain/removal-causes.ts";
import { isMaintenanceCheck } from "../../domain/well-known-names.ts";

/** Index of the leaders' announcements, which change no table. */
const announcementIndex = new LastIndex("activity", "cluster");

/** Fields that servers maintain. The leader also toggles `EnableTagOverride`, to force a write. */
const unreportedFields: ReadonlySet<string> = new Set([
  "CreateIndex",
  "ModifyIndex",
  "Hash",
  "Status",
  "EnableTagOverride",
]);

export interface Change<Row> {
  readonly index: number;
  readonly before: Row | undefined;
  readonly after: Row | undefined;
}

type Subject = Pick<ActivityEntry, "Kind" | "Name"> & Partial<ActivityEntry>;

/** Records that a row was created, updated or deleted. The exporting cluster records imported rows. */
export function recordRowChange<Row extends object>(
  scope: Scope,
  { index: Index, before, after }: Change<Row>,
  subjectOf: (row: Row) => Subject,
): void {
  const { stamp } = scope;
  const row = after ?? before;
  if (stamp === null || row === undefined || scope.peerName !== "") return;
  // `KeepsAttempts` is a rule of the command, which older servers would drop from the entry.
  const Stamp = stamp.KeepsAttempts
    ? { Time: stamp.Time, AccessorID: stamp.AccessorID, Cause: stamp.Cause }
    : stamp;
  const Fields = before && after ? changedFields(before, after) : null;
  if (Fields?.length === 0) return;
  const Operation = before === undefined ? "create" : after === undefined ? "delete" : "update";
  const { Kind, Name, Node = "", ServiceID = "", ConfigKind = "" } = subjectOf(row);
  if (Kind === "node" && scope.hasNamespaces) scope.raiseIndex(sharedActivityIndex, Index);
  activityLog
    .write(scope)
    .append({ Index, Stamp, Kind, Operation, Name, Node, ServiceID, ConfigKind, Fields });
}

export function recordConfigChange(scope: Scope, { index, before, after }: Change<StoredConfigEntry>): void {
  const row = after ?? before;
  if (row === undefined || scope.stamp === null) return;
  // The mesh entry is stored without a name.
  const subject = {
    Kind: "config",
    ConfigKind: row.kind,
    Name: (isNamespacedKind(row.kind) && row.namespace !== "*" ? localName(row.name) : row.name) || row.kind,
  };
  recordRowChange(
    scope,
    { index, before: before && fieldsOf(before), after: after && fieldsOf(after) },
    () => subject,
  );
}

export function recordLeader(
  scope: Scope,
  Index: number,
  { Operation, Node, Stamp }: LeaderAnnouncement,
): void {
  const after = ActivityEntry.make({ Index, Stamp, Kind: "leader", Operation, Name: Node, Node });
  activityLog.write(scope).append(after);
  scope.setIndex(announcementIndex, Index);
  if (scope.hasNamespaces) scope.raiseIndex(sharedActivityIndex, Index);
  scope.logChange({ table: "activity", key: Node, before: undefined, after });
}

/** The size limit of the log does not count a note, so a long one is cut. */
const noteLengthMax = 200;

/** Records the start or end of an override. `Fields` holds the note, since older servers would drop a new field. */
export function recordOverride(
  scope: Scope,
  { Node, ServiceID, ServiceName }: OverrideTarget,
  { note, ...event }: Pick<ActivityEntry, "Index" | "Stamp" | "Operation"> & { readonly note: string },
): void {
  const Kind = ServiceID === "" ? "node" : "service";
  const text =
    note.length > noteLengthMax ? `${note.slice(0, noteLengthMax).replace(/\p{Surrogate}$/u, "")}…` : note;
  if (Kind === "node" && scope.hasNamespaces) scope.raiseIndex(sharedActivityIndex, event.Index);
  const Fields = text === "" ? null : [text];
  const after = { ...event, Kind, Name: ServiceName || Node, Node, ServiceID, ConfigKind: "", Fields };
  activityLog.write(scope).append(after);
  // Streams follow the change log, and an override may change no row of the catalog.
  scope.logChange({ table: "activity", key: `${Node}/${ServiceID}`, before: undefined, after });
}

/** Records the start or end of maintenance mode, in the form of an override. */
export function recordMaintenance(scope: Scope, { index: Index, before, after }: Change<HealthCheck>): void {
  const { stamp: Stamp } = scope;
  if (Stamp?.Cause !== maintenanceCause || scope.peerName !== "" || (before && after)) return;
  const check = after ?? before;
  if (check === undefined || !isMaintenanceCheck(check.CheckID) || isDrainCheck(check)) return;

  const { Node, ServiceID } = check;
  const target = { Node, ServiceID, ServiceName: ServiceID === "" ? "" : check.ServiceName };
  const Operation = after === undefined ? "maintenance-end" : "maintenance";
  recordOverride(scope, target, { Index, Stamp, Operation, note: after?.Notes ?? "" });
}

/** Records the use of an invitation, in the form of a node's override. */
export function recordJoin(
  scope: Scope,
  Node: string,
  event: Pick<ActivityEntry, "Index" | "Stamp"> & { readonly note: string },
): void {
  recordOverride(scope, { Node, ServiceID: "", ServiceName: "" }, { ...event, Operation: "join" });
}

/** An undecodable entry must not fail the command that replaces it. */
function fieldsOf(row: StoredConfigEntry): object {
  return unlessThrown(DecodeError, () => row.entry ?? {}) ?? {};
}

export function changedFields<Row extends object>(before: Row, after: Row): string[] {
  const names = Object.keys(after) as (keyof Row & string)[];
  return names
    .filter((name) => !unreportedFields.has(name) && !isSameValue(before[name], after[name]))
    .sort();
}
