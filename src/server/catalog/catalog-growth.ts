/** Applies the size limits to the catalog rows that one request writes in one namespace. */
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { must } from "../../lib/assert.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import {
  checks,
  checksOfService,
  getNode,
  getOwnCheck,
  getService,
  ownerKey,
  scopeOfCheck,
  services,
} from "../../state/catalog/tables.ts";
import { tenantsOf } from "../../state/namespaces/node-tenants.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Scope } from "../../state/store/scope.ts";
import { InstanceGrowth, type Growth } from "../../wire/definitions/instance-growth.ts";
import { NodeGrowth, type NodeFields } from "../../wire/definitions/node-growth.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";

/** Throws `RpcError` for a new node whose name is too long. */
export function checkNodeName(scope: Scope, name: string): void {
  const problem = sizeProblem(sizeLimits.nodeName, name.length);
  if (problem !== undefined && getNode(scope, name) === undefined) throw new RpcError(problem);
}

/** The admitted growth that the log has yet to apply, by namespace, node and service. */
export type GrowthInFlight = Map<string, Set<Growth>>;

interface Registration {
  readonly Node: string;
  readonly Service: NodeService | null;
  readonly Checks: readonly (HealthCheck | null)[] | null;
}

/** Follows the rows of one request, each of which sees the earlier ones. Methods that add rows throw `RpcError`. */
export class CatalogGrowth {
  readonly #scope: Scope;
  readonly #inFlight: GrowthInFlight | undefined;
  /** By folded name. */
  readonly #byNode = new Map<string, InstanceGrowth>();
  readonly #nodes = new Map<string, NodeGrowth>();

  constructor(scope: Scope, inFlight?: GrowthInFlight) {
    this.#scope = scope;
    this.#inFlight = inFlight;
  }

  addRegistration({ Node, Service, Checks }: Registration): this {
    if (Service !== null) this.addService(Node, Service);
    for (const check of Checks ?? []) if (check !== null) this.addCheck(check, Node);
    return this;
  }

  /** `keepsStored` says that the fields apply only to a new node. */
  setNode(node: NodeFields & { readonly Node: string }, keepsStored = false): this {
    if (keepsStored && getNode(this.#scope, node.Node) !== undefined) return this;
    refuse(this.#nodeGrowthOf(node.Node).setFields(node));
    return this;
  }

  addService(node: string, service: NodeService): void {
    refuse(this.#growthOf(node).addService(service) ?? this.#nodeGrowthOf(node).addInstance(service.ID));
  }

  addCheck(check: HealthCheck, node = check.Node): void {
    refuse(this.#growthOf(node).addCheck(check));
    if (check.ServiceID === "") refuse(this.#nodeGrowthOf(node).addCheck(check));
  }

  /** Lets other requests count this one's growth, until the result is disposed. */
  hold(): Disposable {
    const inFlight = must(this.#inFlight, "a held request knows those in flight");
    const held: (readonly [string, Growth])[] = [];
    for (const [node, instances] of this.#byNode) {
      for (const growth of instances.grown()) held.push([this.#keyOf(node, growth.id), growth]);
    }
    for (const [key, growth] of held) getOrCreate(inFlight, key, () => new Set<Growth>()).add(growth);

    return {
      [Symbol.dispose]: () => {
        for (const [key, growth] of held) {
          inFlight.get(key)?.delete(growth);
          if (inFlight.get(key)?.size === 0) inFlight.delete(key);
        }
      },
    };
  }

  #keyOf(node: string, ServiceID: string): string {
    return `${scopeOfCheck(this.#scope, { ServiceID }).namespace}/${ownerKey(node, ServiceID)}`;
  }

  #growthOf(node: string): InstanceGrowth {
    const scope = this.#scope;
    const start = (): InstanceGrowth =>
      new InstanceGrowth(node, {
        service: (id) => getService(scope, node, id),
        check: (id, ServiceID) => getOwnCheck(scopeOfCheck(scope, { ServiceID }), node, id),
        countChecks: (ServiceID) =>
          checks.groupSize(scopeOfCheck(scope, { ServiceID }), "byService", ownerKey(node, ServiceID)),
        inFlight: (id) => this.#inFlight?.get(this.#keyOf(node, id)) ?? [],
      });
    return getOrCreate(this.#byNode, foldName(node), start);
  }

  #nodeGrowthOf(node: string): NodeGrowth {
    const scope = this.#scope;
    const { partition } = scope;
    const start = (): NodeGrowth =>
      new NodeGrowth({
        fields: () => getNode(scope, node),
        checks: () => checksOfService(scope, node, ""),
        check: (id) => getOwnCheck(partition, node, id),
        hasInstance: (id) => getService(scope, node, id) !== undefined,
        countInstances: () =>
          [partition, ...tenantsOf(partition, node)].reduce(
            (sum, tenant) => sum + services.countOwned(tenant, foldName(node)),
            0,
          ),
      });
    return getOrCreate(this.#nodes, foldName(node), start);
  }
}

function refuse(problem: string | undefined): void {
  if (problem !== undefined) throw new RpcError(problem);
}
