/**
 * Decides if a write changes a catalog row. Consul 1.16 compares only some fields and drops a write that differs only
 * in the others. Every FSM must drop the same writes; see `src/server/exact-writes.ts` for the workaround.
 */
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
  return sameValue({ ...a, ...skipped, ...indexes }, { ...b, ...skipped, ...indexes });
}

/** Deep equality of plain values. `null` differs from empty, as in Consul. */
export function sameValue(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const keys = Object.keys(a);
  if (keys.length !== Object.keys(b).length) return false;
  return keys.every(
    (key) =>
      Object.hasOwn(b, key) &&
      sameValue((a as Record<string, unknown>)[key], (b as Record<string, unknown>)[key]),
  );
}
