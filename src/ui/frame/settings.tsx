/** Choice of the theme and the language. */
import type { JSX } from "preact";
import { languages, messages, type Language } from "../text/language.ts";
import { changeLanguage, changeTheme, savedTheme } from "./preferences.ts";

const text = messages({
  en: {
    colours: "Theme",
    automatic: "System",
    light: "Light",
    dark: "Dark",
    language: "Language",
  },
  zh: {
    colours: "主题",
    automatic: "跟随系统",
    light: "浅色",
    dark: "深色",
    language: "语言",
  },
});

/** Available themes. */
const colours = ["automatic", "light", "dark"] as const;

export function Settings({ language }: { readonly language: Language }): JSX.Element {
  const words = text[language];
  return (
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
  );
}
