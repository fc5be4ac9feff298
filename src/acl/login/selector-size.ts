/** Limits the patterns of a binding rule's selector, which the leader compiles without a pause. */
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { FilterError } from "../../wire/filter/filter-error.ts";
import { patternCostOf } from "../../wire/filter/request-filter.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { AclBindingRule } from "../../wire/structs/acl.ts";

/** Throws `RpcError` if the patterns grow beyond their limit. */
export function checkSelectorSize(rule: AclBindingRule, stored: AclBindingRule | undefined): void {
  const problem = sizeProblem(sizeLimits.selectorPatterns, sizeOf(rule), stored && sizeOf(stored));
  if (problem !== undefined) throw new RpcError(problem);
}

function sizeOf({ Selector }: AclBindingRule): number {
  try {
    return patternCostOf(Selector);
  } catch (error) {
    // Validation reports syntax errors.
    if (error instanceof FilterError) return 0;
    throw error;
  }
}
