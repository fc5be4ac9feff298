/** Entry point of one language, loaded by `start.ts`: creates the shared context and renders the app. */
import { computed, effect, signal } from "@preact/signals";
import { render } from "preact";
import type { Problem } from "../client/http/problem.ts";
import { browserEnvironment } from "./data/browser.ts";
import { createLiveData } from "./data/live-data.ts";
import { TokenStore } from "./data/token.ts";
import "./frame/common-modules.ts";
import { readPageConfig } from "./frame/page-config.ts";
import { Frame } from "./frame/frame.tsx";
import { closeMenus } from "./frame/menus.ts";
import { pageEntries } from "./frame/pages.ts";
import { openShortcuts } from "./frame/shortcuts.ts";
import { text } from "./frame/text.ts";
import { createDialogs } from "./parts/dialogs.ts";
import { createDrafts } from "./parts/drafts.ts";
import { createNotices } from "./parts/notices.ts";
import { createRouter } from "./parts/router.ts";
import { UiContext, type Ui } from "./parts/ui.ts";
import { preferredLanguage } from "./text/language.ts";

function createUi(): Ui {
  const config = readPageConfig(document);
  const language = preferredLanguage([document.documentElement.lang]);
  const drafts = createDrafts(text[language].discardDraft);
  const router = createRouter(config, () => drafts.confirmLeaving());
  const nowMs = signal(Date.now());
  setInterval(() => void (nowMs.value = Date.now()), 1_000);

  const access = new TokenStore({ tab: () => sessionStorage, browser: () => localStorage });
  const datacenter = computed(() => router.address.value.datacenter);
  const live = createLiveData({
    base: location.origin,
    token: access.token.value,
    datacenter: datacenter.value,
    namespace: router.namespace || undefined,
    environment: browserEnvironment(window),
  });
  effect(() => live.move({ token: access.token.value, datacenter: datacenter.value }));

  const isLoginShown = signal(false);
  return {
    config,
    router,
    live,
    access,
    isLoginShown,
    hiddenSections: signal<readonly string[]>([]),
    explainedProblems: signal<readonly Problem[]>([]),
    language: signal(language),
    nowMs,
    notices: createNotices(),
    dialogs: createDialogs(isLoginShown),
    drafts,
  };
}

openShortcuts(document);
const ui = createUi();
ui.router.address.subscribe(() => closeMenus(document));
ui.router.entry.subscribe(() => ui.dialogs.close());
// Starts loading the page before the frame renders. The frame retries and handles failures.
void pageEntries[ui.router.address.peek().route.page].load().catch(() => undefined);
render(
  <UiContext.Provider value={ui}>
    <Frame />
  </UiContext.Provider>,
  document.body,
);
