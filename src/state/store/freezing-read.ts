import { isSliced, startWork, type MaybeSliced } from "../../lib/async/sliced-work.ts";
import type { Scope } from "./scope.ts";
import type { WatchTopic } from "./watch.ts";

/**
 * Starts a read that learns its dependencies from its rows. It must call `view` again after each yield.
 *
 * A read that ends before its first yield depends on just what it has read. A longer one depends on `topics`, which
 * must cover all of that, and continues on the state as it is now.
 */
export function freezingRead<T>(
  scope: Scope,
  topics: readonly [WatchTopic, ...WatchTopic[]],
  read: (view: () => Scope) => MaybeSliced<T>,
): MaybeSliced<T> {
  let view = scope;
  const outcome = startWork(read(() => view));
  if (isSliced(outcome)) view = scope.coveredBy(...topics).frozen();
  return outcome;
}
