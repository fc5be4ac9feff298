/** Dialog that shows differences and syntax errors before a save. */
import type { ComponentChildren, JSX } from "preact";
import type { SyntaxProblem } from "../../../model/kv/validate.ts";
import { Icon } from "../../../parts/icon.tsx";
import { useText } from "../../../parts/ui.ts";
import { Dialog } from "../../../writes/dialog.tsx";
import { useWrite, type Perform } from "../../../writes/use-write.ts";
import type { Identity } from "../../../writes/writer.ts";
import { text } from "./text.ts";

/** Focuses Save if the values are valid. Invalid ones are never saved by Enter or Ctrl S alone. */
export function ReviewDialog({
  title,
  identity,
  state,
  onSave,
  children,
}: {
  readonly title: string;
  readonly identity: Identity;
  /** `blocked` disables saving. */
  readonly state: "valid" | "invalid" | "blocked";
  /** A rejection keeps the dialog open. */
  readonly onSave: (perform: Perform, signal: AbortSignal) => Promise<void>;
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const runner = useWrite();

  return (
    <Dialog
      class="review"
      title={title}
      act={state === "invalid" ? words.saveAnyway : words.confirmSave}
      cancel={words.keepEditing}
      focus={state === "valid" ? "act" : "cancel"}
      isDangerous={state === "invalid"}
      isPossible={state !== "blocked"}
      identities={[identity]}
      state={runner}
      onAct={() => runner.run(onSave)}
    >
      <div tabIndex={0} role="group" aria-label={words.changes}>
        {children}
      </div>
    </Dialog>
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
