/** Shows a change of permissions, and the tokens that it affects, before it is saved. */
import type { JSX } from "preact";
import { useText } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import { UsedBy, type Users } from "./used-by.tsx";
import { LazyLineDifference } from "../../writes/edit-form.tsx";

/**
 * Returns the review for `EditForm`, or undefined if the permissions stay the same or are known to be unused. A token
 * has no `users`: it affects itself.
 */
export function reviewOf(change: {
  readonly before: string;
  readonly after: string;
  readonly users?: Users | undefined;
}): JSX.Element | undefined {
  const { before, after, users } = change;
  const isUnused = users?.tokens?.length === 0 && users.roles?.length === 0;
  return before === after || isUnused ? undefined : <Review {...change} />;
}

function Review({ before, after, users }: Parameters<typeof reviewOf>[0]): JSX.Element {
  const words = useText(text);
  return (
    <>
      <LazyLineDifference title={words.appliesAtOnce} before={before} after={after} />
      {users === undefined ? null : <UsedBy link={users.link} />}
    </>
  );
}
