/** Service instance mutations. Source: Consul's ensureServiceTxn and deleteServiceTxn. */
import * as codes from "../../domain/errors/codes.ts";
import { metaProblem, serviceMetaProblem } from "../../domain/metadata-rules.ts";
import { virtualIpTag } from "../../domain/virtual-ip-tag.ts";
import type { NodeService, RegisteredService, Weights } from "../../wire/definitions/service.ts";
import { deleteCheck, eraseOutputs } from "./checks.ts";
import { checksOfService, getNode, getService, rowKey, services, checks } from "./tables.ts";
import { hasLegacyRules } from "../cluster/legacy-rules.ts";
import { isEqualIgnoring, isSameService } from "./same-rows.ts";
import { releaseVirtualIps, virtualIpProblem, withVirtualIps } from "../mesh/virtual-ips.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { Refusal } from "../store/refusal.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { hasOverrides, registeredService, instanceTarget } from "../overrides/table.ts";
import { projectWeights, projectDrain, drainedBy } from "../overrides/projection.ts";
import { markAbsent } from "../overrides/lifetime.ts";

const defaultWeights: Weights = { Passing: 1, Warning: 1 };
/** DNS carries weights in 16 bits. */
const weightMax = 65535;

/**
 * Upserts a service instance, with its overrides. An identical write is a no-op. Refuses it if the node is missing, the
 * metadata is invalid or virtual IPs are exhausted.
 */
// oxlint-disable-next-line max-params -- store and index lead every change; node and id together name the row.
export function ensureService(
  scope: Scope,
  index: number,
  nodeName: string,
  service: RegisteredService,
): Refusal | undefined {
  const problem = invalidMetaText(scope, nodeName, service) ?? meshProblem(scope, service);
  if (problem !== undefined) return new Refusal(problem);
  const node = getNode(scope, nodeName);
  if (node === undefined) return new Refusal(codes.missingNode.text);
  const existing = registeredService(scope, nodeName, service.ID);
  const shortage = virtualIpProblem(scope, service);
  if (shortage !== undefined) return new Refusal(shortage);

  const row = storedService(
    withVirtualIps(scope, index, scope.own(service)),
    existing?.CreateIndex ?? index,
    index,
  );
  if (existing !== undefined && isSameService(scope, existing, row)) return undefined;

  if (existing !== undefined && existing.ID !== row.ID) {
    services.delete(scope, index, rowKey(nodeName, existing.ID));
  }
  if (!hasOverrides(scope)) {
    services.put(scope, index, { node: foldName(node.Node), row });
    return undefined;
  }

  if (existing !== undefined && existing.ID !== "" && existing.Service !== row.Service) {
    markAbsent(scope, index, instanceTarget(nodeName, existing));
  }
  const instance = { node: node.Node, service: row };
  const overridden = { ...row, Weights: projectWeights(scope, index, instance) };
  services.put(scope, index, { node: foldName(node.Node), row: overridden });
  projectDrain(scope, index, instance);
  return undefined;
}

/** Reserved metadata keys that a mesh gateway may set when `hasLegacyRules` is true. */
const legacyGatewayKeys =
  /^consul-(?:wan-federation|non-default-partition-name|version|grpc-port|grpc-tls-port)$/u;

/** Returns an error message if the service metadata is invalid. */
export function invalidMetaText(scope: Scope, node: string, service: NodeService): string | undefined {
  const problem =
    service.Kind === "mesh-gateway" && hasLegacyRules(scope)
      ? metaProblem(service.Meta, (key) => legacyGatewayKeys.test(key))
      : serviceMetaProblem(service);
  return problem && `Invalid Service Meta for node ${node} and serviceID ${service.ID}: ${problem}`;
}

/** Removes a service instance, if present, with its checks. */
// oxlint-disable-next-line max-params -- store and index lead every change; node and id together name the row.
export function* deleteService(
  scope: Scope,
  index: number,
  node: string,
  serviceId: string,
): SlicedWork<void> {
  const existing = getService(scope, node, serviceId);
  if (existing === undefined) return;
  for (const check of checksOfService(scope, node, existing.ID)) {
    if (drainedBy(scope, check) === undefined) yield* deleteCheck(scope, index, node, check.CheckID);
    else checks.delete(scope, index, rowKey(node, check.CheckID));
  }
  scope.raiseIndex(checks.index, index);
  services.delete(scope, index, rowKey(node, existing.ID));

  if (existing.ID !== "") markAbsent(scope, index, instanceTarget(node, existing));
  releaseVirtualIps(scope, index, existing);
  yield;
}

/** Like `deleteService`, and erases the instance's outputs from the health history, even if its node has left. */
// oxlint-disable-next-line max-params -- store and index lead every change; node and id together name the row.
export function* deregisterService(
  scope: Scope,
  index: number,
  node: string,
  serviceId: string,
): SlicedWork<void> {
  if (serviceId !== "") yield* eraseOutputs(scope, index, [node, serviceId]);
  yield* deleteService(scope, index, node, serviceId);
}

/** Normalizes a registration for storage: valid weights and the given indexes. */
export function storedService(
  service: RegisteredService,
  createIndex: number,
  modifyIndex: number,
): NodeService {
  return {
    ...service,
    Weights: usableWeights(service.Weights),
    LocallyRegisteredAsSidecar: false,
    CreateIndex: createIndex,
    ModifyIndex: modifyIndex,
  };
}

/** Tests if a row is what the state machine stores for the registered service. */
export function hasRegisteredFields(scope: Scope, row: NodeService, given: RegisteredService): boolean {
  return isEqualIgnoring(
    {},
    withoutVirtualIps(row),
    withoutVirtualIps(storedService(scope.own(given), 0, 0)),
  );
}

function withoutVirtualIps(service: NodeService): NodeService {
  const own = Object.entries(service.TaggedAddresses ?? {}).filter(([tag]) => !tag.startsWith(virtualIpTag));
  return { ...service, TaggedAddresses: Object.fromEntries(own) };
}

function usableWeights(weights: Weights | null): Weights {
  if (weights === null) return defaultWeights;
  const { Passing, Warning } = weights;
  const usable = Passing >= 1 && Passing <= weightMax && Warning >= 0 && Warning <= weightMax;
  return usable ? weights : defaultWeights;
}

/**
 * Tests if the catalog already holds this registration. If so, the write is skipped, including virtual IP assignment.
 */
export function isRegistered(scope: Scope, node: string, service: RegisteredService): boolean {
  const existing = registeredService(scope, node, service.ID);
  // Consul compares these two by pointer, so they never match.
  const hasPointers = service.Connect.SidecarService !== null || service.Connect.PeerMeta !== null;
  return (
    existing !== undefined &&
    (!hasPointers || hasLegacyRules(scope)) &&
    isEqualIgnoring({}, existing, { ...scope.own(service), LocallyRegisteredAsSidecar: false })
  );
}

export function meshProblem(
  { namespace }: Pick<Scope, "namespace">,
  { Kind }: NodeService,
): string | undefined {
  if (namespace === "" || Kind !== "mesh-gateway") return undefined;
  return `${codes.invalidNamespace.text}: a mesh gateway serves all namespaces, and must be in the default namespace`;
}
