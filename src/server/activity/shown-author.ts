/** A reader of a change sees its author's name. A subject, a description or an identity needs `acl:read`. */
import { probing, type Authorizer } from "../../acl/authorizer.ts";
import { authorOf, type Author } from "../../state/acl/author.ts";
import type { Scope } from "../../state/store/scope.ts";

export function maySeeAuthor(reader: Authorizer, { privateTo }: Pick<Author, "privateTo">): boolean {
  return privateTo === undefined || probing(reader).in(privateTo).may("acl:read");
}

/** Returns "" if the token is unknown, or the reader may not see its label. */
export function shownAuthor(
  scope: Scope,
  { AccessorID, Index }: { readonly AccessorID: string; readonly Index: number },
  reader: Authorizer,
): string {
  const author = authorOf(scope, AccessorID, Index);
  return maySeeAuthor(reader, author) ? author.label : "";
}
