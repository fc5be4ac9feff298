/** First script of the page: applies the theme and loads the application in the user's language. */
import "./frame/require-browser.ts";
import { applyTheme, chosenLanguage, savedTheme } from "./frame/preferences.ts";
import { languageTags } from "./text/language.ts";

// A browser that blocks site data throws on any access. Preferences are then dropped, and the tab's storage is full.
for (const name of ["localStorage", "sessionStorage"] as const) {
  try {
    window[name].getItem("");
  } catch (error) {
    const setItem = (): void => {
      if (name === "sessionStorage") throw error;
    };
    Object.defineProperty(window, name, { value: { getItem: () => null, removeItem: () => null, setItem } });
  }
}

const language = chosenLanguage();
document.documentElement.lang = languageTags[language];
applyTheme(savedTheme());
// The build lists the scripts and the worker of every language.
for (const link of document.querySelectorAll<HTMLLinkElement>("link[hreflang]")) {
  if (link.hreflang !== language) link.remove();
  else if (link.rel === "program") import(link.href).catch(reportError); // arch-ignore: the build names the file
}
