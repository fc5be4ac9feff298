import type { Authorizer } from "../../acl/authorizer.ts";
import { activityKinds } from "../../domain/activity-kinds.ts";
import { asSliced, forEachSliced, startWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { activityOf } from "../../state/activity/events.ts";
import { activityEvent, type TopicRow } from "../../state/events/change-events.ts";
import type { Scope } from "../../state/store/scope.ts";
import { mayReadKind, visibilityOf } from "./visibility.ts";

/** Returns the readable rows that the stream topic `activity` has at the call, oldest first. */
export function activityRows(scope: Scope, authorizer: Authorizer): SlicedWork<TopicRow[]> {
  return asSliced(startWork(collectRows(scope, authorizer)));
}

function* collectRows(scope: Scope, authorizer: Authorizer): SlicedWork<TopicRow[]> {
  const kinds = activityKinds.filter((kind) => mayReadKind(authorizer, kind));
  const rows: TopicRow[] = [];
  yield* forEachSliced(activityOf(scope, { kinds, visible: visibilityOf(authorizer) }), (row) =>
    rows.push(activityEvent(row).changed),
  );
  return rows.reverse();
}
