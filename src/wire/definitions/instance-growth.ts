/**
 * Applies the size limits to the services and checks that one request writes on one node, in one namespace.
 *
 * Each check repeats its node's name, and its service's ID, name and tags, in replies and in snapshots. An agent's API
 * and the leader both use this class, so the servers accept what an agent accepts.
 */
import { lowerName } from "../../domain/lower-name.ts";
import { drainCheckId } from "../../domain/overrides/drain-check.ts";
import { sizeLimits, sizeProblem, tagOverhead } from "../../domain/size-limits.ts";
import { nodeMaintenanceId, serviceMaintenancePrefix, sidecarSuffix } from "../../domain/well-known-names.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { NodeService } from "./service.ts";

type Labels = Pick<NodeService, "ID" | "Service" | "Tags">;

interface CheckIds {
  readonly CheckID: string;
  readonly ServiceID: string;
}

/** The rows before the request. The service ID "" stands for the node. */
export interface StoredRows {
  service(id: string): Labels | undefined;
  check(id: string, serviceId: string): CheckIds | undefined;
  countChecks(serviceId: string): number;
}

export const noStoredRows: StoredRows = {
  service: () => undefined,
  check: () => undefined,
  countChecks: () => 0,
};

/** A service or the node, as the owner of checks. Sizes are those that each check repeats. */
interface Owner {
  readonly id: string;
  readonly storedSize: number;
  size: number;
  readonly addedChecks: Set<string>;
}

/** Returns the characters that each check of a service repeats, or without one, each check of the node. */
export function repeatedSize(node: string, service: Labels | undefined): number {
  if (service === undefined) return node.length;
  let size = node.length + service.ID.length + service.Service.length;
  for (const tag of service.Tags ?? []) size += tag.length + tagOverhead;
  return size;
}

/** Each method returns the refusal of its row, or else counts the row as written. */
export class InstanceGrowth {
  readonly #node: string;
  readonly #stored: StoredRows;
  readonly #owners = new Map<string, Owner>();

  constructor(node: string, stored: StoredRows) {
    this.#node = node;
    this.#stored = stored;
  }

  addService(service: Labels): string | undefined {
    const stored = this.#stored.service(service.ID);
    const owner = this.#ownerOf(service.ID);
    const size = repeatedSize(this.#node, service);
    const problem =
      sizeProblem(sizeLimits.serviceId, ownLength(service.ID), ownLength(stored?.ID ?? "")) ??
      sizeProblem(sizeLimits.serviceName, ownLength(service.Service), ownLength(stored?.Service ?? "")) ??
      this.#productProblem(owner, size, owner.addedChecks.size);
    if (problem === undefined) owner.size = size;
    return problem;
  }

  addCheck({ CheckID, ServiceID }: CheckIds): string | undefined {
    const stored = this.#stored.check(CheckID, ServiceID);
    if (isCheckOf(stored, ServiceID) || CheckID === maintenanceId(ServiceID)) return undefined;

    const owner = this.#ownerOf(ServiceID);
    if (owner.addedChecks.has(CheckID)) return undefined;
    const problem =
      sizeProblem(sizeLimits.checkId, CheckID.length, stored?.CheckID.length) ??
      this.#productProblem(owner, owner.size, owner.addedChecks.size + 1);
    if (problem === undefined) owner.addedChecks.add(CheckID);
    return problem;
  }

  #ownerOf(id: string): Owner {
    return getOrCreate(this.#owners, lowerName(id), () => {
      const size = repeatedSize(this.#node, id === "" ? undefined : this.#stored.service(id));
      return { id, storedSize: size, size, addedChecks: new Set() };
    });
  }

  #productProblem({ id, storedSize }: Owner, size: number, addedCount: number): string | undefined {
    if (size <= storedSize && addedCount === 0) return undefined;
    // An operator may always add these two checks, so they must not use up the room of others.
    const exempt = [maintenanceId(id), drainCheckId(id)].filter((checkId) =>
      isCheckOf(this.#stored.check(checkId, id), id),
    );
    const storedCount = this.#stored.countChecks(id) - exempt.length;
    return sizeProblem(
      sizeLimits.repeatedInChecks,
      size * (storedCount + addedCount),
      storedSize * storedCount,
    );
  }
}

function isCheckOf(check: CheckIds | undefined, serviceId: string): boolean {
  return (
    check !== undefined &&
    (check.ServiceID === serviceId || lowerName(check.ServiceID) === lowerName(serviceId))
  );
}

function maintenanceId(serviceId: string): string {
  return serviceId === "" ? nodeMaintenanceId : serviceMaintenancePrefix + serviceId;
}

/** Leaves out the suffix that an agent adds, so that a service with the longest name can have a sidecar. */
function ownLength(name: string): number {
  return name.length - (name.endsWith(sidecarSuffix) ? sidecarSuffix.length : 0);
}
