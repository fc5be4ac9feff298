/** Warns if a change of permissions reaches the anonymous token or the user's own. */
import type { JSX } from "preact";
import { anonymousId } from "../../../domain/well-known-names.ts";
import { login } from "../../data/sources/login.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";

interface Props {
  /** IDs of the affected tokens. */
  readonly accessors: readonly string[];
}

export function HolderWarnings({ accessors }: Props): JSX.Element {
  const words = useText(text);
  const isLoggedIn = useUi().access.token.value !== "";
  return (
    <>
      {accessors.includes(anonymousId) ? <p class="page-alert">{words.anonymousToken}</p> : null}
      {isLoggedIn ? <OwnWarning accessors={accessors} /> : null}
    </>
  );
}

function OwnWarning({ accessors }: Props): JSX.Element | null {
  const words = useText(text);
  const own = useLive(login).value.value?.AccessorID ?? "";
  return accessors.includes(own) ? <p class="page-alert">{words.ownToken}</p> : null;
}
