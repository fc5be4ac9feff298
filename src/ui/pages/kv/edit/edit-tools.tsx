/** Controls around the value editor. */
import type { JSX } from "preact";
import { useId, useRef, useState } from "preact/hooks";
import {
  toEditorContent,
  parseFlags,
  type EditorContent,
  type InputFormat,
} from "../../../model/kv/draft.ts";
import { parentOf } from "../../../model/kv/paths.ts";
import { declaredSyntax, syntaxOf, type Syntax } from "../../../model/kv/value.ts";
import { useText } from "../../../parts/ui.ts";
import { text } from "./text.ts";

const syntaxes: readonly Syntax[] = ["text", "json", "yaml"];
const forms = ["hex", "base64"] as const;

/** Selects the value's format: a text syntax, hex or base64. */
export function FormChoice({
  form,
  syntax,
  onForm,
  onSyntax,
}: {
  readonly form: InputFormat;
  readonly syntax: Syntax;
  readonly onForm: (form: InputFormat) => void;
  readonly onSyntax: (syntax: Syntax) => void;
}): JSX.Element {
  const words = useText(text);
  const choose = (chosen: string): void => {
    const digits = forms.find((one) => one === chosen);
    if (digits !== undefined) return onForm(digits);
    onForm("text");
    onSyntax(syntaxes.find((one) => one === chosen) ?? "text");
  };

  return (
    <select
      aria-label={words.writtenAs}
      value={form === "text" ? syntax : form}
      onChange={(event) => choose(event.currentTarget.value)}
    >
      {syntaxes.map((one) => (
        <option key={one} value={one}>
          {words[`syntax_${one}`]}
        </option>
      ))}
      {forms.map((one) => (
        <option key={one} value={one}>
          {words[`view_${one}`]}
        </option>
      ))}
    </select>
  );
}

const syntaxKeyPrefix = "proconsul-syntax ";

/** Returns the chosen, declared or detected syntax. An empty value starts with the last choice in its folder. */
export function useSyntax(key: string, content: string): readonly [Syntax, (chosen: Syntax) => void] {
  const storageKey = syntaxKeyPrefix + parentOf(key);
  const [chosen, setChosen] = useState<Syntax>();
  const [remembered] = useState(() =>
    content === "" ? syntaxes.find((one) => one === localStorage.getItem(storageKey)) : undefined,
  );
  const byContent = useRef(syntaxOf(content, key));
  // Keeps detecting while the user types into a value that is still plain text.
  if (byContent.current === "text") byContent.current = syntaxOf(content, key);
  const choose = (wanted: Syntax): void => {
    localStorage.setItem(storageKey, wanted);
    setChosen(wanted);
  };
  // A choice for other keys must not turn off the validation of this one.
  const detected = byContent.current === "text" ? (remembered ?? "text") : byContent.current;
  return [chosen ?? declaredSyntax(key) ?? detected, choose];
}

/** Input for a key's application-defined flags. */
export function FlagsField({
  value,
  onChange,
}: {
  readonly value: string;
  readonly onChange: (value: string) => void;
}): JSX.Element {
  const words = useText(text);
  const isBad = parseFlags(value) === undefined;

  return (
    <label>
      Flags
      <input
        class="mono"
        value={value}
        size={20}
        inputMode="numeric"
        autocomplete="off"
        aria-invalid={isBad}
        title={words.flagsWhy}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      {isBad ? <span class="error">{words.badFlags}</span> : null}
    </label>
  );
}

/** Loads the value from a file, byte for byte. */
export function FileButton({
  onRead,
  onPicking,
}: {
  readonly onRead: (writing: EditorContent) => void;
  readonly onPicking: ((isPicking: boolean) => void) | undefined;
}): JSX.Element {
  const words = useText(text);
  const field = useRef<HTMLInputElement>(null);
  const id = useId();
  const read = async (file: File | undefined): Promise<void> => {
    if (file !== undefined) onRead(toEditorContent(new Uint8Array(await file.arrayBuffer())));
  };

  return (
    <>
      <button type="button" class="quiet-button" onClick={() => field.current?.click()}>
        {words.fromFile}
      </button>
      <input
        ref={field}
        id={id}
        type="file"
        hidden
        aria-label={words.fromFile}
        onClick={() => onPicking?.(true)}
        onCancel={() => onPicking?.(false)}
        onChange={(event) => {
          const { currentTarget } = event;
          void read(currentTarget.files?.[0]).finally(() => {
            currentTarget.value = "";
            onPicking?.(false);
          });
        }}
      />
    </>
  );
}
