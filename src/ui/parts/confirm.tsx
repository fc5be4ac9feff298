/** Confirmation dialog and toast list. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { problemOf } from "../../client/http/problem.ts";
import { messages } from "../text/language.ts";
import { ErrorMessage } from "./error-message.tsx";
import { useProblemText } from "./loaded.tsx";
import { useText, useUi } from "./ui.ts";
import { EnvironmentLabel } from "./environment-label.tsx";

const text = messages({
  en: { cancel: "Cancel", working: "Working…" },
  zh: { cancel: "取消", working: "处理中…" },
});

/** Confirms an action. `<dialog>` returns focus to the opener. */
export function ConfirmDialog({
  title,
  act,
  isDangerous = false,
  isPossible = true,
  onAct,
  onClose,
  children,
}: {
  readonly title: string;
  /** Label of the confirm button. */
  readonly act: string;
  readonly isDangerous?: boolean;
  /** False disables the confirm button, while details load or if the action is impossible. */
  readonly isPossible?: boolean;
  /** Performs the action. On rejection, the error is shown and the dialog stays open. */
  readonly onAct: () => Promise<void>;
  readonly onClose: () => void;
  /** Describes the consequences. */
  readonly children: ComponentChildren;
}): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const words = useText(text);
  const { router } = useUi();
  const problemText = useProblemText();
  const [state, setState] = useState<{ readonly isBusy: boolean; readonly error: string }>({
    isBusy: false,
    error: "",
  });
  useEffect(() => dialog.current?.showModal(), []);

  // Closes through the native dialog, which restores focus.
  const close = (): void => dialog.current?.close();
  const closed = (): void => {
    onClose();
    // The action may have removed or disabled the opener, which leaves the keyboard at the start of the document.
    setTimeout(() => {
      if (document.activeElement?.matches("body, :disabled") === true) {
        document.querySelector<HTMLElement>("main h1")?.focus({ preventScroll: true });
      }
    });
  };

  const run = (): void => {
    setState({ isBusy: true, error: "" });
    onAct().then(close, (error: unknown) => {
      const why = error instanceof Error ? error.message : String(error);
      setState({ isBusy: false, error: problemOf(error) === undefined ? why : problemText(error) });
    });
  };

  return (
    <dialog ref={dialog} onClose={closed} aria-labelledby="dialog-title">
      <EnvironmentLabel />
      {router.namespace === "" ? null : <span class="tag">{router.scope}</span>}
      <h2 id="dialog-title">{title}</h2>
      <div class="dialog-body">{children}</div>
      <ErrorMessage text={state.error} />
      <div class="buttons">
        <button type="button" onClick={close}>
          {words.cancel}
        </button>
        <button
          type="button"
          class={isDangerous ? "danger" : "main"}
          disabled={state.isBusy || !isPossible}
          onClick={run}
        >
          {state.isBusy ? words.working : act}
        </button>
      </div>
    </dialog>
  );
}
