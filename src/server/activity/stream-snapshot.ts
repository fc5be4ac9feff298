import type { Authorizer } from "../../acl/authorizer.ts";
import { activityKinds } from "../../domain/activity-kinds.ts";
import { forEachSliced, type SlicedWork, completeWork } from "../../lib/async/sliced-work.ts";
import { activityOf } from "../../state/activity/events.ts";
import { activityEvent } from "../../state/events/change-events.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { StreamEvent } from "../../wire/structs/stream.ts";
import { SharedEvent } from "../stream/stream-rows.ts";
import type { NamedTopic } from "../stream/stream-topics.ts";
import { mayReadKind, visibilityOf } from "./visibility.ts";

/** Renders the readable events that the stream topic `activity` begins with, oldest first. */
export function* activitySnapshot(
  scope: Scope,
  authorizer: Authorizer,
  { text }: NamedTopic,
): SlicedWork<StreamEvent[]> {
  const kinds = activityKinds.filter((kind) => mayReadKind(authorizer, kind));
  const events: StreamEvent[] = [];
  yield* forEachSliced(activityOf(scope, { kinds, visible: visibilityOf(authorizer) }), (row) => {
    const event = completeWork(
      new SharedEvent(activityEvent(row), { text, isSnapshot: true }).seenBy(authorizer),
    );
    if (event !== undefined) events.push(event);
  });
  return events.reverse();
}
