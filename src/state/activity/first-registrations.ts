/** Finds the services and nodes that did not exist at the start of a period. */
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { getNode, instancesOf } from "../catalog/tables.ts";
import type { Scope } from "../store/scope.ts";
import { activityLog } from "./log.ts";
import { scanLog } from "./scan.ts";
import type { TimelineQuery } from "./timelines.ts";

interface RegistrationQuery extends Pick<TimelineQuery, "isVisible"> {
  readonly kind: "service" | "node";
  readonly sinceMs: number;
}

/** Returns the time of each name's first registration. A name is new if the period's changes explain all its rows. */
export function* firstRegistrations(
  scope: Scope,
  { kind, sinceMs, isVisible }: RegistrationQuery,
): SlicedWork<Map<string, number>> {
  const isNode = kind === "node";
  const entries = scanLog(activityLog.read(isNode ? scope.partition : scope).clone(), {
    sinceMs,
    timeOf: ({ Stamp }) => Stamp.Time,
    select: (entry) =>
      entry.Kind === kind && (entry.Operation === "create" || entry.Operation === "delete")
        ? entry
        : undefined,
  });

  const changes = new Map<string, { addedCount: number; firstMs: number }>();
  yield* forEachSliced(entries, ({ Name, Node, Operation, Stamp }) => {
    if (!isVisible(isNode ? { Node: Name, ServiceName: "" } : { Node, ServiceName: Name })) return;
    const change = getOrCreate(changes, Name, () => ({ addedCount: 0, firstMs: 0 }));
    change.addedCount += Operation === "create" ? 1 : -1;
    change.firstMs = Stamp.Time;
  });

  const rowCount = (name: string): number =>
    isNode
      ? Number(getNode(scope, name) !== undefined)
      : instancesOf(scope, name).filter(
          ({ node, row }) => row.Service === name && isVisible({ Node: node, ServiceName: name }),
        ).length;
  const times = new Map<string, number>();
  for (const [name, { addedCount, firstMs }] of changes) {
    if (addedCount > 0 && addedCount >= rowCount(name)) times.set(name, firstMs);
    yield;
  }
  return times;
}
