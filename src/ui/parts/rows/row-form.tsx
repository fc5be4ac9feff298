/** Generic edit form: saves, shows errors, and warns before overwriting a concurrent change. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import type { Permission } from "../../../client/acl/acl.ts";
import { ErrorMessage } from "../error-message.tsx";
import { MissingPermission } from "../missing-rule.tsx";
import { useText, useUi } from "../ui.ts";
import { text } from "./text.ts";
import { permissionName, useDisabledReason, useServerErrorText } from "./use-disabled-reason.ts";
import type { RowDraft } from "./use-draft.ts";
import { ConfirmDialog } from "../confirm.tsx";

/** API operations for the edited resource. */
export interface RowStore<Row, Request> {
  create(request: Request): Promise<Row>;
  /** Reads the current version. */
  read(): Promise<Row>;
  /** Replaces the resource and returns the stored version. */
  update(request: Request): Promise<Row>;
}

export interface RowFormProps<Row, Draft, Request> {
  readonly store: RowStore<Row, Request>;
  /** Required permission. */
  readonly permission: Permission;
  readonly isNew: boolean;
  readonly row: Row;
  readonly draft: RowDraft<Row, Draft>;
  /** Builds the request. Thrown errors are shown in the form. */
  readonly toRequest: (draft: Draft) => Request;
  readonly onCreated: (row: Row) => void;
  /** Consequences of the save, to confirm first. Undefined saves at once. */
  readonly review?: JSX.Element | undefined;
  readonly children: ComponentChildren;
}

/** Runs the save and tracks its error. */
function useSaving<Row extends { readonly ModifyIndex: number }, Draft extends object, Request>({
  store,
  isNew,
  draft,
  toRequest,
  onCreated,
}: RowFormProps<Row, Draft, Request>): {
  readonly fault: string;
  readonly isBusy: boolean;
  readonly run: () => Promise<void>;
} {
  const words = useText(text);
  const { notices } = useUi();
  const serverErrorText = useServerErrorText();
  const [fault, setFault] = useState("");
  const [isBusy, setBusy] = useState(false);
  // ModifyIndex of the concurrent change that the user was warned about.
  const [warnedOf, setWarnedOf] = useState(0);

  const save = async (): Promise<string> => {
    if (isNew) {
      onCreated(await store.create(toRequest(draft.value)));
      return "";
    }

    const present = await store.read();
    if (present.ModifyIndex !== draft.index && present.ModifyIndex !== warnedOf) {
      setWarnedOf(present.ModifyIndex);
      return words.outdatedSave;
    }

    draft.begin(await store.update(toRequest(draft.value)));
    notices.notify(words.saved);
    return "";
  };

  const run = async (): Promise<void> => {
    setBusy(true);
    const why = await save().catch(serverErrorText);
    setFault(why);
    setBusy(false);
  };

  return { fault, isBusy, run };
}

export function RowForm<Row extends { readonly ModifyIndex: number }, Draft extends object, Request>(
  props: RowFormProps<Row, Draft, Request>,
): JSX.Element {
  const { permission, isNew, row, draft, review, children } = props;
  const words = useText(text);
  const disabledReason = useDisabledReason(permission);
  const { fault, isBusy, run } = useSaving(props);
  const [isReviewing, setReviewing] = useState(false);

  return (
    <form
      class="row-form"
      onSubmit={(event) => {
        event.preventDefault();
        if (review === undefined) void run();
        else setReviewing(true);
      }}
    >
      {draft.isOutdated ? (
        <p class="banner" role="status">
          {words.outdated}{" "}
          <button type="button" onClick={() => draft.begin(row)}>
            {words.takeTheirs}
          </button>
        </p>
      ) : null}
      {children}
      <ErrorMessage text={fault} id="row-fault" />
      <div class="toolbar">
        <button
          type="submit"
          class="main"
          data-keys="ctrl+s"
          title={disabledReason}
          disabled={isBusy || disabledReason !== undefined || (!isNew && !draft.isTouched)}
        >
          {isNew ? words.create : words.save}
        </button>
        {disabledReason === undefined ? null : <span class="quiet">{disabledReason}</span>}
      </div>
      {disabledReason === undefined ? null : (
        <MissingPermission right={permissionName(permission)} name={permission.Segment ?? ""} />
      )}
      {isReviewing ? (
        <ConfirmDialog
          title={words.reviewTitle}
          act={words.reviewAct}
          onAct={run}
          onClose={() => setReviewing(false)}
        >
          {review}
        </ConfirmDialog>
      ) : null}
    </form>
  );
}
