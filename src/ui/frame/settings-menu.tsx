/** Menu for the theme and the language. */
import type { JSX } from "preact";
import { Icon } from "../parts/icon.tsx";
import { languages, type Language } from "../text/language.ts";
import { changeLanguage, changeTheme, savedTheme } from "./preferences.ts";
import { text } from "./text.ts";

/** Available themes. */
const colours = ["automatic", "light", "dark"] as const;

export function SettingsMenu({ language }: { readonly language: Language }): JSX.Element {
  const words = text[language];
  return (
    <details class="menu">
      <summary class="icon-button" title={words.settings}>
        <Icon name="settings" />
        <span class="sr-only">{words.settings}</span>
      </summary>
      <div class="menu-body">
        <label>
          {words.colours}
          <select value={savedTheme()} onChange={(event) => changeTheme(event.currentTarget.value)}>
            {colours.map((name) => (
              <option key={name} value={name}>
                {words[name]}
              </option>
            ))}
          </select>
        </label>
        <label>
          {words.language}
          <select value={language} onChange={(event) => changeLanguage(event.currentTarget.value)}>
            {Object.entries(languages).map(([name, own]) => (
              <option key={name} value={name}>
                {own}
              </option>
            ))}
          </select>
        </label>
      </div>
    </details>
  );
}
