import type { JSX } from "preact";
import { usePageStyle } from "../page-style.ts";
import style from "../../style/forms.css" with { type: "text" };

/** Labeled single-line input. */
export function TextField({
  label,
  value,
  hint,
  why,
  list,
  isRequired = false,
  onChange,
}: {
  readonly label: string;
  readonly value: string;
  readonly hint?: string;
  readonly why?: string;
  /** ID of a `<datalist>` with suggestions. */
  readonly list?: string;
  readonly isRequired?: boolean;
  readonly onChange: (value: string) => void;
}): JSX.Element {
  usePageStyle(style);
  return (
    <label class="field">
      <span class="field-name">
        {label}
        {why === undefined ? null : <span>{why}</span>}
      </span>
      <input
        value={value}
        placeholder={hint}
        list={list}
        required={isRequired}
        autocomplete="off"
        spellcheck={false}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    </label>
  );
}
