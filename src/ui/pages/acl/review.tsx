/** Shows a change of permissions, and the tokens that it affects, before it is saved. */
import type { JSX } from "preact";
import { useText } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import type { UserLink } from "../../data/sources/access.ts";
import { lazy } from "../../parts/lazy.ts";
import { LazyLineDifference } from "../../writes/edit-form.tsx";

export const UsedBy = lazy(async () => (await import("./used-by.tsx")).UsedBy);

export interface Users {
  readonly link: UserLink;
  /** True only once it is certain. */
  readonly isUnused: boolean;
}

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
  return before === after || users?.isUnused === true ? undefined : <Review {...change} />;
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
