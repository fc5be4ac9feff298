/** Menu for the theme and the language. Its body is a separate module, which the first load does not need. */
import type { ComponentChildren, JSX } from "preact";
import { Icon } from "../parts/icon.tsx";
import type { Language } from "../text/language.ts";
import { text } from "./text.ts";

export function SettingsMenu({
  language,
  children,
}: {
  readonly language: Language;
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = text[language];
  return (
    <details class="menu">
      <summary class="icon-button" title={words.settings}>
        <Icon name="settings" />
        <span class="sr-only">{words.settings}</span>
      </summary>
      {children}
    </details>
  );
}
