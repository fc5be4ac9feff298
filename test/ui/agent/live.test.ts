/** Browser tests for live updates. */
import { beforeAll, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { describeInBrowser, openPage } from "../../support/browser.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

describeInBrowser("an API change appears", () => {
  let agent: UiCluster;
  beforeAll(async () => {
    agent = await sharedUiCluster();
  });

  const address = (): string => `${agent.httpUrl}/ui/dc1/services`;
  const register = async (Service: string): Promise<void> => {
    const body = JSON.stringify({ Node: "rack", Address: "10.0.0.9", Service: { Service } });
    await fetch(`${agent.httpUrl}/v1/catalog/register`, { method: "PUT", body });
  };
  const shows = async (page: Page, service: string): Promise<void> =>
    page.getByRole("link", { name: service, exact: true }).first().waitFor();

  test("in seven tabs concurrently", async () => {
    const first = await openPage(address());
    const others = await Promise.all(Array.from({ length: 6 }, () => openPage(address())));
    const opened = [first, ...others];
    const tabs = opened.map(({ page }) => page);
    await Promise.all(tabs.map(async (tab) => shows(tab, "consul")));
    await register("seven");
    await Promise.all(tabs.map(async (tab) => shows(tab, "seven")));
    expect(opened.flatMap(({ problems }) => problems)).toEqual([]);
  });

  test("with and without SharedWorker support", async () => {
    const { page, problems } = await openPage(address());
    const requests: string[] = [];
    page.on("request", (request) => requests.push(new URL(request.url()).pathname));
    await page.reload();
    await page.getByText("Connected", { exact: true }).waitFor();
    expect(requests).not.toContain("/v1/stream");
    await page.addInitScript("delete window.SharedWorker");
    await page.reload();
    await shows(page, "consul");
    await register("alone");
    await shows(page, "alone");
    expect(requests).toContain("/v1/stream");
    expect(problems).toEqual([]);
  });
});
