/**
 * Applies the size limit to what one request adds to a node. Replies repeat a node's fields and its own checks for each
 * instance on it. An agent's API and the leader both use this class.
 */
import { lowerName } from "../../domain/lower-name.ts";
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { nodeMaintenanceId } from "../../domain/well-known-names.ts";
import { sizeOf } from "../namespaces/row-size.ts";
import type { HealthCheck, Node } from "../structs/catalog.ts";

export type NodeFields = Pick<Node, "Datacenter" | "Address" | "TaggedAddresses" | "Meta" | "Locality">;

/** The node before the request. */
export interface StoredNode {
  fields(): NodeFields | undefined;
  /** Lists the checks that belong to no service. */
  checks(): readonly HealthCheck[];
  check(id: string): HealthCheck | undefined;
  hasInstance(id: string): boolean;
  /** Counts over all namespaces. */
  countInstances(): number;
}

/** A node up to this size may have any number of instances. */
const freeNodeSize = 4 * 1024;
/** The field names of a check in a reply. */
const checkOverhead = 256;
/** A registration fills in the datacenter, which must not count as growth. */
const datacenterSize = 64;

/** Each method returns the refusal of its row, or else counts the row as written. */
export class NodeGrowth {
  readonly #stored: StoredNode;
  /** The change in size by each written row: the node's under "", and its checks' under their IDs. */
  readonly #changes = new Map<string, number>();
  readonly #newInstances = new Set<string>();
  #change = 0;
  #storedSize: number | undefined;
  #storedCount: number | undefined;

  constructor(stored: StoredNode) {
    this.#stored = stored;
  }

  setFields(fields: NodeFields): string | undefined {
    return this.#resize("", fieldsSize(fields) - fieldsSize(this.#stored.fields()));
  }

  /** Never refuses the new result of a stored check, or maintenance. */
  addCheck(check: HealthCheck): string | undefined {
    const { CheckID, ServiceID } = check;
    if (ServiceID !== "" || CheckID === nodeMaintenanceId) return undefined;
    const stored = this.#stored.check(CheckID);
    const change =
      stored?.ServiceID === "" ? definitionSize(check) - definitionSize(stored) : checkSize(check);
    return this.#resize(`/${lowerName(CheckID)}`, change);
  }

  addInstance(id: string): string | undefined {
    if (this.#newInstances.has(lowerName(id)) || this.#stored.hasInstance(id)) return undefined;
    const problem = this.#problem(this.#change, this.#newInstances.size + 1);
    if (problem === undefined) this.#newInstances.add(lowerName(id));
    return problem;
  }

  #resize(key: string, change: number): string | undefined {
    const total = this.#change - (this.#changes.get(key) ?? 0) + change;
    const problem = total > this.#change ? this.#problem(total, this.#newInstances.size) : undefined;
    if (problem !== undefined) return problem;
    this.#changes.set(key, change);
    this.#change = total;
    return undefined;
  }

  #problem(change: number, addedCount: number): string | undefined {
    const stored = this.#stored;
    this.#storedSize ??= stored
      .checks()
      .reduce((sum, one) => sum + checkSize(one), fieldsSize(stored.fields()));
    const excess = this.#storedSize - freeNodeSize;
    if (excess + change <= 0) return undefined;

    this.#storedCount ??= stored.countInstances();
    const size = (excess + change) * (this.#storedCount + addedCount);
    return sizeProblem(sizeLimits.repeatedNode, size, excess * this.#storedCount);
  }
}

function fieldsSize(fields: NodeFields | undefined): number {
  if (fields === undefined) return 0;
  const { Datacenter, Address, TaggedAddresses, Meta, Locality } = fields;
  return Math.max(Datacenter.length, datacenterSize) + sizeOf({ Address, TaggedAddresses, Meta, Locality });
}

function definitionSize(check: HealthCheck): number {
  const { CheckID, Name, Notes, Type, ServiceName, ServiceTags, Definition } = check;
  return sizeOf({ CheckID, Name, Notes, Type, ServiceName, ServiceTags, Definition });
}

function checkSize(check: HealthCheck): number {
  return checkOverhead + definitionSize(check) + check.Status.length + check.Output.length;
}
