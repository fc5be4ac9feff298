/** Limits the selectors of one auth method in a namespace with a quota, since its first login compiles them all. */
import { partsMax } from "../../lib/go/regexp.ts";
import type { Scope } from "../../state/store/scope.ts";
import { FilterError } from "../../wire/filter/filter-error.ts";
import { FilterSizeError, parseBounded } from "../../wire/filter/request-filter.ts";
import type { AclBindingRule } from "../../wire/structs/acl.ts";
import { checkRowSize, limitError, quotaOf } from "./row-limits.ts";

const lengthMax = 4 * partsMax;

/** `stored` lists the rules of the same auth method. Throws `RpcError`. */
export function checkBindingRuleLimits(
  scope: Scope,
  after: AclBindingRule,
  stored: () => readonly AclBindingRule[],
): void {
  if (quotaOf(scope) === undefined) return;
  const rules = stored();
  const before = rules.find(({ ID }) => ID === after.ID);
  checkRowSize(scope, "a binding rule", { before, after });
  const length = expandedLength(after);
  if (length <= (before === undefined ? 0 : expandedLength(before))) return;
  if (rules.reduce((sum, rule) => sum + (rule === before ? 0 : expandedLength(rule)), length) > lengthMax) {
    throw limitError("the selectors of an auth method", `${lengthMax} characters, with expanded patterns`);
  }
}

function expandedLength({ Selector }: AclBindingRule): number {
  try {
    return Selector.length + (Selector.includes("matches") ? parseBounded(Selector).parts : 0);
  } catch (error) {
    if (!(error instanceof FilterError)) throw error;
    // Validation reports syntax errors.
    return error instanceof FilterSizeError ? Infinity : 0;
  }
}
