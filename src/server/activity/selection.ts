/** Validates the selectors of an activity request, and applies them. */
import * as codes from "../../domain/errors/codes.ts";
import { activityKinds } from "../../domain/activity-kinds.ts";
import { forEachSliced } from "../../lib/async/sliced-work.ts";
import { activityIndex, activityOf, watchActivity, type Activity } from "../../state/activity/events.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { ActivityRequest } from "../../wire/structs/activity/reads.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead, type ReadMeta } from "../blocking.ts";
import type { Caller, ServerContext } from "../context.ts";
import { mayReadKind, mayReadWholeKind, visibilityOf } from "./visibility.ts";

const searchLimits = { words: 8, length: 256 } as const;

export function invalidQuery(problem: string): RpcError {
  return new RpcError(`${codes.invalidActivity.text}: ${problem}`);
}

/** Visits the readable events that match, newest first, in time slices. */
export async function selectActivity(
  { server, caller }: { readonly server: ServerContext; readonly caller: Caller },
  request: ActivityRequest,
  visit: (event: Activity) => void,
): Promise<ReadMeta> {
  const { Since: sinceMs, Until: untilMs } = request;
  const wanted = parseKinds(request.Kinds ?? []);
  const matches = parseSearch(request.Search);
  const aclFilter = new AclFilter(caller);
  const kinds = wanted.filter((kind) => aclFilter.keeps(kind, mayReadKind));
  const { meta } = await blockingRead({ server, caller }, request, (scope) => {
    watchActivity(scope, kinds);
    return { index: activityIndex(scope), value: undefined };
  });
  // Built once, however often a blocking query wakes.
  const visible = visibilityOf(caller.authorizer);
  if (!kinds.every((kind) => mayReadWholeKind(caller.authorizer, kind))) aclFilter.recordHidden();
  const work = forEachSliced(activityOf(caller.scope, { kinds, sinceMs, visible }), (event) => {
    if (event.Time >= sinceMs && (untilMs === 0 || event.Time < untilMs) && matches(event)) visit(event);
  });
  await caller.job.run(work);
  return aclFilter.markFiltered(meta);
}

function parseKinds(given: readonly string[]): readonly string[] {
  const known: readonly string[] = activityKinds;
  if (!given.every((kind) => known.includes(kind))) {
    throw invalidQuery(`kind must be one of ${known.join(", ")}`);
  }
  return given.length === 0 ? known : [...new Set(given)];
}

function parseSearch(search: string): (event: Activity) => boolean {
  const words = search.length > searchLimits.length ? undefined : (search.toLowerCase().match(/\S+/gu) ?? []);
  if (words === undefined || words.length > searchLimits.words) {
    throw invalidQuery(
      `a search has at most ${searchLimits.words} words and ${searchLimits.length} characters`,
    );
  }
  if (words.length === 0) return () => true;
  return ({ Name, Operation, Node, ServiceName, ServiceID, CheckID, ConfigKind, Author, Output }) => {
    const text =
      `${Name} ${Operation} ${Node} ${ServiceName} ${ServiceID} ${CheckID} ${ConfigKind} ${Author} ${Output}`.toLowerCase();
    return words.every((word) =>
      word.length > 1 && word.startsWith("-") ? !text.includes(word.slice(1)) : text.includes(word),
    );
  };
}
