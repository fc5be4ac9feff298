/**
 * CodeMirror wrapper, loaded lazily on the first edit.
 *
 * It lives in an open shadow root, because the Content-Security-Policy forbids the style elements that it would
 * otherwise create.
 */
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { json, jsonParseLinter } from "@codemirror/lang-json";
import { yaml } from "@codemirror/lang-yaml";
import {
  bracketMatching,
  HighlightStyle,
  indentOnInput,
  indentUnit,
  syntaxHighlighting,
} from "@codemirror/language";
import { linter, lintGutter, type Diagnostic } from "@codemirror/lint";
import { highlightSelectionMatches, search, searchKeymap } from "@codemirror/search";
import { Compartment, EditorState, type Extension } from "@codemirror/state";
import {
  drawSelection,
  EditorView,
  highlightActiveLine,
  highlightSpecialChars,
  keymap,
  lineNumbers,
} from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { findSyntaxProblem } from "../../../model/kv/validate.ts";
import type { Syntax } from "../../../model/kv/value.ts";

export interface CodeEditor {
  /** Replaces the text as an undoable change. */
  setText(text: string): void;
  clearUndo(): void;
  setSyntax(syntax: Syntax): void;
  focus(): void;
  close(): void;
}

export interface CodeEditorOptions {
  readonly text: string;
  readonly syntax: Syntax;
  readonly label: string;
  /** Initial selection. */
  readonly selection: readonly [from: number, to: number];
  readonly onChange: (text: string) => void;
  /** Translations of CodeMirror's strings, keyed by the English text. */
  readonly phrases: Readonly<Record<string, string>>;
}

const syntaxes: Readonly<Record<Syntax, () => Extension>> = {
  json: () => [json(), linter(jsonParseLinter())],
  yaml: () => [yaml(), linter(lintYaml)],
  text: () => [],
};

/** Longer YAML is validated only on saving, because parsing it would interrupt typing. */
const lintedLengthMax = 100_000;

async function lintYaml({ state: { doc } }: EditorView): Promise<readonly Diagnostic[]> {
  const problem = doc.length > lintedLengthMax ? undefined : await findSyntaxProblem(doc.toString(), "yaml");
  if (problem === undefined) return [];
  const from = Math.min(problem.at, doc.length);
  return [{ from, to: doc.lineAt(from).to, severity: "error", message: problem.message }];
}

const colours = HighlightStyle.define([
  { tag: [tags.propertyName, tags.definition(tags.propertyName)], color: "var(--accent)" },
  { tag: [tags.string, tags.content], color: "var(--text)" },
  { tag: [tags.number, tags.bool, tags.null, tags.atom], color: "var(--warning)" },
  { tag: tags.comment, color: "var(--quiet)" },
]);

const theme = EditorView.theme({
  "&": { color: "var(--text)", backgroundColor: "var(--surface)", fontSize: "13px" },
  "&.cm-focused": { outline: "3px solid var(--accent)", outlineOffset: "1px", borderRadius: "var(--corner)" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "20px", minHeight: "200px" },
  ".cm-content": { caretColor: "var(--text)", padding: "8px 0" },
  ".cm-cursor": { borderLeftColor: "var(--text)" },
  ".cm-gutters": { color: "var(--quiet)", backgroundColor: "var(--raised)", border: "0" },
  ".cm-activeLine, .cm-activeLineGutter": {
    backgroundColor: "color-mix(in srgb, var(--raised) 50%, transparent)",
  },
  "&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground": {
    backgroundColor: "var(--changed)",
  },
  ".cm-matchingBracket, &.cm-focused .cm-matchingBracket": { backgroundColor: "var(--changed)" },
  ".cm-panels, .cm-tooltip": { color: "var(--text)", backgroundColor: "var(--raised)", border: "0" },
  ".cm-button": {
    backgroundImage: "none",
    backgroundColor: "var(--surface)",
    border: "1px solid var(--edge)",
  },
  ".cm-textfield": { backgroundColor: "var(--surface)", border: "1px solid var(--edge)" },
  ".cm-button, .cm-textfield, .cm-panel.cm-search label": { fontSize: "13px", color: "var(--text)" },
  ".cm-specialChar": { color: "var(--critical)" },
});

/** Opens an editor in `host`, which must not have held one before. */
export function openCodeEditor(host: HTMLElement, options: CodeEditorOptions): CodeEditor {
  const root = host.shadowRoot ?? host.attachShadow({ mode: "open" });
  const language = new Compartment();
  const undoHistory = new Compartment();
  const [anchor, head] = options.selection;
  const view = new EditorView({
    root,
    parent: root,
    state: EditorState.create({
      doc: options.text,
      selection: { anchor, head },
      extensions: [
        EditorState.phrases.of(options.phrases),
        lineNumbers(),
        highlightSpecialChars(),
        undoHistory.of(history()),
        drawSelection(),
        indentOnInput(),
        indentUnit.of("  "),
        bracketMatching(),
        highlightActiveLine(),
        highlightSelectionMatches(),
        search({ top: true }),
        lintGutter(),
        syntaxHighlighting(colours),
        theme,
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ "aria-label": options.label }),
        // Tab indents. Esc followed by Tab leaves the editor.
        keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap, indentWithTab]),
        language.of(syntaxes[options.syntax]()),
        EditorView.updateListener.of((update) => {
          if (update.docChanged) options.onChange(update.state.doc.toString());
        }),
      ],
    }),
  });

  return {
    setText: (text) => {
      if (text === view.state.doc.toString()) return;
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
    },
    // The history's state lasts as long as its extension is configured.
    clearUndo: () => {
      view.dispatch({ effects: undoHistory.reconfigure([]) });
      view.dispatch({ effects: undoHistory.reconfigure(history()) });
    },
    setSyntax: (syntax) => view.dispatch({ effects: language.reconfigure(syntaxes[syntax]()) }),
    focus: () => view.focus(),
    close: () => view.destroy(),
  };
}
