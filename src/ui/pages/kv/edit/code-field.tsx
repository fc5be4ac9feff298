/** Text field that starts as a textarea and upgrades to CodeMirror once that has loaded. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Syntax } from "../../../model/kv/value.ts";
import { useUi } from "../../../parts/ui.ts";
import type { CodeEditor } from "./code-editor.ts";
import { editorPhrases } from "./text.ts";

/**
 * Longer texts stay in the textarea. Below this, CodeMirror is faster because it renders only visible lines: with 400
 * KB of JSON, a keystroke takes three times as long in a textarea.
 */
const editorTextMax = 1024 * 1024;

interface CodeFieldProps {
  readonly text: string;
  /** The editor reloads `text` only when this changes; otherwise the editor's content is authoritative. */
  readonly revision: number;
  /** A change clears the undo history. */
  readonly undoRevision: number;
  readonly syntax: Syntax;
  readonly label: string;
  readonly takesFocus: boolean;
  readonly onChange: (text: string) => void;
}

/** Carries the text and the selection over from the textarea when the editor loads. */
export function CodeField({
  text,
  revision,
  undoRevision,
  syntax,
  label,
  takesFocus,
  onChange,
}: CodeFieldProps): JSX.Element {
  const { language } = useUi();
  const host = useRef<HTMLDivElement>(null);
  const plain = useRef<HTMLTextAreaElement>(null);
  const [editor, setEditor] = useState<CodeEditor>();
  const latest = useRef({ text, syntax, onChange });
  latest.current = { text, syntax, onChange };
  const [isLong] = useState(text.length > editorTextMax);

  useEffect(() => {
    if (takesFocus) plain.current?.focus({ preventScroll: true });
    if (isLong) return;

    let isWanted = true;
    let opened: CodeEditor | undefined;
    import("./code-editor.ts").then(
      ({ openCodeEditor }) => {
        if (!isWanted || host.current === null) return;
        const field = plain.current;
        const hadFocus = document.activeElement === field;
        // A hidden element cannot take focus.
        host.current.hidden = false;
        opened = openCodeEditor(host.current, {
          ...latest.current,
          label,
          phrases: editorPhrases[language.value],
          selection: [field?.selectionStart ?? 0, field?.selectionEnd ?? 0],
          onChange: (changed) => latest.current.onChange(changed),
        });
        setEditor(opened);
        if (hadFocus) opened.focus();
      },
      // If loading fails, the textarea remains usable.
      () => undefined,
    );

    return () => {
      isWanted = false;
      opened?.close();
    };
  }, []);

  useEffect(() => editor?.setText(latest.current.text), [editor, revision]);
  useEffect(() => editor?.clearUndo(), [editor, undoRevision]);
  useEffect(() => editor?.setSyntax(syntax), [editor, syntax]);

  return (
    <>
      <div ref={host} class="code-editor" data-own-keys hidden={editor === undefined} />
      {editor === undefined ? (
        <textarea
          key={undoRevision}
          ref={plain}
          class="code-plain mono"
          aria-label={label}
          spellcheck={false}
          autocapitalize="off"
          autocomplete="off"
          value={text}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      ) : null}
    </>
  );
}
