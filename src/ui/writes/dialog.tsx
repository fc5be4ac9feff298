/** Modal dialog around an action. A page opens it with `dialogs.open`, which fixes its props. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { EnvironmentLabel } from "../parts/environment-label.tsx";
import { ErrorMessage } from "../parts/error-message.tsx";
import { useText, useUi } from "../parts/ui.ts";
import { namespaceOf } from "./scope.ts";
import { text } from "./text.ts";
import type { WriteRunner } from "./use-write.ts";
import { WriteButton } from "./write-button.tsx";
import type { Identity } from "./writer.ts";
import type { Draft } from "./use-draft.ts";

export interface DialogContent {
  readonly title: string;
  /** Label of the confirm button. */
  readonly act: string;
  /** Label of the other button, if not "Cancel". */
  readonly cancel?: string | undefined;
  /** Button that gets the focus. With `act`, Ctrl S also confirms. */
  readonly focus?: "act" | "cancel";
  readonly class?: string;
  readonly isDangerous?: boolean;
  /** False disables the confirm button, while details load or if the action is impossible. */
  readonly isPossible?: boolean;
  /** Input of the dialog's form. Closing discards it, and Escape asks first. */
  readonly draft?: Pick<Draft<unknown>, "isChanged" | "discard">;
  /** Called after the action, and on Cancel. */
  readonly onClose?: () => void;
  /** Describes the consequences. */
  readonly children: ComponentChildren;
}

export interface DialogProps extends DialogContent {
  readonly identities: readonly Identity[];
  readonly state: Pick<WriteRunner, "isBusy" | "error">;
  /** Resolves to true to close the dialog. */
  readonly onAct: () => Promise<boolean>;
}

export function Dialog(props: DialogProps): JSX.Element {
  const {
    title,
    act,
    isDangerous = false,
    isPossible = true,
    identities,
    state,
    onAct,
    draft,
    children,
  } = props;
  const words = useText(text);
  const { dialogs, drafts, isLoginShown } = useUi();
  const element = useRef<HTMLDialogElement>(null);
  const [opened] = useState(dialogs.current.peek());

  // Steps aside for the login form, which a modal dialog would block, and returns with its state.
  const isSuspended = isLoginShown.value;
  useEffect(() => (isSuspended ? element.current?.close() : element.current?.showModal()), [isSuspended]);

  // Closes through the native dialog, which restores focus.
  const close = (): void => element.current?.close();
  const closed = (): void => {
    if (isSuspended) return;
    if (dialogs.current.peek() === opened) dialogs.close();
    draft?.discard();
    props.onClose?.();
    setTimeout(focusTitleIfLost);
  };
  const escaping = (event: Event): void => {
    if (draft?.isChanged === true && !drafts.confirmDiscarding()) event.preventDefault();
  };
  const confirm = async (): Promise<void> => {
    if (await onAct()) close();
  };

  return (
    <dialog
      class={props.class}
      ref={element}
      onCancel={escaping}
      onClose={closed}
      aria-labelledby="dialog-title"
    >
      <EnvironmentLabel />
      <ScopeTags identities={identities} />
      <h2 id="dialog-title">{title}</h2>
      <div class="dialog-body">{children}</div>
      <ErrorMessage text={state.error} />
      <div class="buttons">
        <button type="button" autofocus={props.focus === "cancel"} onClick={close}>
          {props.cancel ?? words.cancel}
        </button>
        <WriteButton
          autofocus={props.focus === "act"}
          data-keys={props.focus === "act" ? "ctrl+s" : undefined}
          class={isDangerous ? "danger" : "main"}
          disabled={state.isBusy || !isPossible}
          onClick={() => void confirm()}
        >
          {state.isBusy ? words.working : act}
        </WriteButton>
      </div>
    </dialog>
  );
}

/** The action may have removed or disabled the opener, which leaves the keyboard at the start of the document. */
function focusTitleIfLost(): void {
  if (document.activeElement?.matches("body, :disabled") === true) {
    document.querySelector<HTMLElement>("main h1")?.focus({ preventScroll: true });
  }
}

/** Names each datacenter and namespace that the action changes. */
function ScopeTags({ identities }: { readonly identities: readonly Identity[] }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const labels = identities.map((identity) => {
    const datacenter = identity.reach === "global" ? words.allDatacenters : router.address.value.datacenter;
    const namespace = namespaceOf(identity, router.namespace);
    return namespace === "" ? datacenter : `${datacenter} / ${namespace}`;
  });

  return (
    <>
      {[...new Set(labels)].map((label) => (
        <span key={label} class="tag scope">
          {label}
        </span>
      ))}
    </>
  );
}
