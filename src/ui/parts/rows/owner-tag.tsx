import type { JSX } from "preact";
import { markKey } from "../../../client/config-sync/mark.ts";

/** Names the owner that `config sync` has marked an object with, as the mark spells it. Renders nothing for none. */
export function OwnerTag({ owner }: { readonly owner: string | undefined }): JSX.Element | null {
  return owner ? <span class="tag after">{`${markKey}: ${owner}`}</span> : null;
}
