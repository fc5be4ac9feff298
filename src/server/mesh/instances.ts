import { lookUpService, readService } from "../../state/catalog/service-rows.ts";
import { completeWork, type MaybeSliced } from "../../lib/async/sliced-work.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { type QualifiedName, localName } from "../../domain/qualified-name.ts";
import { joinHealth } from "../../state/catalog/health.ts";
import { scopeOfName } from "../../state/mesh/qualified-reads.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { mayReadInstance } from "../catalog/visible-rows.ts";

/** Returns the instances of the service with a qualified name, or with `connect` its proxies. */
export function instancesNamed(
  scope: Scope,
  name: QualifiedName,
  { connect = false } = {},
): readonly CheckServiceNode[] {
  return completeWork(collectInstancesNamed(scope, name, { connect }));
}

/** Like `instancesNamed`, and pauses for a large service. Later commits do not affect the result. */
export function collectInstancesNamed(
  scope: Scope,
  name: QualifiedName,
  { connect = false } = {},
): MaybeSliced<readonly CheckServiceNode[]> {
  const query = { service: localName(name), connect, tags: undefined, health: true };
  return readService(lookUpService(scopeOfName(scope, name), query), joinHealth);
}

/** Checks an instance of any namespace. */
export function mayReadAnyInstance(authorizer: Authorizer, instance: CheckServiceNode): boolean {
  return mayReadInstance(authorizer.in(instance.Service?.Namespace ?? ""), instance);
}
