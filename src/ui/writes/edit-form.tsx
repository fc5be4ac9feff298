/** Form and dialog around an edit: the concurrent change, the error, and Save. */
import type { ComponentChildren, JSX } from "preact";
import type { Permission } from "../../client/acl/acl.ts";
import { ErrorMessage } from "../parts/error-message.tsx";
import { lazy } from "../parts/lazy.ts";
import { MissingPermission } from "../parts/missing-rule.tsx";
import { permissionName, useDisabledReason } from "../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../parts/ui.ts";
import { Dialog } from "./dialog.tsx";
import { text } from "./edit-text.ts";
import type { Edit } from "./use-edit.ts";
import { useWrite } from "./use-write.ts";
import { WriteButton } from "./write-button.tsx";

export const LazyLineDifference = lazy(
  async () => (await import("../parts/line-difference.tsx")).LineDifference,
);

interface EditProps<Row, Fields> {
  readonly edit: Edit<Row, Fields>;
  readonly children: ComponentChildren;
}

export interface EditFormProps<Row, Fields> extends EditProps<Row, Fields> {
  /** Required permission; undefined if it depends on text that is not parsed yet. */
  readonly permission: Permission | undefined;
  /** Consequences of the save, to confirm first. Undefined saves at once. */
  readonly review?: JSX.Element | undefined;
  /** Shown beside Save. */
  readonly tools?: ComponentChildren;
  /** Second column, for a tall form. A concurrent change then appears there. */
  readonly aside?: JSX.Element;
}

export function EditForm<Row, Fields>({
  edit,
  permission,
  review,
  tools,
  aside,
  children,
}: EditFormProps<Row, Fields>): JSX.Element {
  const words = useText(text);
  const { dialogs } = useUi();
  const disabledReason = useDisabledReason(permission);

  const submit = (event: Event): void => {
    event.preventDefault();
    if (review === undefined) void edit.save();
    else dialogs.open(<ReviewDialog edit={edit}>{review}</ReviewDialog>);
  };

  const banner = <ConflictBanner edit={edit} />;
  const form = (
    <form class="row-form" onSubmit={submit}>
      {children}
      {aside === undefined ? banner : null}
      <ErrorMessage text={edit.error} id="row-fault" />
      <div class="toolbar">
        <WriteButton
          type="submit"
          class="main"
          data-keys="ctrl+s"
          title={disabledReason}
          disabled={edit.isBusy || disabledReason !== undefined || !(edit.isNew || edit.isChanged)}
        >
          {edit.isNew ? words.create : words.save}
        </WriteButton>
        {tools}
        {disabledReason === undefined ? null : <span class="quiet">{disabledReason}</span>}
      </div>
      {disabledReason === undefined || permission === undefined ? null : (
        <MissingPermission right={permissionName(permission)} name={permission.Segment ?? ""} />
      )}
    </form>
  );
  if (aside === undefined) return form;

  return (
    <div class="entry-form">
      {form}
      <div>
        {banner}
        {aside}
      </div>
    </div>
  );
}

/** Closes also after a failure, which the form shows beside the draft. */
function ReviewDialog<Row, Fields>({ edit, children }: EditProps<Row, Fields>): JSX.Element {
  const words = useText(text);
  const runner = useWrite();
  return (
    <Dialog
      title={words.reviewTitle}
      act={words.reviewAct}
      identities={[edit.identity]}
      state={runner}
      onAct={() => runner.run(edit.save)}
    >
      {children}
    </Dialog>
  );
}

/** Form in a dialog. Cancel discards the draft. */
export function EditDialog<Row, Fields>({
  edit,
  title,
  isPossible = true,
  children,
}: EditProps<Row, Fields> & { readonly title: string; readonly isPossible?: boolean }): JSX.Element {
  const words = useText(text);
  return (
    <Dialog
      title={title}
      act={edit.isNew ? words.create : words.save}
      isPossible={isPossible && (edit.isNew || edit.isChanged)}
      identities={[edit.identity]}
      state={edit}
      onAct={edit.save}
      draft={edit}
    >
      {children}
      <ConflictBanner edit={edit} />
    </Dialog>
  );
}

function ConflictBanner<Row, Fields>({ edit }: { readonly edit: Edit<Row, Fields> }): JSX.Element | null {
  const words = useText(text);
  if (edit.conflict === undefined) return null;
  const { before, after, overlaps, mayBeOwn } = edit.conflict;

  return (
    <div class="banner" role="status">
      <LazyLineDifference title={mayBeOwn ? words.theirsOrOwn : words.theirs} before={before} after={after} />
      {overlaps ? <p class="error">{mayBeOwn ? words.overlapsOrOwn : words.overlaps}</p> : null}
      <div class="toolbar">
        <button type="button" onClick={edit.discard}>
          {words.discardMine}
        </button>
        <button type="button" onClick={edit.keepMine}>
          {words.keepMine}
        </button>
      </div>
    </div>
  );
}
