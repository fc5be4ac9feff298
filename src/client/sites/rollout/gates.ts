/** Reads the health of the services that gate a roll-out. */
import { isMaintenanceCheck } from "../../../domain/well-known-names.ts";
import { serviceInstances } from "../../catalog/health.ts";
import type { Instance } from "../../catalog/rows.ts";
import { ClientUseError } from "../../http/errors.ts";
import type { HttpClient } from "../../http/http-client.ts";
import { number, objectOf, text, type Read } from "../../json/reader.ts";

export type InstanceStatus = "passing" | "warning" | "critical" | "maintenance";

export interface GateReading {
  readonly service: string;
  /** By node and service ID. */
  readonly instances: ReadonlyMap<string, InstanceStatus>;
}

/** Counts of instances, by their worst check. */
export const toServiceHealth = objectOf({
  Service: text,
  Passing: number,
  Warning: number,
  Critical: number,
  Maintenance: number,
});
export type ServiceHealth = Read<typeof toServiceHealth>;

/** Rejects with `ClientUseError` if ACLs hide instances, since a gate would then pass without seeing them. */
export async function readGates(
  { client, signal }: { readonly client: HttpClient; readonly signal: AbortSignal },
  services: readonly string[],
): Promise<readonly GateReading[]> {
  const all: GateReading[] = [];
  for (const service of services) {
    const { value, isFiltered } = await serviceInstances(client, service, { consistent: true, signal });
    if (isFiltered === true) {
      throw new ClientUseError(`the token needs service:read and node:read for all instances of ${service}`);
    }
    const idOf = ({ Node, Service }: Instance): string => JSON.stringify([Node.Node, Service.ID]);
    all.push({ service, instances: new Map(value.map((one) => [idOf(one), statusOf(one)])) });
  }
  return all;
}

function statusOf({ Checks }: Instance): InstanceStatus {
  if (Checks.some(({ CheckID }) => isMaintenanceCheck(CheckID))) return "maintenance";
  if (Checks.some(({ Status }) => Status === "critical")) return "critical";
  return Checks.every(({ Status }) => Status === "passing") ? "passing" : "warning";
}

export function healthOf({ service, instances }: GateReading): ServiceHealth {
  const counts = { passing: 0, warning: 0, critical: 0, maintenance: 0 };
  for (const status of instances.values()) counts[status] += 1;
  const { passing: Passing, warning: Warning, critical: Critical, maintenance: Maintenance } = counts;
  return { Service: service, Passing, Warning, Critical, Maintenance };
}

/** Tests if each gate has a healthy instance, and none has a critical one. */
export function areHealthy(gates: readonly string[], health: readonly ServiceHealth[]): boolean {
  const isServed = (gate: string): boolean =>
    health.some((one) => one.Service === gate && servingCount(one) > 0);
  return gates.every(isServed) && health.every(({ Critical }) => Critical === 0);
}

/** Counts the instances that discovery returns. */
export function servingCount({ Passing, Warning }: ServiceHealth): number {
  return Passing + Warning;
}
