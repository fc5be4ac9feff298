/** Visits every page and tab through a client agent. */
import { expect, test } from "bun:test";
import type { Page, Request } from "playwright-core";
import { until } from "../../../src/runtime/testing/until.ts";
import { renderAddress, type Route } from "../../../src/ui/model/address.ts";
import type { Ids } from "../../secret-reads/secrets.ts";
import { accessibilityViolations, describeInBrowser, followLink, openPage } from "../../support/browser.ts";
import { managementToken } from "../../support/ui-cluster.ts";
import { filledCluster } from "./filled-cluster.ts";

type Sample<Name> = Omit<Extract<Route, { page: Name }>, "page"> & { readonly query?: string };

/** A new page does not compile without a sample. The test finds further tabs by their links. */
function samplesOf(ids: Ids): {
  readonly [Name in Exclude<Route["page"], "loginEnd">]: readonly Sample<Name>[];
} {
  const instance = { service: "vault", node: "n1", id: "vault" };
  const items = { tokens: ids.token, policies: ids.policy, roles: ids.role, "auth-methods": "vault" };
  return {
    overview: [{}],
    activity: [{}],
    servers: [{}],
    cluster: [{}],
    services: [{}],
    service: [{ service: "vault" }, { service: "vault-in" }],
    serviceTab: [{ service: "vault", tab: "routing" }],
    instance: [instance],
    instanceTab: [{ ...instance, tab: "metadata" }],
    nodes: [{}],
    node: [{ node: "n1" }],
    nodeTab: [{ node: "vault", tab: "lock-sessions" }],
    folder: ["", "view=deleted", "view=compare"].map((query) => ({ prefix: "vault/", query })),
    key: ["", "do=write"].map((query) => ({ key: "vault/password", query })),
    newKey: [{ prefix: "vault/" }],
    sessions: [{}],
    sessionsTab: [{ tab: "queues", query: "dead=vault-jobs/" }],
    namespaces: [{}],
    queries: [{}],
    query: [{ id: ids.query }],
    events: [{}],
    logs: [{}],
    metrics: [{}],
    callers: [{}],
    slow: [{}],
    backups: [{}],
    watch: [{}],
    more: [{}],
    intentions: [{}],
    newIntention: [{}],
    intention: [{ id: ":default:vault::default:vault" }],
    map: [{}, { query: "view=table" }],
    config: [{}],
    newConfigEntry: [{}],
    configEntry: [{ kind: "service-defaults", name: "vault" }],
    access: [{}],
    accessTab: Object.keys(items).map((tab) => ({ tab })),
    accessItem: Object.entries(items).flatMap(([tab, id]) => [
      { tab, id },
      { tab, id: tab === "auth-methods" ? "~create" : "create" },
    ]),
    peers: [{}],
    peer: [{ peer: "vault" }],
    peerTab: [{ peer: "vault", tab: "exported-services" }],
    unknown: [{ path: "nowhere" }],
  };
}

/** Returns a function that waits until the page has a title, and has loaded its scripts and its data. */
function trackLoading(page: Page): () => Promise<unknown> {
  const pending = new Set<Request>();
  // Playwright reports no end for the script of a shared worker.
  const isEndless = /\/(?:stream|monitor|own-hub)\b|[?&]index=/u;
  page.on("request", (request) => void (isEndless.test(request.url()) || pending.add(request)));
  page.on("requestfinished", (request) => void pending.delete(request));
  page.on("requestfailed", (request) => void pending.delete(request));

  // Effects, which start the reads, run after the next frame.
  const isRendered = `new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))
    .then(() => document.querySelector("main h1") !== null && document.querySelector("[aria-busy=true]") === null)`;
  return () =>
    until(
      `${page.url()} has loaded`,
      async () => pending.size === 0 && (await page.evaluate<boolean>(isRendered)) && pending.size === 0,
      {
        explain: () => [...pending].map((request) => request.url()).join("\n"),
      },
    );
}

describeInBrowser("the pages of a client agent", () => {
  test("load without a server error", async () => {
    const { cluster, ids } = await filledCluster();
    const urls = new Set(
      Object.entries(samplesOf(ids)).flatMap(([page, samples]) =>
        samples.map(({ query, ...names }) => {
          const path = renderAddress({ datacenter: "dc1", route: { page, ...names } as Route });
          return `${cluster.httpUrl}/ui/${path}${query ? `?${query}` : ""}`;
        }),
      ),
    );
    const sampleCount = urls.size;
    const { page, problems } = await openPage(`${cluster.httpUrl}/ui/dc1/more`, { token: managementToken });
    const failures: string[] = [];
    page.context().on("response", (response) => {
      if (response.status() >= 500) failures.push(`${response.status()} ${response.url()} on ${page.url()}`);
    });
    await page.reload();
    // Playwright may report no end for a request that the reload cuts off.
    const loaded = trackLoading(page);

    // Iteration also visits the tabs added here.
    for (const url of urls) {
      await followLink(page, url);
      await loaded();
      const alerts = await page.locator(".incomplete, .disconnected, .panel[role=alert]").allInnerTexts();
      failures.push(...alerts.map((text) => `${text} on ${url}`));
      const tabs = await page.evaluate<string[]>(
        '[...document.querySelectorAll(".tabs a")].map(({ href }) => href)',
      );
      for (const tab of tabs) urls.add(tab);
    }

    expect([...failures, ...problems]).toEqual([]);
    expect(urls.size).toBeGreaterThan(sampleCount + 15);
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
