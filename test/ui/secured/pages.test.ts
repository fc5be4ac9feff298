/** Visits every page and tab through a client agent. */
import { expect, test } from "bun:test";
import { accessibilityViolations, describeInBrowser, followLink, openPage } from "../../support/browser.ts";
import { managementToken } from "../../support/ui-cluster.ts";
import { claimsOfAbsence, sampleUrls, visitAll } from "../routes.ts";
import { filledCluster } from "./filled-cluster.ts";

describeInBrowser("the pages of a client agent", () => {
  test("load without a server error", async () => {
    const { cluster, ids } = await filledCluster();
    const urls = sampleUrls(cluster.httpUrl, ids);
    const sampleCount = urls.size;
    const { page, problems } = await openPage(`${cluster.httpUrl}/ui/dc1/more`, { token: managementToken });
    const failures: string[] = [];
    page.context().on("response", (response) => {
      if (response.status() >= 500) failures.push(`${response.status()} ${response.url()} on ${page.url()}`);
    });
    await page.reload();

    // Starts after the reload, since Playwright may report no end for a request that it cuts off.
    for await (const url of visitAll(page, urls)) {
      const alerts = await page.locator(".incomplete, .disconnected, .panel[role=alert]").allInnerTexts();
      failures.push(...alerts.map((text) => `${text} on ${url}`));
    }

    expect([...failures, ...problems]).toEqual([]);
    expect(urls.size).toBeGreaterThan(sampleCount + 15);
  }, 300_000);

  test("call nothing absent that a token may not read, and name the permission", async () => {
    const { cluster, ids, send } = await filledCluster();
    await send("PUT acl/policy", { Name: "next-to-nothing", Rules: 'key "motd" { policy = "read" }' });
    const { SecretID: token = "" } = await send("PUT acl/token", { Policies: [{ Name: "next-to-nothing" }] });
    const { page, problems } = await openPage(`${cluster.httpUrl}/ui/dc1/more`, { token });
    await page.getByText("Logged in", { exact: true }).waitFor();
    const failures: string[] = [];
    const explained = new Set<string>();

    for await (const url of visitAll(page, sampleUrls(cluster.httpUrl, ids))) {
      const hidden = await page.locator("[data-state=hidden]").allInnerTexts();
      const unnamed = hidden.filter((text) => !/\w:(?:read|list|write)/u.test(text));
      const zeros = (await page.locator(".page-title .quiet, .chip").allInnerTexts()).filter((text) =>
        /(?:^|\s)0\b/u.test(text),
      );
      failures.push(
        ...[...(await claimsOfAbsence(page)), ...unnamed, ...zeros].map((text) => `${text} on ${url}`),
      );
      if (hidden.length > 0) explained.add(url.slice(`${cluster.httpUrl}/ui/dc1/`.length));
    }

    expect([...failures, ...problems]).toEqual([]);
    expect([...explained]).toEqual(
      expect.arrayContaining([
        "nodes/n1",
        "nodes",
        "sessions",
        "queries",
        `queries/${ids.query}`,
        "intentions",
        "services",
      ]),
    );
  }, 300_000);

  test("say so while a part of their data fails to load", async () => {
    const { cluster } = await filledCluster();
    const ui = `${cluster.httpUrl}/ui/dc1`;
    const { page } = await openPage(`${ui}/more`, { token: managementToken });
    const banner = page.locator(".incomplete");
    await page.route(/\/v1\/config\/(?:\?|$)/u, (route) =>
      route.fulfill({ status: 500, body: "injected failure" }),
    );

    await followLink(page, `${ui}/map`);
    await banner.getByText("This page may be incomplete.").waitFor();
    await banner.getByText("HTTP 500: injected failure").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    // A page that shows the error in place needs no banner.
    await followLink(page, `${ui}/config`);
    await page.getByText("The request failed (HTTP 500).").waitFor();
    await banner.waitFor({ state: "detached" });
  });
});
