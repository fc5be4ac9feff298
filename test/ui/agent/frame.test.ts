/** Browser tests for the application shell: navigation, search, shortcuts and languages. */
import { beforeAll, expect, test } from "bun:test";
import {
  accessibilityViolations,
  describeInBrowser,
  followLink,
  openPage,
  openPageInNewContext,
  showPage,
  takeClippedClicks,
  textInOldBrowser,
} from "../../support/browser.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

describeInBrowser("application shell", () => {
  let agent: UiCluster;
  beforeAll(async () => {
    agent = await sharedUiCluster();
    // Populated pages expose more layout and accessibility errors.
    const Check = { Name: "reports", TTL: "1h", Status: "passing" };
    const body = JSON.stringify({ Name: "framed", Port: 80, Check });
    await fetch(`${agent.httpUrl}/v1/agent/service/register`, { method: "PUT", body });
  });

  test("navigates by links, shortcuts, URLs and the Back button", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/`);
    await page.getByRole("link", { name: "Nodes", exact: true }).click();
    await page.getByRole("heading", { name: "Nodes" }).waitFor();
    expect(new URL(page.url()).pathname).toBe("/ui/dc1/nodes");
    await page.getByRole("link", { name: "n1" }).click();
    await page.getByRole("heading", { name: "n1" }).waitFor();
    await page.goBack();
    await page.getByRole("heading", { name: "Nodes" }).waitFor();
    await page.keyboard.press("g");
    await page.keyboard.press("s");
    await page.getByRole("heading", { name: "Services" }).waitFor();
    expect(problems).toEqual([]);
  });

  test("an older browser gets a message instead of the application", async () => {
    expect(await textInOldBrowser(`${agent.httpUrl}/ui/`)).toMatch(/^This browser is too old.*Firefox \d+/u);
  });

  test("the navigation bar fits a low window, and headings align with their columns", async () => {
    // Without ACLs, the bar has at least three items fewer than those that must fit into 800 px.
    const viewport = { width: 1280, height: 800 - 3 * 24 };
    const { page } = await openPageInNewContext(`${agent.httpUrl}/ui/dc1/namespaces`, { viewport });
    await page.locator(".usage").first().waitFor();
    const layout = `(() => {
      const bar = document.querySelector(".bar");
      return [bar.scrollHeight - bar.clientHeight, getComputedStyle(document.querySelector(".sort")).textAlign];
    })()`;
    expect(await page.evaluate<unknown>(layout)).toEqual([0, "start"]);
  });

  test("the datacenter menu is not clipped when it opens", async () => {
    const { page } = await openPage(`${agent.httpUrl}/ui/dc1/more`);
    await page.getByLabel("Datacenter: dc1").click();
    // A scripted click would scroll a clipped menu into view, so the test checks what is under the pointer.
    const isHit = `(() => {
      const link = document.querySelector(".datacenter a");
      const { x, y, width, height } = link.getBoundingClientRect();
      return document.elementFromPoint(x + width / 2, y + height / 2) === link;
    })()`;
    expect(await page.evaluate<boolean>(isHit)).toBe(true);
    // Restores the fault, to prove that the guard in every browser test notices it.
    await page.evaluate(`document.querySelector(".datacenter").style.overflow = "hidden"`);
    await page.locator(".datacenter a").click();
    expect(takeClippedClicks()).toEqual([expect.stringContaining("dc1")]);
  });

  test("choosing a datacenter stays in the section", async () => {
    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/nodes/n1`);
    await page.getByLabel("Datacenter: dc1").click();
    await page.locator(".datacenter a").click();
    await page.waitForURL("**/ui/dc1/nodes");
  });

  test("an unreachable datacenter is not blamed on the agent", async () => {
    const { page } = await openPage(`${agent.httpUrl}/ui/nowhere/services`);
    await page.getByText("The agent gets no data from this datacenter.").waitFor();
  });

  test("a menu closes on Escape, a click elsewhere, another menu, Tab and navigation", async () => {
    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/services`);
    const open = page.locator("details.menu[open]");
    const datacenter = page.getByLabel("Datacenter: dc1");
    const closers = {
      escape: async () => {
        await page.locator(".datacenter a").focus();
        await page.keyboard.press("Escape");
        expect(await page.locator(".datacenter summary:focus").count()).toBe(1);
      },
      click: () => page.mouse.click(700, 20),
      tab: () => page.keyboard.press("Shift+Tab"),
      link: () => page.locator(".datacenter a").click(),
      back: () => page.goBack(),
    };
    for (const close of Object.values(closers)) {
      await datacenter.click();
      await open.waitFor();
      await close();
      await open.waitFor({ state: "detached" });
    }
    await datacenter.click();
    await page.getByText("Copy as…").click();
    expect(await open.allInnerTexts()).toEqual([expect.stringContaining("Copy as…")]);
  });

  test("the skip link moves the keyboard past the navigation", async () => {
    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/more`);
    await page.getByRole("heading", { name: "More" }).waitFor();
    await page.getByRole("link", { name: "Skip to content" }).press("Enter");
    await page.keyboard.press("Tab");
    await page.locator("main :focus").waitFor();
  });

  test("finds a node by a part of its name", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/more`);
    await page.getByRole("heading", { name: "More" }).waitFor();
    await page.keyboard.press("Control+k");
    const field = page.getByRole("combobox", { name: "Search" });
    await field.fill("n1");
    await page.getByRole("option", { name: "n1 node" }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await field.press("Enter");
    await page.getByRole("heading", { name: "n1" }).waitFor();
    expect(problems).toEqual([]);
  });

  test("lists the keyboard shortcuts", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/more`);
    await page.getByRole("heading", { name: "More" }).waitFor();
    await page.keyboard.press("?");
    const dialog = page.getByRole("dialog", { name: "Keyboard shortcuts" });
    await dialog.getByText("Services", { exact: true }).waitFor();
    await dialog.getByRole("button", { name: "Close" }).click();
    await dialog.waitFor({ state: "hidden" });
    expect(problems).toEqual([]);
  });

  test("defaults to Chinese for a Chinese browser, and persists a language change", async () => {
    const { page, problems } = await openPageInNewContext(`${agent.httpUrl}/ui/dc1/nodes`, {
      locale: "zh-CN",
    });
    await page.getByRole("heading", { name: "节点" }).waitFor();
    expect(await page.evaluate("document.documentElement.lang")).toBe("zh-Hans");
    await page.getByTitle("设置").click();
    await page.getByLabel("语言").selectOption("en");
    await page.getByRole("heading", { name: "Nodes" }).waitFor();
    await page.reload();
    await page.getByRole("heading", { name: "Nodes" }).waitFor();
    expect(problems).toEqual([]);
  });

  test("never scrolls horizontally on a phone", async () => {
    const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/nodes`);
    await page.setViewportSize({ width: 360, height: 640 });
    await page.emulateMedia({ colorScheme: "dark" });
    const locations = {
      "nodes/n1": page.getByText("reports", { exact: true }),
      sessions: page.getByRole("heading", { name: "Sessions" }),
      "agent/logs": page.getByRole("heading", { name: "Logs" }),
      "agent/metrics": page.getByRole("heading", { name: "Metrics" }),
      "queries/create": page.getByRole("heading", { name: "New query" }),
      more: page.getByRole("heading", { name: "More" }),
      "peers?add=token": page.getByRole("button", { name: "Generate token" }),
      "peers?add=link": page.getByRole("button", { name: "Establish peering" }),
    };
    for (const [path, sign] of Object.entries(locations)) {
      await followLink(page, `${agent.httpUrl}/ui/dc1/${path}`);
      await sign.waitFor();
      expect([path, await page.evaluate("document.documentElement.scrollWidth")]).toEqual([path, 360]);
      expect([path, await accessibilityViolations(page)]).toEqual([path, []]);
    }
    expect(problems).toEqual([]);
  });
});
