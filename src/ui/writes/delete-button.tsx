/** Deletes one object after a confirmation. */
import type { ComponentChildren, JSX } from "preact";
import type { Permission } from "../../client/acl/acl.ts";
import type { Route } from "../model/address.ts";
import { useDisabledReason } from "../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../parts/ui.ts";
import { messages } from "../text/language.ts";
import type { WriteDialog as LoadedDialog } from "./write-dialog.tsx";
import type { Writer } from "./writer.ts";
import { lazy } from "../parts/lazy.ts";

// The cast restores the type parameters, which `lazy` erases.
const WriteDialog = lazy(async () => (await import("./write-dialog.tsx")).WriteDialog) as typeof LoadedDialog;

const text = messages({
  en: {
    delete: "Delete…",
    deleteAct: "Delete",
    deleted: (name: string) => `Deleted ${name}.`,
    deleteTitle: (name: string) => `Delete ${name}?`,
  },
  zh: {
    delete: "删除…",
    deleteAct: "删除",
    deleted: (name: string) => `${name} 已删除。`,
    deleteTitle: (name: string) => `删除 ${name}？`,
  },
});

interface DeleteProps<Target> {
  readonly writer: Writer<Target>;
  readonly target: Target;
  /** Page to open after the deletion, if the current one shows only the target. */
  readonly next?: Route;
  /** Describes the consequences. */
  readonly children: ComponentChildren;
}

export function DeleteButton<Target>({
  permission,
  ...deletion
}: DeleteProps<Target> & { readonly permission: Permission | undefined }): JSX.Element {
  const words = useText(text);
  const { dialogs } = useUi();
  const disabledReason = useDisabledReason(permission);

  return (
    <button
      type="button"
      class="danger"
      disabled={disabledReason !== undefined}
      title={disabledReason}
      onClick={() => dialogs.open(<DeleteDialog {...deletion} />)}
    >
      {words.delete}
    </button>
  );
}

export function DeleteDialog<Target>({
  writer,
  target,
  next,
  isPossible = true,
  children,
}: DeleteProps<Target> & { readonly isPossible?: boolean }): JSX.Element {
  const words = useText(text);
  const { drafts, router } = useUi();
  const { name } = writer.identify(target);

  const leave = (): void => {
    if (next === undefined) return;
    drafts.discardPage();
    router.go(next);
  };

  return (
    <WriteDialog
      writer={writer}
      targets={[target]}
      input={undefined}
      title={words.deleteTitle(name)}
      act={words.deleteAct}
      isDangerous
      isPossible={isPossible}
      success={() => words.deleted(name)}
      onDone={leave}
    >
      {children}
    </WriteDialog>
  );
}
