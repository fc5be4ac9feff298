/** Save, close and discard buttons of the editor. Saving validates the value and shows the difference first. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { hasConflictMarkers } from "../../../model/kv/merge.ts";
import { findSyntaxProblem, type SyntaxProblem } from "../../../model/kv/validate.ts";
import type { Syntax } from "../../../model/kv/value.ts";
import { reloadWhenServed } from "../../../parts/lazy.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderMoment } from "../../../text/age.ts";
import { cleanServerMessage } from "../../../text/server-message.ts";
import { useReadOnlyReason } from "../../../parts/hooks/use-read-only-reason.ts";
import { keySave } from "../../../writers/keys.ts";
import { useWrite, type Perform } from "../../../writes/use-write.ts";
import { WriteButton } from "../../../writes/write-button.tsx";
import { ValueComparison } from "./comparison.tsx";
import type { Editing, SaveTarget } from "./editing.ts";
import { ReviewDialog, SyntaxNotice } from "./review.tsx";
import { text } from "./text.ts";
import { useConflictText } from "./use-conflict-text.ts";

export interface SaveProps {
  readonly editing: Editing;
  /** `undefined` while the key has no valid name. */
  readonly target: SaveTarget | undefined;
  readonly onSaved?: ((key: string) => void) | undefined;
  readonly onClose: () => void;
}

export function SaveTools({ syntax, ...props }: SaveProps & { readonly syntax: Syntax }): JSX.Element {
  const { editing, target, onClose } = props;
  const words = useText(text);
  const { dialogs, notices } = useUi();
  const editState = editing.editState.value;
  const { save, saveAtOnce, isBusy, caption } = useSave(props);

  const disabledReason = useReadOnlyReason(target?.key ?? "");
  const isReady =
    disabledReason === undefined &&
    target !== undefined &&
    editing.mine.value !== undefined &&
    editState === "mine";

  const check = async (): Promise<void> => {
    const writing = editing.writing.peek();
    const problem = await findSyntaxProblem(writing.text, syntax);
    // The user has typed on while the parser loaded.
    if (writing !== editing.writing.peek()) return check();
    // A new key has no difference to show.
    const isValid = problem === undefined && !hasConflictMarkers(writing.text);
    if (isValid && editing.now.peek() === undefined) saveAtOnce();
    else dialogs.open(<Review {...props} problem={problem} onSave={save} />);
  };

  return (
    <>
      <WriteButton
        class="main"
        data-keys="ctrl+s"
        title="Ctrl S"
        disabled={isBusy || !isReady}
        onClick={() => void check().catch(reloadWhenServed)}
      >
        {words.save}
      </WriteButton>
      <button type="button" onClick={onClose}>
        {words.close}
      </button>
      {editing.isIdle ? null : (
        <button
          type="button"
          class="quiet-button"
          onClick={() => notices.notify(words.discarded, { label: words.undo, run: editing.takeTheirs() })}
        >
          {words.discard}
        </button>
      )}
      <span class="quiet" role="status">
        {caption === "" && !editing.isIdle ? (disabledReason ?? words.unsaved) : caption}
      </span>
    </>
  );
}

function Review({
  editing,
  target,
  problem,
  onSave,
}: SaveProps & { readonly problem: SyntaxProblem | undefined; readonly onSave: Save["save"] }): JSX.Element {
  const words = useText(text);
  const [now, mine] = [editing.now.value, editing.mine.value];
  const hasConflict = editing.editState.value === "both";
  const cause = useConflictText(editing);
  const hasMarkers = hasConflictMarkers(editing.writing.value.text);
  const validity = problem === undefined && !hasMarkers ? "valid" : "invalid";

  return (
    <ReviewDialog
      title={words.saveKey(target?.key ?? "")}
      state={hasConflict ? "blocked" : validity}
      identity={keySave.identify({ key: target?.key ?? "", seen: now })}
      onSave={onSave}
    >
      {hasConflict ? <p class="banner">{cause}</p> : null}
      {hasMarkers ? (
        <p class="syntax-problem" role="alert">
          {words.hasMarkers}
        </p>
      ) : null}
      {now?.ExpiresAt !== undefined && target?.ttlMs === undefined ? (
        <p class="banner">{words.losesTtl}</p>
      ) : null}
      {now === undefined || now.Session === "" ? null : <p class="banner">{words.isLocked}</p>}
      <SyntaxNotice problem={problem} />
      <ValueComparison
        titles={[words.before, words.after]}
        left={now?.Value}
        right={mine?.value}
        flags={[now?.Flags, mine?.flags]}
      />
    </ReviewDialog>
  );
}

interface Save {
  readonly save: (perform: Perform, signal: AbortSignal) => Promise<void>;
  /** Saves without a review. */
  readonly saveAtOnce: () => void;
  /** Status message of the last save. */
  readonly caption: string;
  readonly isBusy: boolean;
}

function useSave({ editing, target, onSaved }: SaveProps): Save {
  const words = useText(text);
  const { language } = useUi();
  const { run, isBusy, error, clearError } = useWrite();
  const [savedAt, setSavedAt] = useState("");

  // Clears the save status on the next edit.
  useEffect(() => {
    setSavedAt("");
    clearError();
  }, [editing.writing.value, editing.flags.value]);

  const save: Save["save"] = async (perform, signal) => {
    if (target === undefined) return;
    const outcome = await editing.save(perform, target);
    editing.keep();
    if (outcome === "equal") setSavedAt(words.alreadyEqual);
    if (outcome !== "saved") return;

    const nowMs = Date.now();
    setSavedAt(words.savedAt(renderMoment(nowMs, { nowMs, language: language.value })));
    if (!signal.aborted) onSaved?.(target.key);
  };

  const result = error === "" ? savedAt : cleanServerMessage(error);
  return { save, saveAtOnce: () => void run(save), isBusy, caption: isBusy ? words.saving : result };
}
