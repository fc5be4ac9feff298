/** Entry of the page that `sites ui` serves. It is a bundle of its own, which no agent serves. */
import "../frame/require-browser.ts";
import { render } from "preact";
import { watchMenus } from "../frame/watch-menus.ts";
import { applyTheme, savedTheme } from "../frame/preferences.ts";
import { openShortcuts } from "../frame/shortcuts.ts";
import { languageTags } from "../text/language.ts";
import { followOverview } from "./feed.ts";
import { SitesPage } from "./page.tsx";
import { language } from "./text.ts";

document.documentElement.lang = languageTags[language];
applyTheme(savedTheme());
openShortcuts(document);
watchMenus(document);
render(<SitesPage feed={followOverview(document)} />, document.body);
