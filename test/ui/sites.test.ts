/** Browser tests of `sites ui`, with 200 stand-in sites. */
import { expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { listenStandIns } from "../../src/client/sites/testing/stand-in-server.ts";
import { StandInSites } from "../../src/client/sites/testing/stand-in-sites.ts";
import { historyKeys } from "../../src/client/sites/testing/stand-in-rollouts.ts";
import { sampleSites } from "../../tools/screenshots/sites.ts";
import {
  accessibilityViolations,
  describeInBrowser,
  openPage,
  textInOldBrowser,
} from "../support/browser.ts";
import { startSitesUi } from "../../tools/harness/sites-ui.ts";

const timeoutMs = 240_000;
const hostile = `<img src=x onerror=alert(1)>'"&${"W".repeat(120)}`;

const names = (page: Page): Promise<readonly string[]> => page.locator(".site h2").allTextContents();
const heading = (page: Page, name: string): Promise<void> =>
  page.getByRole("heading", { name, exact: true }).waitFor();
const scrollsSideways = (page: Page): Promise<boolean> =>
  page.evaluate(
    "[document.documentElement, ...document.querySelectorAll('dialog')].some((box) => box.scrollWidth > box.clientWidth)",
  );

describeInBrowser("the page for all sites", () => {
  test(
    "gives an older browser a message",
    async () => {
      const world = new StandInSites();
      world.add("ams1");
      await using server = await listenStandIns(world);
      await using ui = await startSitesUi(world.file(server.origin));
      expect(await textInOldBrowser(ui.url)).toStartWith("This browser is too old");
    },
    timeoutMs,
  );

  test(
    "shows 200 sites worst first, with filters, drift and hostile text",
    async () => {
      const world = sampleSites();
      world.get("syd4").fault = "refused";
      Object.assign(world.get("lon2"), {
        servers: { "lon2-1": true, [hostile]: false },
        mirrors: { config: { State: "following", Lag: "2s" } },
        labels: { region: hostile, constructor: "x" },
        keys: {
          ...world.get("lon2").keys,
          ...historyKeys("app/", [{ By: hostile }]),
          [`config/${hostile}`]: "hunter2",
        },
      });
      world.add(`站点${"W".repeat(62)}`, { keys: world.get("ams2").keys });
      await using server = await listenStandIns(world);
      const flags = ["-drift=config/", "-interval=1h", "-drift-interval=1h", "-timeout=2m"];
      await using ui = await startSitesUi(world.file(server.origin), { flags });
      const { page, problems } = await openPage(ui.url);
      await page
        .getByText("4 sites differ from the largest group (196 sites). 1 site could not be compared.")
        .waitFor();
      await page.getByRole("button", { name: "healthy 191" }).waitFor();
      await heading(page, "9 of 201 sites need attention");
      const all = await names(page);
      expect(all.length).toBe(201);
      expect(all.slice(0, 12).join(" ")).toBe("syd4 mad7 lon2 fra1 bom2 nyc3 tyo1 sea5 waw6 chi9 par3 sin6");
      await page.getByText("12 critical checks: checkout (9), payments-gateway (3)").waitFor();
      await heading(page, "Unfinished roll-out to shop/");
      await page.getByText("at least 20 of 200 sites changed", { exact: true }).waitFor();
      await page.getByText(/^proconsul sites rollout -sites=\S+ -revert shop\/$/u).waitFor();
      await page.getByText("Recent roll-outs").click();
      await page.getByText(`${hostile} · shop`).waitFor();
      const isCut =
        "[...document.querySelectorAll('.site h2')].some((name) => { const text = document.createRange(); text.selectNodeContents(name.firstChild); return text.getBoundingClientRect().right > name.getBoundingClientRect().right + 1; })";
      expect(await page.evaluate<boolean>(isCut)).toBe(false);
      const link = page.getByRole("link", { name: "Open UI of fra1", exact: true });
      expect(await link.getAttribute("href")).toBe(`${server.origin}/fra1/ui/`);

      await page.keyboard.press("/");
      await page.keyboard.type("par|sin");
      await page.getByText("20 of 201 sites shown.").waitFor();
      await page.getByLabel("Label region").selectOption("region=eu");
      await page.getByRole("button", { name: "drift 1" }).click();
      await page.reload();
      await page.getByText("1 of 201 sites shown.").waitFor();
      expect(await names(page)).toEqual(["par3"]);
      await page.getByRole("button", { name: "Clear filters" }).click();
      for (const state of ["unreachable", "no leader", "failing", "warning", "partly unknown"])
        await page.getByRole("button", { name: state }).click();
      await page.getByText("10 of 201 sites shown.").waitFor();
      for (const colorScheme of ["light", "dark"] as const) {
        await page.emulateMedia({ colorScheme });
        expect(await accessibilityViolations(page)).toEqual([]);
      }

      await page.setViewportSize({ width: 360, height: 700 });
      for (const key of ["j", "End", "ArrowUp", "ArrowLeft", "k", "k", "k", "k", "k", "Enter"])
        await page.keyboard.press(key);
      const dialog = page.getByRole("dialog", { name: "lon2" });
      await dialog.getByText(`config/${hostile}`).waitFor();
      await dialog.getByText("config: following, lag 2 s").waitFor();
      await dialog.getByText(`unhealthy servers: ${hostile}`).waitFor();
      expect(await accessibilityViolations(page)).toEqual([]);
      expect(await scrollsSideways(page)).toBe(false);
      await page.keyboard.press("Escape");
      await page.locator(".row-link:focus", { hasText: "lon2" }).waitFor();
      expect(await (await fetch(`${ui.url}overview`)).text()).not.toMatch(/hunter2|aHVudGVyMg/u);
      expect(world.get("ams1").requests.filter((target) => target.includes("autopilot")).length).toBe(1);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "follows the sites, and says when it is out of date",
    async () => {
      const world = new StandInSites();
      const [, lon] = [world.add("ams"), world.add("lon")];
      await using server = await listenStandIns(world);
      const token = "a-token-of-the-site";
      const file = world.file(server.origin).replaceAll("wave =", 'token_env = "SITE_TOKEN"  wave =');
      await using ui = await startSitesUi(file, { flags: ["-interval=1s"], env: { SITE_TOKEN: token } });
      const { page, problems } = await openPage(ui.url);
      await heading(page, "All 2 sites are healthy");
      expect(await (await fetch(`${ui.url}overview`)).text()).not.toContain(token);

      // The focused tile keeps its place.
      await page.keyboard.press("j");
      lon.fault = "refused";
      await page.locator(".site-unreachable").getByText("Last answer:").waitFor();
      expect(await names(page)).toEqual(["ams", "lon"]);
      await page.getByRole("button", { name: "show worst first" }).click();
      await page.locator(".site:first-child", { hasText: "lon" }).waitFor();

      lon.fault = "none";
      await page.evaluate(`{
        const now = Date.now;
        Object.defineProperty(document, "hidden", { value: true, configurable: true });
        Date.now = () => now() + 61_000;
      }`);
      await page.getByText("This page was paused while hidden").waitFor();
      await page.evaluate("delete document.hidden");
      await heading(page, "All 2 sites are healthy");

      await page.goto(`${ui.url}?lang=zh`);
      await heading(page, "全部 2 个站点正常");
      ui.signal("SIGSTOP");
      await heading(page, "最后已知状态：全部 2 个站点正常");
      ui.signal("SIGCONT");
      await heading(page, "全部 2 个站点正常");
      expect(await ui.stop()).toBe(0);
      await page.getByRole("alert").getByText("本页内容已过时").waitFor();
      expect(await accessibilityViolations(page)).toEqual([]);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );
});
