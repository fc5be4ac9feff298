/** Browser tests for the overview's totals, and for the way from there through a long list and back. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { accessibilityViolations, describeInBrowser, showPage } from "../../support/browser.ts";
import { eventually } from "../../../tools/harness/programs.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

describeInBrowser("a failing node with 40 services", () => {
  let agent: UiCluster;
  const put = async (path: string, body: unknown): Promise<void> => {
    const reply = await fetch(agent.httpUrl + path, { method: "PUT", body: JSON.stringify(body) });
    expect([path, reply.status]).toEqual([path, 200]);
  };
  beforeAll(async () => {
    agent = await sharedUiCluster();
    const Check = { CheckID: "disk", Name: "Disk", Status: "critical", Output: "no space left" };
    await put("/v1/catalog/register", { Node: "full", Address: "10.0.0.3", Check });
    await put("/v1/catalog/register", { Node: "sound", Address: "10.0.0.4" });
    const setOn = (Node: string, count: number): readonly unknown[] =>
      Array.from({ length: count }, (_, at) => ({
        Service: { Verb: "set", Node, Service: { ID: `hosted-${at}`, Service: `hosted-${at}` } },
      }));
    await put("/v1/txn", [...setOn("full", 40), ...setOn("sound", 38)]);
  });
  // Other test files share this agent.
  afterAll(() => Promise.all(["full", "sound"].map((Node) => put("/v1/catalog/deregister", { Node }))));

  test("is one issue on the overview, which counts the services as their list does", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/overview`);
    const issue = page.locator(".issue", { hasText: "hosted-" });
    await issue.getByText("No healthy instances left for hosted-38, hosted-39").waitFor();
    expect(await issue.allInnerTexts()).toEqual([expect.stringMatching(/^full.*no space left.*26 others/su)]);
    const headline = await page.getByRole("heading", { level: 1 }).innerText();
    const count = Number(/^\d+ services down, (\d+) degraded, 1 node failing$/u.exec(headline)?.[1]);
    expect(count).toBeGreaterThanOrEqual(38);
    expect(await page.locator(".tile", { hasText: "Nodes" }).locator(".state").allInnerTexts()).toEqual([
      "1 failing",
    ]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page
      .locator(".tile", { hasText: "Services" })
      .getByRole("link", { name: `${count} degraded` })
      .click();
    await page.getByRole("button", { name: `Degraded ${count}`, pressed: true }).waitFor();
    expect(problems).toEqual([]);
  });

  test("Back and Forward restore the scroll position, and a link starts at the top", async () => {
    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/services?q=hosted`);
    const scrolledTo = (top: number): Promise<number> =>
      eventually(
        () => page.evaluate<number>("scrollY"),
        (now) => now === top,
      );
    await page.setViewportSize({ width: 1000, height: 300 });
    await page.getByRole("link", { name: "hosted-38", exact: true }).waitFor();
    await page.evaluate("scrollTo({ top: 600 })");
    const row = page.getByRole("link", { name: "hosted-14", exact: true });
    await row.hover();
    const top = await page.evaluate<number>("scrollY");
    expect(top).toBeGreaterThan(300);
    await row.click();
    await page.getByRole("heading", { name: "hosted-14" }).waitFor();
    await page.getByRole("link", { name: "hosted-14", exact: true }).first().waitFor();
    await scrolledTo(0);
    await page.evaluate("scrollTo({ top: 40 })");
    await page.goBack();
    await scrolledTo(top);
    await page.goForward();
    await scrolledTo(40);
  });
});
