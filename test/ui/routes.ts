/** Visits every page of the web UI. */
import type { Page, Request } from "playwright-core";
import { until } from "../../src/runtime/testing/until.ts";
import { renderAddress, type Route } from "../../src/ui/model/address.ts";
import type { Ids } from "../secret-reads/secrets.ts";
import { followLink } from "../support/browser.ts";

type SampleIds = Pick<Ids, "token" | "policy" | "role" | "query">;

type Sample<Name> = Omit<Extract<Route, { page: Name }>, "page"> & { readonly query?: string };

/** A new page does not compile without a sample. The test finds further tabs by their links. */
function samplesOf(ids: SampleIds): {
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

/** Returns a URL for each sample. The objects are those of `filledCluster`. */
export function sampleUrls(httpUrl: string, ids: SampleIds): Set<string> {
  return new Set(
    Object.entries(samplesOf(ids)).flatMap(([page, samples]) =>
      samples.map(({ query, ...names }) => {
        const path = renderAddress({ datacenter: "dc1", route: { page, ...names } as Route });
        return `${httpUrl}/ui/${path}${query ? `?${query}` : ""}`;
      }),
    ),
  );
}

/** Opens each URL, and each tab that it finds there. Yields the URL once its page has loaded. */
export async function* visitAll(page: Page, urls: Set<string>): AsyncGenerator<string> {
  const loaded = trackLoading(page);
  // Iteration also visits the tabs added here.
  for (const url of urls) {
    await followLink(page, url);
    await loaded();
    yield url;
    const tabs = await page.evaluate<string[]>(
      '[...document.querySelectorAll(".tabs a")].map(({ href }) => href)',
    );
    for (const tab of tabs) urls.add(tab);
  }
}

/** Returns the page's lines that say that something does not exist. */
export async function claimsOfAbsence(page: Page): Promise<readonly string[]> {
  const lines = (await page.locator("main").innerText()).split("\n");
  const claim = /^\s*No |\bhas no |not found|may have been|\bNot used|\b[Rr]emoved\b|\bis empty/u;
  const qualified =
    /hidden|visible to|^Permission denied|^Page not found|^No (?:cluster leader|server responds|known Consul servers)/u;
  return lines.filter((line) => claim.test(line) && !qualified.test(line));
}
