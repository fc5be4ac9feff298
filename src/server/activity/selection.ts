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
import { mayReadKind, mayReadWholeKind, visibilityOf, withVisibleAuthor } from "./visibility.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";

const searchLimits = { words: 8, length: 256 } as const;
/** A shorter word, such as `db`, would match accessor IDs by chance. */
const accessorPrefixMin = 8;

export function invalidQuery(problem: string): RpcError {
  return new RpcError(`${codes.invalidActivity.text}: ${problem}`);
}

/** Visits the readable events that match, newest first, in time slices. Hidden ones are only counted. */
export async function selectActivity(
  { server, caller }: { readonly server: ServerContext; readonly caller: Caller },
  request: ActivityRequest,
  visit: (event: Activity) => void,
): Promise<{ readonly meta: ReadMeta; readonly hidden: { readonly keys: number; readonly logins: number } }> {
  const { Since: sinceMs, Until: untilMs } = request;
  const wanted = parseKinds(request.Kinds ?? []);
  const search = parseSearch(request.Search);
  const aclFilter = new AclFilter(caller);
  const kinds = wanted.filter((kind) => aclFilter.keeps(kind, mayReadKind));
  const { meta } = await blockingRead({ server, caller }, request, (scope) => {
    watchActivity(scope, kinds);
    return { index: activityIndex(scope, kinds), value: undefined };
  });
  // Built once, however often a blocking query wakes.
  const { authorizer } = caller;
  const visible = visibilityOf(authorizer);
  if (!kinds.every((kind) => mayReadWholeKind(authorizer, kind))) aclFilter.recordHidden();

  const hidden = { keys: 0, logins: 0 };
  const hidesLogins = request.HidesLogins && search.wanted.length === 0;
  const events = activityOf(caller.scope, { kinds, sinceMs, visible, labelsTokens: true });
  const work = forEachSliced(events, (stored) => {
    // Before the search, which would reveal a hidden author word by word.
    const event = withVisibleAuthor(authorizer, stored);
    if (event.Time < sinceMs || (untilMs !== 0 && event.Time >= untilMs) || !matches(search, event)) return;
    if (request.HidesSequenceKeys && isUnnamedSequenceKey(search, event)) hidden.keys += 1;
    else if (hidesLogins && event.Kind === "acl" && event.Operation === "login") hidden.logins += 1;
    else visit(event);
  });
  await caller.job.run(work);
  return { meta: aclFilter.markFiltered(meta), hidden };
}

function parseKinds(given: readonly string[]): readonly string[] {
  const known: readonly string[] = activityKinds;
  if (!given.every((kind) => known.includes(kind))) {
    throw invalidQuery(`kind must be one of ${known.join(", ")}`);
  }
  return given.length === 0 ? known : [...new Set(given)];
}

/** Lower-case words. */
interface Search {
  readonly wanted: readonly string[];
  readonly excluded: readonly string[];
}

function parseSearch(search: string): Search {
  const words = search.length > searchLimits.length ? undefined : (search.toLowerCase().match(/\S+/gu) ?? []);
  if (words === undefined || words.length > searchLimits.words) {
    throw invalidQuery(
      `a search has at most ${searchLimits.words} words and ${searchLimits.length} characters`,
    );
  }
  const isExclusion = (word: string): boolean => word.length > 1 && word.startsWith("-");
  return {
    wanted: words.filter((word) => !isExclusion(word)),
    excluded: words.filter(isExclusion).map((word) => word.slice(1)),
  };
}

function matches({ wanted, excluded }: Search, event: Activity): boolean {
  if (wanted.length + excluded.length === 0) return true;
  const { Name, Operation, Node, ServiceName, ServiceID, CheckID, ConfigKind, Author, Output } = event;
  const text =
    `${Name} ${Operation} ${Node} ${ServiceName} ${ServiceID} ${CheckID} ${ConfigKind} ${Author} ${Output}${grantsText(event)}`.toLowerCase();
  const startsId = (word: string): boolean =>
    event.AccessorID.toLowerCase().startsWith(word) || event.ID.toLowerCase().startsWith(word);
  const has = (word: string): boolean =>
    text.includes(word) || (word.length >= accessorPrefixMin && startsId(word));
  return wanted.every(has) && !excluded.some(has);
}

function grantsText({ ACLKind, Before, After }: Activity): string {
  if (ACLKind === "") return "";
  return ` ${ACLKind} ${[...(Before ?? []), ...(After ?? [])].map(({ Value }) => Value).join(" ")}`;
}

function isUnnamedSequenceKey({ wanted }: Search, { Kind, Name }: Activity): boolean {
  if (Kind !== "key" || parentOfSequenceKey(Name) === undefined) return false;
  return !wanted.some((word) => Name.toLowerCase().includes(word));
}
