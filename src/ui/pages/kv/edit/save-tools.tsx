/** Save, close and discard buttons of the editor. Saving validates the value and shows the difference first. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { findSyntaxProblem, type SyntaxProblem } from "../../../model/kv/validate.ts";
import type { Syntax } from "../../../model/kv/value.ts";
import { reloadWhenServed } from "../../../parts/lazy.ts";
import { useProblemText } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderMoment } from "../../../text/age.ts";
import { useReadOnlyReason } from "../../../parts/hooks/use-read-only-reason.ts";
import { ValueComparison } from "./comparison.tsx";
import type { Editing, SaveTarget } from "./editing.ts";
import { ReviewDialog, SyntaxNotice } from "./review.tsx";
import { text } from "./text.ts";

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
  const { notices } = useUi();
  const editState = editing.editState.value;
  const { save, isBusy, ...state } = useSave(props);
  const [review, setReview] = useState<{ readonly problem: SyntaxProblem | undefined }>();

  // The response was lost, but the write succeeded.
  const caption = state.hasFailed && editState === "saved" ? words.saveSucceeded : state.caption;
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
    if (problem === undefined && editing.now.peek() === undefined) save();
    else setReview({ problem });
  };

  return (
    <>
      <button
        type="button"
        class="main"
        data-keys="ctrl+s"
        title="Ctrl S"
        disabled={isBusy || !isReady}
        onClick={() => void check().catch(reloadWhenServed)}
      >
        {words.save}
      </button>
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
      {review === undefined ? null : (
        <Review {...props} {...review} onSave={save} onClose={() => setReview(undefined)} />
      )}
    </>
  );
}

function Review({
  editing,
  target,
  problem,
  onSave,
  onClose,
}: SaveProps & { readonly problem: SyntaxProblem | undefined; readonly onSave: () => void }): JSX.Element {
  const words = useText(text);
  const [now, mine] = [editing.now.value, editing.mine.value];
  const hasConflict = editing.editState.value === "both";

  return (
    <ReviewDialog
      title={words.saveKey(target?.key ?? "")}
      state={hasConflict ? "blocked" : problem === undefined ? "valid" : "invalid"}
      onSave={() => {
        onSave();
        return Promise.resolve(true);
      }}
      onClose={onClose}
    >
      {hasConflict ? (
        <p class="banner">{now === undefined ? words.deletedMeanwhile : words.savedMeanwhile}</p>
      ) : null}
      {now === undefined || now.Session === "" ? null : <p class="banner">{words.isLocked}</p>}
      <SyntaxNotice problem={problem} />
      <ValueComparison titles={[words.before, words.after]} left={now?.Value} right={mine?.value} />
      {now === undefined || mine === undefined || now.Flags === mine.flags ? null : (
        <p class="mono">{`Flags: ${now.Flags} → ${mine.flags}`}</p>
      )}
    </ReviewDialog>
  );
}

interface Save {
  readonly save: () => void;
  /** Status message of the last save. */
  readonly caption: string;
  readonly hasFailed: boolean;
  readonly isBusy: boolean;
}

const quiet = { caption: "", hasFailed: false, isBusy: false };

function useSave({ editing, target, onSaved }: SaveProps): Save {
  const words = useText(text);
  const problemText = useProblemText();
  const { language } = useUi();
  const [state, setState] = useState(quiet);
  const { value: writing } = editing.writing;
  // Clears the save status on the next edit.
  useEffect(() => setState((known) => (known.isBusy ? known : quiet)), [writing]);

  const save = (): void => {
    if (target === undefined) return;
    setState({ ...quiet, caption: words.saving, isBusy: true });
    editing.save(target).then(
      (outcome) => {
        editing.keep();
        const nowMs = Date.now();
        const at = renderMoment(nowMs, { nowMs, language: language.value });
        setState({ ...quiet, caption: outcome === "saved" ? words.savedAt(at) : "" });
        if (outcome === "saved") onSaved?.(target.key);
      },
      (error: unknown) =>
        setState({ ...quiet, caption: `${words.notSaved} ${problemText(error)}`, hasFailed: true }),
    );
  };

  return { save, ...state };
}
