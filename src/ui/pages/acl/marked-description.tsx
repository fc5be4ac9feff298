import type { JSX } from "preact";
import { splitMark } from "../../../client/config-sync/mark.ts";
import { OwnerTag } from "../../parts/rows/owner-tag.tsx";

/** Renders the description of an ACL object, with its mark as a tag. */
export function markedDescription(row: { readonly Description: string }): JSX.Element {
  const { Description, owner } = splitMark(row.Description);
  return (
    <>
      {Description}
      <OwnerTag owner={owner} />
    </>
  );
}
