/** Shows the secret of a token once, on the page that opens after its creation. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { AclToken } from "../../../client/acl/rows.ts";
import { CopyButton } from "../../parts/copy.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./token-text.ts";

/** Carries the secret across the navigation in memory, because the URL and the history persist. */
let pending: Pick<AclToken, "AccessorID" | "SecretID"> | undefined;

/** Returns a function that opens the page of a token that was just created. */
export function useOpenNewToken(): (token: AclToken) => void {
  const { router } = useUi();
  return ({ AccessorID, SecretID }) => {
    pending = { AccessorID, SecretID };
    router.go({ page: "accessItem", tab: "tokens", id: AccessorID });
  };
}

export function NewSecret({ id }: { readonly id: string }): JSX.Element | null {
  const words = useText(text);
  const [secret, setSecret] = useState(pending?.AccessorID === id ? pending.SecretID : "");
  useEffect(() => {
    if (pending?.AccessorID === id) pending = undefined;
  }, [id]);
  if (secret === "") return null;
  return (
    <p class="banner">
      {words.newSecret} <code>{secret}</code> <CopyButton value={secret} />
      <button type="button" class="quiet-button" onClick={() => setSecret("")}>
        {words.hide}
      </button>
    </p>
  );
}
