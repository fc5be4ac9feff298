/**
 * Decides if a write changes a catalog row. Consul 1.16 compares only some fields and drops a write that differs only
 * in the others. Every FSM must drop the same writes; see `src/server/exact-writes.ts` for the workaround.
 */
import { isSameValue } from "../../lib/collections/same-value.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { isSameName } from "../store/fold-name.ts";
import { hasLegacyRules } from "../cluster/legacy-rules.ts";
import type { Scope } from "../store/scope.ts";

const indexes = { CreateIndex: 0, ModifyIndex: 0 } as const;

/** Fields that Consul's comparisons skip, with their zero values. */
export const uncompared = {
  node: { Locality: null },
  service: { SocketPath: "", Locality: null },
  check: { Type: "", Interval: "", Timeout: "", ExposedPort: 0 },
} as const;

/** Compares two rows of one node. */
export function isSameNode(scope: Scope, a: Node, b: Node): boolean {
  const isSameSpelling = hasLegacyRules(scope) ? a.Node === b.Node : isSameName(a.Node, b.Node);
  return isSameSpelling && isEqualIgnoring({ ...uncompared.node, Node: "", PeerName: "" }, a, b);
}

export function isSameService(scope: Scope, a: NodeService, b: NodeService): boolean {
  return isEqualIgnoring(hasLegacyRules(scope) ? {} : uncompared.service, a, b);
}

export function isSameCheck(scope: Scope, a: HealthCheck, b: HealthCheck): boolean {
  if (hasLegacyRules(scope)) return isEqualIgnoring({}, a, b);
  return isSameName(a.Node, b.Node) && isEqualIgnoring({ ...uncompared.check, Node: "" }, a, b);
}

/** Compares rows, ignoring their indexes and the fields of `skipped`. */
export function isEqualIgnoring<T extends object>(skipped: Partial<T>, a: T, b: T): boolean {
  return isSameValue({ ...a, ...skipped, ...indexes }, { ...b, ...skipped, ...indexes });
}
