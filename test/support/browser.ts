/**
 * Browser for web UI tests: Chromium from the PATH or `CHROMIUM`. All tests of a process share one browser and one
 * renderer process. That halves the cost of a page, because its scripts and axe's rules are already compiled.
 */
import { afterAll, afterEach, describe, expect } from "bun:test";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type {
  Browser,
  BrowserContext,
  BrowserContextOptions,
  CDPSession,
  Page,
  Request,
} from "playwright-core";
import { findChromium, openChromium } from "../../tools/harness/chromium.ts";
import { atEnd } from "./at-end.ts";
import { have } from "../../tools/harness/needs.ts";

/** A page and its problems: errors, Content-Security-Policy violations and requests to other hosts. */
export interface WatchedPage {
  readonly page: Page;
  readonly problems: readonly string[];
}

/** Browser context that tests reuse in sequence. */
interface SharedProfile {
  readonly context: BrowserContext;
  /** Used to clear its storage. */
  readonly devtools: CDPSession;
}

let browser: Promise<Browser> | undefined;
let sharedProfile: Promise<SharedProfile> | undefined;
/** Opened by the current test. Pages keep watching the agent until closed. */
const opened: (Page | BrowserContext)[] = [];
/** Tab that the tests of a file reuse. */
let reusedTab: (WatchedPage & { readonly origin: string }) | undefined;
let isReusedTabTaken = false;
/** Origins for which the shared context may hold data. */
const origins = new Set<string>();

const clippedPrefix = "Clicked a clipped element: ";
const clippedClicks: string[] = [];

/**
 * Runs in every page. Playwright clicks with the real mouse and refuses a covered element, but it reaches a clipped one
 * by scrolling its `overflow: hidden` ancestor, which no user can do.
 */
const clipGuard = `addEventListener("pointerdown", ({ target }) => {
  for (let box = target.parentElement; box !== null; box = box.parentElement) {
    const { overflowX, overflowY } = getComputedStyle(box);
    if ((overflowX === "hidden" && box.scrollLeft !== 0) || (overflowY === "hidden" && box.scrollTop !== 0)) {
      console.error(${JSON.stringify(clippedPrefix)} + target.outerHTML.slice(0, 200));
    }
  }
}, true)`;

/** Returns and forgets the clicks on clipped elements. Any that remain at the end of a test fail it. */
export function takeClippedClicks(): readonly string[] {
  return clippedClicks.splice(0);
}

/** Like `describe`, for tests that need a browser. Closes the pages of each test after it. */
export function describeInBrowser(name: string, tests: () => void): void {
  const missing = findChromium() === undefined ? "no Chromium on the PATH, nor in CHROMIUM" : undefined;
  describe.skipIf(!have("a browser", missing))(name, () => {
    afterEach(async () => {
      await closeAll();
      expect(takeClippedClicks()).toEqual([]);
    });
    afterAll(closeReusedTab);
    tests();
  });
}

/** Returns the text of a page in a browser that lacks the newest built-in that the UI needs. */
export async function textInOldBrowser(url: string): Promise<string> {
  const context = await openProfile({});
  opened.push(context);
  await context.addInitScript("delete Map.prototype.getOrInsertComputed");
  const page = await context.newPage();
  await page.goto(url, { waitUntil: "networkidle" });
  return page.evaluate<string>("document.body.innerText");
}

async function closeAll(): Promise<void> {
  await Promise.all(opened.splice(0).map((one) => one.close()));
  isReusedTabTaken = false;
  const profile = await sharedProfile;
  for (const origin of origins) {
    await profile?.devtools.send("Storage.clearDataForOrigin", { origin, storageTypes: "all" });
  }
  origins.clear();
}

async function closeReusedTab(): Promise<void> {
  await reusedTab?.page.close();
  reusedTab = undefined;
}

function startBrowser(): Promise<Browser> {
  browser ??= openChromium(["--renderer-process-limit=1", "--ignore-certificate-errors"]).then((started) => {
    atEnd(() => started.close());
    return started;
  });
  return browser;
}

async function openProfile(options: BrowserContextOptions): Promise<BrowserContext> {
  const context = await (await startBrowser()).newContext({ locale: "en-US", ...options });
  // Generous timeout for busy hosts.
  context.setDefaultTimeout(60_000);
  await context.addInitScript(clipGuard);
  return context;
}

async function openSharedProfile(): Promise<SharedProfile> {
  const context = await openProfile({});
  // Keeps a blank page open, because the renderer process exits with its last page.
  const devtools = await context.newCDPSession(await context.newPage());
  return { context, devtools };
}

/** Opens `url` with empty storage, logged in if given a token. The page is closed after the test. */
export async function openPage(
  url: string,
  { token }: { readonly token?: string } = {},
): Promise<WatchedPage> {
  const page = await openTab(url);
  // Stores the token only once, since a logout reloads the page.
  const script = `sessionStorage.seeded ??= Boolean(sessionStorage["proconsul-token"] = "${token}")`;
  if (token !== undefined) await page.addInitScript(script);
  opened.push(page);
  return load(page, url);
}

