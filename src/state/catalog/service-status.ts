/**
 * Counts the instances of a service by status, with the definitions of the web UI's overview.
 *
 * Maintenance and drains differ: both have the status `maintenance`, which hides any failure of the instance, even an
 * unreachable node, and never makes a service count as down.
 */
import { isMaintenanceCheck, sidecarSuffix } from "../../domain/well-known-names.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { checksOfService, hasInstances, ownerKey, services, type ServiceRow } from "./tables.ts";

/** Ordered by precedence: an instance has the first status that one of its checks has. */
export const instanceStatuses = ["maintenance", "critical", "warning", "passing"] as const;
type InstanceStatus = (typeof instanceStatuses)[number];
export type InstanceCounts = Record<InstanceStatus, number>;

/** Ordered from worst to best. */
export const serviceStatuses = ["down", "vanished", "degraded", "warning", "maintenance", "passing"] as const;
export type ServiceStatus = (typeof serviceStatuses)[number];

export interface ServiceTally {
  readonly counts: InstanceCounts;
  /** Latest `LastTransition` of a failing or warning check, in Unix milliseconds; 0 if unknown. */
  readonly failedMs: number;
}

interface Verdict {
  readonly status: InstanceStatus;
  readonly failedMs: number;
}

const passing: Verdict = { status: "passing", failedMs: 0 };
const instancesPerYield = 32;

export function noInstances(): InstanceCounts {
  return { maintenance: 0, critical: 0, warning: 0, passing: 0 };
}

/** An instance with a warning still serves. */
export function serviceStatusOf(counts: InstanceCounts): ServiceStatus {
  if (counts.critical > 0) return counts.passing + counts.warning > 0 ? "degraded" : "down";
  const others = ["warning", "maintenance", "passing"] as const;
  return others.find((status) => counts[status] > 0) ?? "vanished";
}

/** Tests if a name belongs to the sidecars of a registered service. Other proxies are services of their own. */
export function isSidecarName(scope: Scope, name: string): boolean {
  return (
    name.endsWith(sidecarSuffix) &&
    services.first(scope, ["byName", foldName(name)])?.row.Kind === "connect-proxy" &&
    hasInstances(scope, name.slice(0, -sidecarSuffix.length))
  );
}

/** Reads the services of one namespace. The scope must be frozen, since the verdicts of nodes are cached. */
export class ServiceTallies {
  readonly #scope: Scope;
  readonly #nodes = new Map<string, Verdict>();

  constructor(frozen: Scope) {
    this.#scope = frozen;
  }

  /** Counts each instance with the checks of its node and of its sidecar. */
  *of(name: string): SlicedWork<ServiceTally> {
    const sidecars = yield* this.#sidecars(name + sidecarSuffix);
    const counts = noInstances();
    let failedMs = 0;
    const count = (verdict: Verdict): void => {
      counts[verdict.status] += 1;
      failedMs = Math.max(failedMs, verdict.failedMs);
    };

    const unpaired: Verdict[] = [];
    yield* this.#forEach(name, ({ node, row }, verdict) => {
      const key = sidecars.size === 0 ? "" : ownerKey(node, row.ID);
      const sidecar = sidecars.get(key);
      sidecars.delete(key);
      if (sidecar === undefined) unpaired.push(verdict);
      else count(combine(verdict, sidecar));
    });

    // A sidecar need not name its instance, nor run on its node. Those pair up in node order.
    const others = sidecars.values();
    for (const [at, verdict] of unpaired.entries()) {
      count(combine(verdict, others.next().value ?? passing));
      if ((at + 1) % instancesPerYield === 0) yield;
    }
    return { counts, failedMs };
  }

  /** Returns the verdicts of sidecars by the key of the instance that they name, or else by their own. */
  *#sidecars(name: string): SlicedWork<Map<string, Verdict>> {
    const found = new Map<string, Verdict>();
    if (!isSidecarName(this.#scope, name)) return found;
    yield* this.#forEach(name, ({ node, row }, verdict) => {
      const key = ownerKey(node, row.Proxy.DestinationServiceID || row.ID);
      // One working sidecar suffices, as while a new one replaces it.
      const other = found.get(key);
      if (other === undefined || rankOf(verdict) > rankOf(other)) found.set(key, verdict);
    });
    return found;
  }

  *#forEach(name: string, visit: (instance: ServiceRow, verdict: Verdict) => void): SlicedWork<void> {
    let count = 0;
    for (const instance of services.walkGroup(this.#scope, "byName", foldName(name))) {
      const { node, row } = instance;
      const ofNode = getOrCreate(this.#nodes, node, () => this.#verdict(node, ""));
      // A proxy's alias check fails during the maintenance of its instance.
      const { DestinationServiceID } = row.Proxy;
      const ofDestination = DestinationServiceID === "" ? passing : this.#verdict(node, DestinationServiceID);
      const own = ofDestination.status === "maintenance" ? ofDestination : this.#verdict(node, row.ID);
      visit(instance, combine(ofNode, own));
      count += 1;
      if (count % instancesPerYield === 0) yield;
    }
    yield;
  }

  #verdict(node: string, serviceId: string): Verdict {
    return checksOfService(this.#scope, node, serviceId).map(verdictOfCheck).reduce(combine, passing);
  }
}

/** An unknown status counts as critical. A drain's check has the ID of a maintenance check. */
function verdictOfCheck(check: HealthCheck): Verdict {
  if (check.Status === "passing") return passing;
  if (isMaintenanceCheck(check.CheckID)) return { status: "maintenance", failedMs: 0 };
  return { status: check.Status === "warning" ? "warning" : "critical", failedMs: check.LastTransition };
}

const rankOf = ({ status }: Verdict): number => instanceStatuses.indexOf(status);

/** Returns the verdict with precedence. Of two equal ones, the earlier began the failure. */
function combine(a: Verdict, b: Verdict): Verdict {
  return (rankOf(a) - rankOf(b) || a.failedMs - b.failedMs) <= 0 ? a : b;
}
