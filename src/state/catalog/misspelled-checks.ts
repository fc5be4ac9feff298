/**
 * Checks whose ServiceID differs in case from the service's id.
 *
 * Consul cannot commit the removal of such a service: it looks the service up to publish the check's removal, unless it
 * publishes the whole node anyway. Every server must fail in the same way. Source: ServiceHealthEventsFromChanges.
 */
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { checksOfService, getNode, getService } from "./tables.ts";
import { hasLegacyRules } from "../cluster/legacy-rules.ts";
import type { Scope } from "../store/scope.ts";

export function misspelledChecks(scope: Scope, node: string, serviceId: string): readonly HealthCheck[] {
  const service = getService(scope, node, serviceId);
  if (service === undefined || hasLegacyRules(scope)) return [];
  return checksOfService(scope, node, service.ID).filter(({ ServiceID }) => ServiceID !== service.ID);
}

/** Call before a transaction that deletes a service. Afterwards, the callback returns true if Consul would fail it. */
export function watchRemoval(scope: Scope, node: string, serviceId: string): () => boolean {
  if (misspelledChecks(scope, node, serviceId).length === 0) return () => false;
  const nodeRows = (): readonly unknown[] => [getNode(scope, node), ...checksOfService(scope, node, "")];
  const before = nodeRows();
  return () => {
    const after = nodeRows();
    const isNodeChanged = after.length !== before.length || after.some((row, at) => row !== before[at]);
    return !isNodeChanged && getService(scope, node, serviceId) === undefined;
  };
}
