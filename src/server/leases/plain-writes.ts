/** Keeps catalog writes from creating leases, which would bypass their limits. */
import { getCheck } from "../../state/catalog/tables.ts";
import { isLeaseCheck } from "../../wire/external/marks.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Throws `RpcError` if the check would be a new lease, or change the durations of one. Its health may change. */
export function refusePlainLease(scope: Scope, check: HealthCheck): void {
  if (!isLeaseCheck(check)) return;
  const stored = getCheck(scope, check.Node, check.CheckID);
  const isKnown =
    stored !== undefined &&
    isLeaseCheck(stored) &&
    stored.Definition.TTL === check.Definition.TTL &&
    stored.Definition.DeregisterCriticalServiceAfter === check.Definition.DeregisterCriticalServiceAfter;
  if (!isKnown) throw new RpcError('A check of type "lease" must be registered with /v1/lease/register');
}
