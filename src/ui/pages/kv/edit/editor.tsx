/** Value editor shared by existing and new keys. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo } from "preact/hooks";
import { rewrite } from "../../../model/kv/draft.ts";
import { openDrafts } from "../../../model/kv/stored-draft.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { CodeField } from "./code-field.tsx";
import { Editing, type EditingParts } from "./editing.ts";
import { FileButton, FlagsField, FormChoice, useSyntax } from "./edit-tools.tsx";
import { SaveTools, type SaveProps } from "./save-tools.tsx";
import { text } from "./text.ts";
import { lazy, reloadWhenServed } from "../../../parts/lazy.ts";

const Conflict = lazy(async () => (await import("./conflict.tsx")).Conflict);

export interface EditorProps extends SaveProps {
  /** True to focus the value on mount. */
  readonly takesFocus: boolean;
  /** Reports true when the file picker opens, and false once it is canceled or the file is read. */
  readonly onPicking?: (isPicking: boolean) => void;
  /** Additional fields. */
  readonly children?: ComponentChildren;
}

export function Editor({
  editing,
  target,
  onSaved,
  onClose,
  takesFocus,
  onPicking,
  children,
}: EditorProps): JSX.Element {
  const words = useText(text);
  const { notices } = useUi();
  const [syntax, chooseSyntax] = useSyntax(target?.key ?? "", editing.writing.value.text);
  const writing = editing.writing.value;
  const editState = editing.editState.value;
  const checked = writing.form === "text" ? syntax : "text";

  return (
    <div class="edit">
      <div class="toolbar">
        <FormChoice
          form={writing.form}
          syntax={syntax}
          onSyntax={chooseSyntax}
          onForm={(form) => {
            const rewritten = rewrite(writing, form);
            if (rewritten === undefined) notices.notify(words.cannotConvert);
            else editing.put(rewritten);
          }}
        />
        {checked === "json" ? <FormatButton editing={editing} /> : null}
        <FileButton onRead={editing.put} onPicking={onPicking} />
      </div>
      {editState === "both" || editState === "theirs" ? (
        <Conflict editing={editing} onGone={onClose} />
      ) : null}
      {editing.isPurged ? <p class="banner">{words.purgedDraft}</p> : null}
      {editing.isPersistent.value ? null : <p class="banner">{words.notPersisted}</p>}
      <CodeField
        text={writing.text}
        revision={editing.revision.value}
        undoRevision={editing.undoRevision.value}
        syntax={checked}
        label={words.value}
        takesFocus={takesFocus}
        onChange={editing.type}
      />
      {editing.mine.value === undefined ? <p class="error">{words[`bad_${writing.form}`]}</p> : null}
      <div class="toolbar save-bar">
        <SaveTools {...{ editing, target, onSaved, onClose }} syntax={checked} />
      </div>
      <div class="toolbar edit-more">
        <FlagsField value={editing.flags.value} onChange={editing.typeFlags} />
        {children}
      </div>
    </div>
  );
}

/** Formats JSON. Validates only on click, because the value may be large. */
function FormatButton({ editing }: { readonly editing: Editing }): JSX.Element {
  const words = useText(text);
  const { notices } = useUi();
  const format = async (): Promise<void> => {
    const { formatJson } = await import("../../../model/kv/format-json.ts");
    const writing = editing.writing.peek();
    const formatted = formatJson(writing.text);
    if (formatted === undefined) notices.notify(words.noJson);
    else editing.put({ ...writing, text: formatted });
  };
  return (
    <button type="button" class="quiet-button" onClick={() => void format().catch(reloadWhenServed)}>
      {words.format}
    </button>
  );
}

/** Debounce delay for persisting the draft. */
const keepEveryMs = 300;

/** Creates an edit session that receives live updates and persists its draft. */
export function useEditing(parts: Omit<EditingParts, "drafts">): Editing {
  const { slot, pair } = parts;
  const { router, drafts } = useUi();
  const { scope } = router;
  const editing = useMemo(
    () => new Editing({ ...parts, drafts: openDrafts(drafts.storage, scope) }),
    [scope, slot],
  );
  useEffect(() => editing.receive(pair), [editing, pair]);
  useLayoutEffect(() => (editing.isIdle ? undefined : drafts.hold()), [editing.isIdle]);
  const { value: writing } = editing.writing;
  const { value: flags } = editing.flags;
  // Layout effects end at once on unmount, so nothing stores the draft after a logout has removed it.
  useLayoutEffect(() => {
    const timer = setTimeout(editing.keep, keepEveryMs);
    return () => clearTimeout(timer);
  }, [editing, writing, flags]);
  useLayoutEffect(() => {
    window.addEventListener("pagehide", editing.keep);
    return () => {
      window.removeEventListener("pagehide", editing.keep);
      editing.keep();
    };
  }, [editing]);
  return editing;
}