/**
 * Navigates the file's reused tab to `url` through a link, since a full page load is most of the cost. State from
 * earlier tests remains. A second call in a test opens a new tab.
 */
export async function showPage(url: string): Promise<WatchedPage> {
  if (isReusedTabTaken) return openPage(url);
  isReusedTabTaken = true;
  const { origin } = new URL(url);
  if (reusedTab?.origin === origin) {
    await followLink(reusedTab.page, url);
  } else {
    await closeReusedTab();
    reusedTab = { origin, ...(await load(await openTab(url), url)) };
    // Discards the draft that an earlier test has left.
    reusedTab.page.on("dialog", (question) => void question.accept());
  }
  return reusedTab;
}

/** Navigates within the UI by clicking a link. */
export async function followLink(page: Page, url: string): Promise<void> {
  await page.evaluate(`(() => {
    const link = document.body.appendChild(document.createElement("a"));
    link.href = ${JSON.stringify(url)};
    link.click();
    link.remove();
  })()`);
}

/** Logs in unless already logged in. Tests that share a tab use the same token. */
export async function logIn(page: Page, token: string, { isPersistent = false } = {}): Promise<void> {
  const account = page.getByText("Logged in", { exact: true });
  if (await account.isVisible()) return;
  await page.getByText("Log in", { exact: true }).first().click();
  if (isPersistent) await page.getByLabel("Stay logged in").check();
  await page.getByLabel("Token", { exact: true }).fill(token);
  await page.getByRole("button", { name: "Log in", exact: true }).click();
  await account.waitFor();
}

/** Logs out, and waits for the reload that follows. With `hasDrafts`, it agrees to discard them. */
export async function logOut(page: Page, { hasDrafts = false } = {}): Promise<void> {
  if (hasDrafts) page.once("dialog", (question) => void question.accept());
  await page.getByText("Logged in", { exact: true }).click();
  await page.getByRole("button", { name: "Log out" }).click();
  await page.getByRole("link", { name: "Log in", exact: true }).waitFor();
}

async function openTab(url: string): Promise<Page> {
  sharedProfile ??= openSharedProfile();
  origins.add(new URL(url).origin);
  return (await sharedProfile).context.newPage();
}

/** Opens `url` in a new browser context, with custom options and an empty cache. */
export async function openPageInNewContext(
  url: string,
  options: BrowserContextOptions = {},
): Promise<WatchedPage> {
  const context = await openProfile(options);
  opened.push(context);
  return load(await context.newPage(), url);
}

/** Opens `url` in another tab of a page from `openPageInNewContext`. */
export async function openPageBeside(page: Page, url: string): Promise<WatchedPage> {
  return load(await page.context().newPage(), url);
}

async function load(page: Page, url: string): Promise<WatchedPage> {
  const problems: string[] = [];
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("console", (message) => {
    if (message.text().startsWith(clippedPrefix)) clippedClicks.push(message.text());
    // Chromium logs every failed response, and tests provoke those on purpose.
    const isAnswer = message.text().startsWith("Failed to load resource");
    if (message.type() === "error" && !isAnswer) problems.push(message.text());
  });
  page.on("request", (request) => {
    const isOwn = new URL(request.url()).origin === new URL(url).origin || request.url().startsWith("data:");
    if (!isOwn) problems.push(`asks another host: ${request.url()}`);
  });
  await loadWithRetry(page, url);
  return { page, problems };
}

const interrupted = "net::ERR_NETWORK_CHANGED";
/** The error page of an aborted load may appear so late that it interrupts the next attempt. */
const lateErrorPage = 'interrupted by another navigation to "chrome-error:';

/** Loads a page, retrying when Chromium aborts because an address of the host changed. */
async function loadWithRetry(page: Page, url: string): Promise<void> {
  let isComplete = false;
  const record = (request: Request): void => {
    if (request.failure()?.errorText === interrupted) isComplete = false;
  };
  page.on("requestfailed", record);
  while (!isComplete) {
    isComplete = true;
    await page.goto(url).catch((error: unknown) => {
      if (![interrupted, lateErrorPage].some((text) => String(error).includes(text))) throw error;
      isComplete = false;
    });
  }
  page.off("requestfailed", record);
}

const axeSource = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

interface AxeResult {
  readonly violations: readonly {
    readonly id: string;
    readonly impact: string;
    readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
  }[];
}

/** Disables the rules of minor and moderate impact. */
const axeRun = `axe.run(document, {
  resultTypes: ["violations"],
  rules: Object.fromEntries(
    axe._audit.rules
      .filter(({ impact }) => impact === "minor" || impact === "moderate")
      .map(({ id }) => [id, { enabled: false }]),
  ),
})`;

/** Returns axe's serious and critical accessibility violations, one per line. */
export async function accessibilityViolations(page: Page): Promise<readonly string[]> {
  if (!(await page.evaluate<boolean>("'axe' in window"))) await page.evaluate(axeSource);
  const { violations } = await page.evaluate<AxeResult>(axeRun);
  return violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`));
}
