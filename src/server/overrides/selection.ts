/** Selects the instances or records that a request names, and authorizes their change. */
import * as codes from "../../domain/errors/codes.ts";
import { overrideLimits } from "../../domain/overrides/limits.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { probing, type Authorizer } from "../../acl/authorizer.ts";
import { permits, enforce } from "../../acl/declared-checks.ts";
import type { RowFilter } from "../../acl/visible.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { serviceWrite, serviceRead, serviceNodeRead } from "../../wire/acl/row-checks.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { OverrideRequest, OverrideTarget, StoredOverride } from "../../wire/overrides/structs.ts";
import type { Scope } from "../../state/store/scope.ts";
import { keySeparator } from "../../state/store/table.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { getNode, getService, services, checksOfService, ownerKey } from "../../state/catalog/tables.ts";
import { overrides, instanceTarget, targetInstance, getOverride } from "../../state/overrides/table.ts";
import { startsOverride, settingKindOf } from "../../state/overrides/change.ts";

/** An empty selector matches all. Names ignore case, as in the catalog. */
export function matchesSelector(selector: OverrideTarget, target: OverrideTarget): boolean {
  return (["Node", "ServiceID", "ServiceName"] as const).every(
    (name) => selector[name] === "" || foldName(selector[name]) === foldName(target[name]),
  );
}

/** Walks the narrowest range of records that covers a selector. */
export function candidateRecords(
  scope: Scope,
  { Node, ServiceID, ServiceName }: OverrideTarget,
): Iterable<StoredOverride> {
  if (ServiceName !== "") return overrides.walkGroup(scope, "byService", foldName(ServiceName));
  if (Node === "") return overrides.walk(scope);
  if (ServiceID === "") return overrides.walkOwned(scope, foldName(Node));
  return overrides.scan(scope).walk(ownerKey(Node, ServiceID) + keySeparator);
}

/** Like `candidateRecords`, for the catalog. The selector has a service name, or a node and an ID. */
export function* candidateInstances(
  scope: Scope,
  { Node, ServiceID, ServiceName }: OverrideTarget,
): Iterable<OverrideTarget> {
  const spelled = (node: string): string => getNode(scope, node)?.Node ?? node;
  if (Node !== "" && ServiceID !== "") {
    const service = getService(scope, Node, ServiceID);
    if (service !== undefined) yield instanceTarget(spelled(Node), service);
    return;
  }
  const group = foldName(ServiceName) + (Node === "" ? "" : keySeparator + foldName(Node));
  for (const { node, row } of services.walkGroup(scope, "byName", group)) {
    yield instanceTarget(spelled(node), row);
  }
}

interface Selecting {
  readonly authorizer: Authorizer;
  readonly filter: RowFilter<CheckServiceNode>;
}

/** Returns the instances to start an override of, or the records with one to end. Throws `PermissionDeniedError`. */
export function* selectTargets(
  scope: Scope,
  request: OverrideRequest,
  { authorizer, filter }: Selecting,
): SlicedWork<readonly OverrideTarget[]> {
  const named = authorizeSelection(scope, request, authorizer);

  const isStart = startsOverride(request.Op);
  const targets: OverrideTarget[] = [];
  let foreign: string | undefined;
  for (const found of isStart ? candidateInstances(scope, request) : candidateRecords(scope, request)) {
    yield;
    const { Node, ServiceID, ServiceName } = found;
    const record = isStart ? undefined : getOverride(scope, found);
    if (!matchesSelector(request, found) || record?.[settingKindOf(request.Op)] === null) continue;
    // The name also selects its other spellings, which are other services to ACL rules.
    if (request.ServiceName !== "" && !permits(authorizer, serviceRead, ServiceName)) continue;
    if (filter !== undefined) {
      const row = permits(authorizer, serviceNodeRead, found) ? healthRowOf(scope, found) : undefined;
      if (row === undefined || !filter(row)) continue;
    }

    // The record of another service that once had this ID must not keep the present one drained.
    if (record?.IsAbsent === true && !permits(authorizer, serviceWrite, ServiceName)) foreign = ServiceName;
    else {
      requireWrite(authorizer, ServiceName);
      targets.push({ Node, ServiceID, ServiceName });
    }
  }

  if (foreign !== undefined && named === undefined && targets.length === 0) requireWrite(authorizer, foreign);
  return targets;
}

/** Returns the service that the request names, directly or by an instance. Throws `PermissionDeniedError`. */
function authorizeSelection(
  scope: Scope,
  request: OverrideRequest,
  authorizer: Authorizer,
): string | undefined {
  const named = request.ServiceName || getService(scope, request.Node, request.ServiceID)?.Service;
  if (request.ServiceName !== "") enforce(authorizer, serviceWrite, request.ServiceName);
  else if (named !== undefined) requireWrite(authorizer, named);
  else if (!authorizer.maySome("service:write")) throw new PermissionDeniedError();
  return named;
}

/** Encoded size of a target without its names. */
const targetOverheadBytes = 36;

/** Estimates the size of targets in a log entry. Throws `RpcError` for a selection above the limits. */
export function* measureTargets(op: string, targets: readonly OverrideTarget[]): SlicedWork<number> {
  const { instances, selectionBytes } = overrideLimits;
  if (startsOverride(op) && targets.length > instances) {
    throw invalidOverride(`a request selects at most ${instances} instances`);
  }
  let bytes = 0;
  for (const { Node, ServiceID, ServiceName } of targets) {
    bytes += targetOverheadBytes + utf8ByteString(Node + ServiceID + ServiceName).length;
    if (bytes > selectionBytes && targets.length > 1) {
      throw invalidOverride(
        `the selected names and IDs exceed ${selectionBytes} bytes; select fewer instances`,
      );
    }
    yield;
  }
  return bytes;
}

export function invalidOverride(problem: string): RpcError {
  return new RpcError(`${codes.invalidOverride.text}: ${problem}`);
}

/** Names a stored service only to callers that may read it. */
function requireWrite(authorizer: Authorizer, service: string): void {
  if (permits(authorizer, serviceWrite, service)) return;
  if (permits(probing(authorizer), serviceRead, service)) enforce(authorizer, serviceWrite, service);
  throw new PermissionDeniedError();
}

function healthRowOf(scope: Scope, target: OverrideTarget): CheckServiceNode | undefined {
  const Node = getNode(scope, target.Node);
  const Service = targetInstance(scope, target);
  const Checks = ["", target.ServiceID].flatMap((id) => checksOfService(scope, target.Node, id));
  return Node && Service && { Node, Service, Checks };
}
