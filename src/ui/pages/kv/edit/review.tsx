/** Dialog that shows differences and syntax errors before a save. */
import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { SyntaxProblem } from "../../../model/kv/validate.ts";
import { Icon } from "../../../parts/icon.tsx";
import { useText } from "../../../parts/ui.ts";
import { text } from "./text.ts";
import { EnvironmentLabel } from "../../../parts/environment-label.tsx";

/** Focuses Save if the values are valid. Invalid ones are never saved by Enter or Ctrl S alone. */
export function ReviewDialog({
  title,
  state,
  onSave,
  onClose,
  children,
}: {
  readonly title: string;
  /** `blocked` disables saving. */
  readonly state: "valid" | "invalid" | "blocked";
  /** Resolves to true to close the dialog. */
  readonly onSave: () => Promise<boolean>;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const dialog = useRef<HTMLDialogElement>(null);
  const close = (): void => dialog.current?.close();
  useLayoutEffect(() => {
    dialog.current?.showModal();
    dialog.current
      ?.querySelector<HTMLElement>(state === "valid" ? ".buttons .main" : ".buttons button")
      ?.focus();
  }, []);

  const save = async (): Promise<void> => {
    if (await onSave()) close();
  };

  return (
    <dialog ref={dialog} class="review" aria-labelledby="review-title" onClose={onClose}>
      <EnvironmentLabel />
      <h2 id="review-title">{title}</h2>
      <div class="dialog-body" tabIndex={0} role="group" aria-label={words.changes}>
        {children}
      </div>
      <div class="buttons">
        <button type="button" onClick={close}>
          {words.keepEditing}
        </button>
        <button
          type="button"
          class={state === "invalid" ? "danger" : "main"}
          data-keys={state === "valid" ? "ctrl+s" : undefined}
          disabled={state === "blocked"}
          onClick={() => void save()}
        >
          {state === "invalid" ? words.saveAnyway : words.confirmSave}
        </button>
      </div>
    </dialog>
  );
}

export function SyntaxNotice({
  problem,
}: {
  readonly problem: SyntaxProblem | undefined;
}): JSX.Element | null {
  const words = useText(text);
  if (problem === undefined) return null;
  return (
    <p class="syntax-problem" role="alert">
      <Icon name="alert" /> <strong>{words.invalid(words[`syntax_${problem.syntax}`])}</strong>{" "}
      <span lang="en">{problem.message}</span>
    </p>
  );
}
