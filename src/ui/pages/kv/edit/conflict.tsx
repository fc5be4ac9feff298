/** Conflict panel, shown when the key being edited changes or expires, or its name is taken. */
import type { JSX } from "preact";
import { formOf } from "../../../model/kv/value.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { ValueComparison } from "./comparison.tsx";
import type { Editing } from "./editing.ts";
import { text } from "./text.ts";
import { useConflictText } from "./use-conflict-text.ts";
import { lazy } from "../../../parts/lazy.ts";

const LastChange = lazy(async () => (await import("../last-change.tsx")).LastChange);

const empty = new Uint8Array();

/** Shows both versions and the ways to resolve the conflict. Discarding the draft can be undone. */
export function Conflict({
  editing,
  onGone,
}: {
  readonly editing: Editing;
  readonly onGone: () => void;
}): JSX.Element {
  const words = useText(text);
  const { notices } = useUi();
  const cause = useConflictText(editing);
  const theirs = editing.now.value;
  const mine = editing.mine.value;
  const isText = editing.writing.value.form === "text" && formOf(theirs?.Value ?? empty).kind === "text";

  const takeTheirs = (): void => {
    notices.notify(words.tookTheirs, { label: words.undo, run: editing.takeTheirs() });
    if (theirs === undefined) onGone();
  };
  const join = (): void => {
    const conflictCount = editing.join({ mine: words.mine, theirs: words.theirs });
    if (conflictCount > 0) notices.notify(words.clashes(conflictCount));
  };

  return (
    <section class="conflict" aria-label={words.conflict}>
      <p role="alert">{cause}</p>
      {theirs === undefined ? null : <LastChange pair={theirs} />}
      {theirs === undefined ? null : (
        <ValueComparison
          titles={[words.theirs, words.mine]}
          left={theirs.Value}
          right={mine?.value}
          flags={[theirs.Flags, mine?.flags]}
        />
      )}
      <div class="toolbar">
        <button type="button" onClick={takeTheirs}>
          {theirs === undefined ? words.discardMine : words.takeTheirs}
        </button>
        <button type="button" onClick={editing.keepMine}>
          {words.keepMine}
        </button>
        {isText && theirs !== undefined ? (
          <button type="button" onClick={join}>
            {words.merge}
          </button>
        ) : null}
      </div>
    </section>
  );
}
