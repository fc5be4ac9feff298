import { shareWork, joinWork } from "../../lib/async/shared-work.ts";
import type { MaybeSliced } from "../../lib/async/sliced-work.ts";
import type { Scope } from "./scope.ts";

/**
 * Like `Scope.cached`, for a read that may pause. Before its first yield, `read` must record all its dependencies, and
 * take a walk or a frozen scope for what it reads later. Concurrent readers share the work.
 */
export function cachedWork<T>(
  scope: Scope,
  [method, args]: readonly [method: string, args?: unknown],
  read: (recording: Scope) => MaybeSliced<T>,
): MaybeSliced<T> {
  return joinWork<T>(scope.cached(method, args, (recording) => shareWork<T>(read(recording))));
}
