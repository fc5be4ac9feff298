/** Delete button with a confirmation dialog. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import type { Permission } from "../../../client/acl/acl.ts";
import type { Route } from "../../model/address.ts";
import { ConfirmDialog } from "../confirm.tsx";
import { useText, useUi } from "../ui.ts";
import { text } from "./text.ts";
import { useDisabledReason, useServerErrorText } from "./use-disabled-reason.ts";

export function DeleteButton({
  name,
  permission,
  remove,
  next,
  onAsk,
  children,
}: {
  readonly name: string;
  /** Required permission. */
  readonly permission: Permission;
  readonly remove: () => Promise<unknown>;
  /** Route to open after the deletion. */
  readonly next: Route;
  /** Called when the dialog opens. */
  readonly onAsk?: () => void;
  /** Describes the consequences. */
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const { notices, router } = useUi();
  const disabledReason = useDisabledReason(permission);
  const serverErrorText = useServerErrorText();
  const [isPending, setPending] = useState(false);

  const act = async (): Promise<void> => {
    await remove().catch((error: unknown) => {
      throw new Error(serverErrorText(error), { cause: error });
    });
    notices.notify(words.deleted(name));
    router.go(next);
  };

  return (
    <>
      <button
        type="button"
        class="danger"
        disabled={disabledReason !== undefined}
        title={disabledReason}
        onClick={() => {
          onAsk?.();
          setPending(true);
        }}
      >
        {words.delete}
      </button>
      {isPending ? (
        <ConfirmDialog
          title={words.deleteTitle(name)}
          act={words.deleteAct}
          isDangerous
          onAct={act}
          onClose={() => setPending(false)}
        >
          <p>{children}</p>
        </ConfirmDialog>
      ) : null}
    </>
  );
}
