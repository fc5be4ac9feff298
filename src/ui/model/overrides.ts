/** Matches drains and weight overrides to instances, and validates their form. */
import type { Instance } from "../../client/catalog/rows.ts";
import type { Override } from "../../client/overrides/overrides.ts";
import { overrideLimits } from "../../domain/overrides/limits.ts";
import { parseDuration } from "../../lib/duration.ts";

/** An instance, or a whole node if `ServiceID` is "". */
export type Subject = Pick<Override, "Node" | "ServiceID" | "ServiceName">;
export type Setting = NonNullable<Override["Drain"]>;
export type SettingKind = "Drain" | "Weight";

/** One of the two settings of a record. */
export interface Entry {
  readonly record: Override;
  readonly kind: SettingKind;
  readonly setting: Setting;
}

export function nodeSubject(node: string): Subject {
  return { Node: node, ServiceID: "", ServiceName: "" };
}

export function subjectOf({ Node, Service }: Instance): Subject {
  return { Node: Node.Node, ServiceID: Service.ID, ServiceName: Service.Service };
}

/** Returns the instance whose overrides a sidecar inherits; undefined for other kinds. */
export function proxiedBy({ Node, Service }: Instance): Subject | undefined {
  const { DestinationServiceID: id, DestinationServiceName: name } = Service.Proxy;
  return Service.Kind === "connect-proxy" && typeof id === "string" && id !== "" && typeof name === "string"
    ? { Node: Node.Node, ServiceID: id, ServiceName: name }
    : undefined;
}

/** Ignores the case of the node and the ID, as the catalog does. */
export function subjectKey({ Node, ServiceID, ServiceName }: Subject): string {
  return JSON.stringify([Node.toLowerCase(), ServiceID.toLowerCase(), ServiceName]);
}

export function recordsOf(
  records: readonly Override[],
  subjects: readonly (Subject | undefined)[],
): readonly Override[] {
  const keys = new Set(subjects.filter((subject) => subject !== undefined).map(subjectKey));
  return records.filter((record) => keys.has(subjectKey(record)));
}

/** Lists drains before weights. */
export function entriesOf(records: readonly Override[]): readonly Entry[] {
  return (["Drain", "Weight"] as const).flatMap((kind) =>
    records.flatMap((record) => {
      const setting = record[kind];
      return setting === undefined ? [] : [{ record, kind, setting }];
    }),
  );
}

/** Returns the subject's own setting, never an inherited one. */
export function findEntry(
  records: readonly Override[],
  subject: Subject,
  kind: SettingKind,
): Entry | undefined {
  const node = subject.Node.toLowerCase();
  // Each row of a list calls this, so the cheap comparison comes first.
  const onNode = records.filter(({ Node }) => Node.toLowerCase() === node);
  return entriesOf(recordsOf(onNode, [subject])).find((entry) => entry.kind === kind);
}

/** A filter has at most 1,024 comparisons, and an instance takes two. */
export const selectionMax = 500;

/** A filter ends a string even at `\"`, and reads `"/a"` as a JSON pointer, so punctuation is escaped by its code. */
const quote = (name: string): string =>
  `"${name.replaceAll(/["\\/\p{Cc}]/gu, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`)}"`;

/** Builds a filter for exactly these instances, so that one request changes all of them or none. */
export function selectionFilter(subjects: readonly Subject[]): string {
  return subjects
    .map(({ Node, ServiceID }) => `(Node.Node == ${quote(Node)} and Service.ID == ${quote(ServiceID)})`)
    .join(" or ");
}

export type Draft = Readonly<Record<"weight" | "reason" | "duration", string>>;

/** Returns the first invalid field. An empty duration means no end. */
export function invalidField(
  { weight, reason, duration }: Draft,
  kind: SettingKind,
): keyof Draft | undefined {
  const isWeight =
    /^\d+$/u.test(weight.trim()) && Number(weight) >= 1 && Number(weight) <= overrideLimits.weight;
  if (kind === "Weight" && !isWeight) return "weight";
  if (new TextEncoder().encode(reason).length > overrideLimits.reasonBytes) return "reason";
  return duration.trim() === "" || (parseDuration(duration.trim()) ?? 0) > 0 ? undefined : "duration";
}
