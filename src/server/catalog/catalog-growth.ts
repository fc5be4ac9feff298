/** Applies the size limits to the catalog rows that one request writes in one namespace. */
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import {
  checks,
  getNode,
  getOwnCheck,
  getService,
  ownerKey,
  scopeOfCheck,
} from "../../state/catalog/tables.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Scope } from "../../state/store/scope.ts";
import { InstanceGrowth } from "../../wire/definitions/instance-growth.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";

/** Throws `RpcError` for a new node whose name is too long. */
export function checkNodeName(scope: Scope, name: string): void {
  const problem = sizeProblem(sizeLimits.nodeName, name.length);
  if (problem !== undefined && getNode(scope, name) === undefined) throw new RpcError(problem);
}

/** Throws `RpcError` if a service and checks of one node exceed a limit. */
export function checkInstanceGrowth(
  scope: Scope,
  {
    Node,
    Service,
    Checks,
  }: {
    readonly Node: string;
    readonly Service: NodeService | null;
    readonly Checks: readonly (HealthCheck | null)[] | null;
  },
): void {
  const growth = startGrowth(scope, Node);
  if (Service !== null) refuse(growth.addService(Service));
  for (const check of Checks ?? []) if (check !== null) refuse(growth.addCheck(check));
}

/** Follows the operations of a transaction, each of which sees the earlier ones. Its methods throw `RpcError`. */
export class CatalogGrowth {
  readonly #scope: Scope;
  readonly #byNode = new Map<string, InstanceGrowth>();

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  addService(node: string, service: NodeService): void {
    refuse(this.#growthOf(node).addService(service));
  }

  addCheck(check: HealthCheck): void {
    refuse(this.#growthOf(check.Node).addCheck(check));
  }

  #growthOf(node: string): InstanceGrowth {
    return getOrCreate(this.#byNode, foldName(node), () => startGrowth(this.#scope, node));
  }
}

function startGrowth(scope: Scope, node: string): InstanceGrowth {
  return new InstanceGrowth(node, {
    service: (id) => getService(scope, node, id),
    check: (id, ServiceID) => getOwnCheck(scopeOfCheck(scope, { ServiceID }), node, id),
    countChecks: (ServiceID) =>
      checks.groupSize(scopeOfCheck(scope, { ServiceID }), "byService", ownerKey(node, ServiceID)),
  });
}

function refuse(problem: string | undefined): void {
  if (problem !== undefined) throw new RpcError(problem);
}
