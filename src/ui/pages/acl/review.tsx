/** Shows a change of permissions, and the tokens that it affects, before it is saved. */
import type { ComponentChildren, JSX } from "preact";
import { useText } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import type { Usage } from "./used-by.tsx";
import type { UserLink } from "../../data/sources/access.ts";
import { lazy } from "../../parts/lazy.ts";
import { LazyLineDifference } from "../../writes/edit-form.tsx";

export const UsedBy = lazy(async () => (await import("./used-by.tsx")).UsedBy);

export interface Users {
  readonly link: UserLink;
  /** Stored name of the policy or role. */
  readonly name: string;
  readonly usage: Usage;
}

interface Change {
  readonly before: string;
  readonly after: string;
}

/** Returns the review of a policy or role for `EditForm`, or undefined if the change cannot affect anyone. */
export function reviewOf(change: Change & { readonly name: string }, users: Users): JSX.Element | undefined {
  const breaksRules = users.usage === "byName" && change.name !== users.name;
  if (users.usage === "none" || (change.before === change.after && !breaksRules)) return undefined;

  const head = (name: string): string => (breaksRules ? `# name: ${name}\n` : "");
  return (
    <Review before={head(users.name) + change.before} after={head(change.name) + change.after}>
      <UsedBy link={users.link} name={users.name} />
    </Review>
  );
}

export function Review({
  before,
  after,
  children,
}: Change & { readonly children: ComponentChildren }): JSX.Element {
  const words = useText(text);
  return (
    <>
      <LazyLineDifference title={words.appliesAtOnce} before={before} after={after} />
      {children}
    </>
  );
}
