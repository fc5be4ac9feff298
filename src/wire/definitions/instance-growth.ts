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
type Sized = Labels & Pick<NodeService, "Proxy">;

interface CheckIds {
  readonly CheckID: string;
  readonly ServiceID: string;
}

/** The rows before the request. The service ID "" stands for the node. */
export interface StoredRows {
  service(id: string): Sized | undefined;
  check(id: string, serviceId: string): CheckIds | undefined;
  countChecks(serviceId: string): number;
  /** Lists the growth of other requests that may still be stored. */
  inFlight?(serviceId: string): Iterable<Growth>;
}

/** The growth of a service, or of the node as the owner of checks. */
export interface Growth {
  readonly id: string;
  /** Characters that each check repeats. */
  readonly size: number;
  readonly addedChecks: ReadonlySet<string>;
}

export const noStoredRows: StoredRows = {
  service: () => undefined,
  check: () => undefined,
  countChecks: () => 0,
};

interface Owner extends Growth {
  size: number;
  readonly addedChecks: Set<string>;
  readonly storedSize: number;
  /** The largest size in flight. */
  readonly pendingSize: number;
  /** The new checks of this request and of those in flight. */
  readonly newChecks: Set<string>;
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

  addService(service: Sized): string | undefined {
    const stored = this.#stored.service(service.ID);
    const owner = this.#ownerOf(service.ID);
    const size = repeatedSize(this.#node, service);
    const problem =
      sizeProblem(sizeLimits.serviceId, ownLength(service.ID), ownLength(stored?.ID ?? "")) ??
      sizeProblem(sizeLimits.serviceName, ownLength(service.Service), ownLength(stored?.Service ?? "")) ??
      sizeProblem(sizeLimits.upstreams, countUpstreams(service), countUpstreams(stored)) ??
      this.#productProblem(owner, size, owner.newChecks.size);
    if (problem === undefined) owner.size = size;
    return problem;
  }

  addCheck({ CheckID, ServiceID }: CheckIds): string | undefined {
    const stored = this.#stored.check(CheckID, ServiceID);
    if (isCheckOf(stored, ServiceID) || CheckID === maintenanceId(ServiceID)) return undefined;

    const owner = this.#ownerOf(ServiceID);
    const newCount = owner.newChecks.size + Number(!owner.newChecks.has(CheckID));
    const problem =
      sizeProblem(sizeLimits.checkId, CheckID.length, stored?.CheckID.length) ??
      this.#productProblem(owner, owner.size, newCount);
    if (problem !== undefined) return problem;

    owner.addedChecks.add(CheckID);
    owner.newChecks.add(CheckID);
    return undefined;
  }

  /** Lists the owners that the request has grown so far. */
  grown(): readonly Growth[] {
    return [...this.#owners.values()].filter((one) => one.size > one.storedSize || one.addedChecks.size > 0);
  }

  #ownerOf(id: string): Owner {
    return getOrCreate(this.#owners, lowerName(id), () => {
      const size = repeatedSize(this.#node, id === "" ? undefined : this.#stored.service(id));
      const newChecks = new Set<string>();
      let pendingSize = 0;
      for (const other of this.#stored.inFlight?.(id) ?? []) {
        pendingSize = Math.max(pendingSize, other.size);
        for (const checkId of other.addedChecks) {
          if (!isCheckOf(this.#stored.check(checkId, id), id)) newChecks.add(checkId);
        }
      }
      return { id, size, addedChecks: new Set(), storedSize: size, pendingSize, newChecks };
    });
  }

  #productProblem(
    { id, storedSize, pendingSize }: Owner,
    ownSize: number,
    addedCount: number,
  ): string | undefined {
    if (ownSize <= storedSize && addedCount === 0) return undefined;

    const size = Math.max(ownSize, pendingSize);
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

/** Leaves out those that an agent adds from the central defaults. */
function countUpstreams(service: Sized | undefined): number {
  const upstreams = service?.Proxy.Upstreams ?? [];
  return upstreams.reduce((count, { CentrallyConfigured }) => count + Number(!CentrallyConfigured), 0);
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
