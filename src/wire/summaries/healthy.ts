/** Decides which instances discovery returns: the healthy ones, and those that a minimum healthy share keeps. */
import { gossipCheckId, isMaintenanceCheck } from "../../domain/well-known-names.ts";
import { isExpiredLease, pingCheckId } from "../external/marks.ts";
import type { CheckServiceNode, HealthCheck } from "../structs/catalog.ts";
import type { HealthFloor } from "../structs/health-floor.ts";
import {
  completeWork,
  filterSliced,
  forEachSliced,
  mapSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { keyPart } from "../../lib/text/key-part.ts";

type Instances = readonly CheckServiceNode[];

/** Instances with the share that the server has applied to them. */
export interface FlooredInstances {
  readonly Nodes: Instances | null;
  readonly HealthFloor: HealthFloor | null;
}

/** A critical check makes an instance unhealthy, and with `onlyPassing` so does any other that is not passing. */
export function isHealthy(checks: readonly HealthCheck[] | null, onlyPassing: boolean): boolean {
  return (checks ?? []).every(({ Status }) => (onlyPassing ? Status === "passing" : Status !== "critical"));
}

/** Returns the healthy and the kept instances, in their order. */
export function usableInstances(floored: FlooredInstances, onlyPassing: boolean): Instances {
  return completeWork(selectUsable(floored, ({ Checks }) => isHealthy(Checks, onlyPassing)));
}

/** Like `usableInstances`, in slices and with the caller's test of health. */
export function* selectUsable(
  { Nodes, HealthFloor }: FlooredInstances,
  isUsable: (instance: CheckServiceNode) => boolean,
): SlicedWork<Instances> {
  if (!isActive(HealthFloor)) return yield* filterSliced(Nodes ?? [], isUsable);
  const isKept = yield* findKept(HealthFloor);
  return yield* filterSliced(Nodes ?? [], (one) => isUsable(one) || isKept(one));
}

/** Returns all instances, the kept ones without their checks, for consumers that judge the checks themselves. */
export function withKeptAsPassing(floored: FlooredInstances): Instances {
  return completeWork(markKeptAsPassing(floored));
}

/** Like `withKeptAsPassing`, in slices. */
export function* markKeptAsPassing({ Nodes, HealthFloor }: FlooredInstances): SlicedWork<Instances> {
  if (!isActive(HealthFloor)) return Nodes ?? [];
  const isKept = yield* findKept(HealthFloor);
  return yield* mapSliced(Nodes ?? [], (one) => (isKept(one) ? { ...one, Checks: null } : one));
}

export function isActive(floor: HealthFloor | null): floor is HealthFloor {
  return (floor?.Kept?.length ?? 0) > 0;
}

function* findKept({ Kept }: HealthFloor): SlicedWork<(instance: CheckServiceNode) => boolean> {
  const keptByFloor = new Set<string>();
  yield* forEachSliced(Kept ?? [], ({ Node, ServiceID }) =>
    keptByFloor.add(`${keyPart(Node)}\0${ServiceID}`),
  );
  return (instance) => keptByFloor.has(instanceId(instance));
}

export function instanceId({ Node, Service }: CheckServiceNode): string {
  return `${keyPart(Node?.Node ?? "")}\0${Service?.ID ?? ""}`;
}

export interface FloorRule {
  readonly Service: string;
  readonly MinHealthyPercent: number;
  /** Proxies whose instance is in maintenance, by `instanceId`. */
  readonly drained: ReadonlySet<string>;
  /** Checks that count as passing. */
  readonly ignored?: ReadonlySet<string>;
}

/** Chooses the failing instances that fill the share. Instances in maintenance neither count nor are chosen. */
export function* applyFloor(
  instances: Instances,
  { Service, MinHealthyPercent, drained, ignored }: FloorRule,
): SlicedWork<HealthFloor> {
  let counted = 0;
  const failing: Failure[] = [];
  yield* forEachSliced(instances, (one) => {
    if ((drained.size > 0 && drained.has(instanceId(one))) || (one.Checks ?? []).some(isMaintenance)) return;
    counted += 1;
    const failure = failureOf(one, ignored);
    if (failure !== undefined) failing.push(failure);
  });
  const Passing = counted - failing.length;
  const missing = Math.ceil((counted * MinHealthyPercent) / 100) - Passing;
  const best = missing > 0 ? (yield* sortSliced(failing, compareFailures)).slice(0, missing) : [];
  const Kept = yield* mapSliced(best, ({ Node, ServiceID, Status }) => ({ Node, ServiceID, Status }));
  return { Service, MinHealthyPercent, Instances: counted, Passing, Kept };
}

function isMaintenance({ CheckID }: HealthCheck): boolean {
  return isMaintenanceCheck(CheckID);
}

/** Reports whether a failing check means that nothing is heard from the instance or its node. */
function showsSilence(check: HealthCheck): boolean {
  return check.CheckID === gossipCheckId || check.CheckID === pingCheckId || isExpiredLease(check);
}

interface Failure {
  readonly Node: string;
  readonly ServiceID: string;
  readonly Status: "warning" | "critical";
  /** 0 for a warning, 1 for a critical check, 2 for an unreachable node or an expired lease. */
  readonly severity: number;
  readonly failingChecks: number;
  readonly sinceMs: number;
}

function failureOf(
  { Node, Service, Checks }: CheckServiceNode,
  ignored: FloorRule["ignored"],
): Failure | undefined {
  const failing = (Checks ?? []).filter(
    ({ Status, CheckID }) => Status !== "passing" && ignored?.has(CheckID) !== true,
  );
  if (failing.length === 0) return undefined;
  const isCritical = !isHealthy(failing, false);
  const isUnreachable = isCritical && failing.some(showsSilence);
  return {
    Node: Node?.Node ?? "",
    ServiceID: Service?.ID ?? "",
    Status: isCritical ? "critical" : "warning",
    severity: Number(isCritical) + Number(isUnreachable),
    failingChecks: failing.length,
    sinceMs: Math.min(...failing.map(({ LastTransition }) => LastTransition)),
  };
}

/** Orders by severity, then by the number of failing checks, then the most recently healthy first, then by name. */
function compareFailures(a: Failure, b: Failure): number {
  return (
    a.severity - b.severity ||
    a.failingChecks - b.failingChecks ||
    b.sinceMs - a.sinceMs ||
    compareText(a.Node, b.Node) ||
    compareText(a.ServiceID, b.ServiceID)
  );
}

function compareText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
