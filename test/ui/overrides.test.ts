/** Browser tests for drains and weight overrides. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { Locator, Page } from "playwright-core";
import { olderServer } from "../../src/domain/errors/codes.ts";
import { ApiCaller } from "../support/api-caller.ts";
import {
  accessibilityViolations,
  describeInBrowser,
  followLink,
  logIn,
  openPage,
  showPage,
} from "../support/browser.ts";
import { managementToken as secret, startUiCluster, type UiCluster } from "../support/ui-cluster.ts";

const markup = "<img src=x onerror=alert(1)>";
const timeoutMs = 240_000;

const button = (page: Page, name: string): Locator => page.getByRole("button", { name, exact: true });
const list = (page: Page): Locator => page.getByRole("region", { name: "Drains and weights" });

async function confirm(page: Page, name: string): Promise<void> {
  await button(page, name).click();
  await page.locator("dialog[aria-labelledby=dialog-title]").waitFor({ state: "detached" });
}

describeInBrowser("drains and weights", () => {
  let agent: UiCluster;
  let api: ApiCaller;
  let problems: readonly string[] = [];
  const urlOf = (path: string): string => `${agent.httpUrl}/ui/dc1/${path}`;
  const open = async (path: string): Promise<Page> => {
    const shown = await showPage(urlOf(path));
    ({ problems } = shown);
    await logIn(shown.page, api.token);
    return shown.page;
  };
  const register = (Node: string, Service: object): Promise<unknown> =>
    api.json("PUT catalog/register", { Node, Address: "127.0.0.1", Service: { Port: 80, ...Service } });
  const passing = async (service: string): Promise<readonly string[]> => {
    const rows = await api.json<{ Service: { ID: string } }[]>(`GET health/service/${service}?passing`);
    return rows.map(({ Service }) => Service.ID).toSorted();
  };
  beforeAll(async () => {
    agent = await startUiCluster({ hasAcls: true });
    const root = new ApiCaller(agent, secret);
    await root.until("GET acl/token/self", /^200/u);
    api = await root.withNewToken({ Description: "on-call", Policies: [{ Name: "global-management" }] });
    await api.json("PUT agent/service/register", { Name: "web", ID: "web-1", Port: 80 });
    await register("edge", { Service: "web", ID: "web-2", Weights: { Passing: 10, Warning: 1 } });
    const Proxy = { DestinationServiceName: "web", DestinationServiceID: "web-2" };
    await register("edge", { Service: "web-proxy", Kind: "connect-proxy", Proxy });
    const Service = { Name: "web", ID: "web-3", Port: 80 };
    await api.json("PUT lease/register", { Node: "pod", Address: "127.0.0.1", TTL: "1h", Service });
    await api.until("GET health/service/web", /web-1/u);
  }, timeoutMs);
  afterAll(async () => {
    await agent[Symbol.asyncDispose]();
    expect(problems).toEqual([]);
  });

  test(
    "drains a lease by keyboard, and shows who, why and until on every page",
    async () => {
      const page = await open("services/web/instances/pod/web-3");
      await page.locator("[data-keys=d]:enabled").press("d");
      await page.getByLabel("Reason").fill(markup);
      await page.getByLabel("Duration").fill("30");
      await page.keyboard.press("Enter");
      await page.getByText("The duration must be positive and have a unit").waitFor();
      expect(await accessibilityViolations(page)).toEqual([]);
      await page.getByLabel("Duration").fill("2h");
      await page.keyboard.press("Enter");
      await page.locator("button:focus", { hasText: "Undrain…" }).waitFor();
      expect(await passing("web")).toEqual(["web-1", "web-2"]);
      for (const [path, name] of [
        ["nodes/pod", "pod"],
        ["services/web", "web"],
      ] as const) {
        await followLink(page, urlOf(path));
        await page.getByRole("heading", { name, exact: true }).waitFor();
        await list(page).getByText(markup).waitFor();
        await list(page)
          .getByText(/by on-call · .+ · until \d\d:\d\d/u)
          .waitFor();
      }
      expect(await accessibilityViolations(page)).toEqual([]);
      await followLink(page, urlOf("activity"));
      await page
        .locator(".event", { hasText: /Drained.*web-3 on pod.*until \d.*<img.*by on-call/u })
        .waitFor();
      await followLink(page, urlOf("services/web"));
      await list(page).getByRole("button", { name: "Undrain web-3 on pod" }).click();
      await confirm(page, "Undrain");
      await page.locator("h1:focus").waitFor();
      expect(await passing("web")).toEqual(["web-1", "web-2", "web-3"]);
    },
    timeoutMs,
  );

  test(
    "sets the weight of an external instance, and resets it from its sidecar's page",
    async () => {
      const page = await open("services/web/instances/edge/web-2/metadata");
      await button(page, "Set weight…").click();
      await page.getByLabel("Weight", { exact: true }).fill("3");
      await confirm(page, "Set weight");
      await page.getByText("passing: 3, warning: 1").waitFor();
      await list(page).getByText("no end time · registered weight 10").waitFor();
      await followLink(page, urlOf("services/web-proxy"));
      await page.getByRole("heading", { name: "web-proxy" }).waitFor();
      await button(page, "Reset weight web-2 on edge").click();
      await confirm(page, "Reset weight");
      expect(await api.send("GET health/service/web")).toMatch(/"Passing": ?10/u);
    },
    timeoutMs,
  );

  test(
    "asks again before it drains a node with a last passing instance",
    async () => {
      await register("store", { Service: "db" });
      const page = await open("nodes/store");
      for (const answer of ["Cancel", "Drain anyway"]) {
        expect(await passing("db")).toEqual(["db"]);
        await button(page, "Drain…").click();
        await page.getByLabel("Reason").fill("new disks");
        await button(page, "Drain").click();
        await page
          .getByRole("dialog", { name: "Drain the last passing instance?" })
          .getByText("db")
          .waitFor();
        expect(await page.locator(":focus").innerText()).toBe("Cancel");
        await confirm(page, answer);
      }
      expect(await passing("db")).toEqual([]);
      await followLink(page, urlOf("services/db/instances/store/db"));
      await button(page, "Set weight…").waitFor();
      await list(page).getByText("new disks").waitFor();
      await button(page, "Undrain all instances on store").click();
      await confirm(page, "Undrain");
      expect(await passing("db")).toEqual(["db"]);
    },
    timeoutMs,
  );

  test(
    "ends the overrides of an instance and a node that are gone",
    async () => {
      await register("old", { Service: "batch" });
      await api.json("PUT override/drain?service=batch&force");
      await api.json("PUT override/node-weight/old?weight=2");
      await api.json("PUT catalog/deregister", { Node: "old" });
      const page = await open("services/batch");
      await list(page).getByText("Not registered.").first().waitFor();
      await button(page, "Undrain batch on old").click();
      await confirm(page, "Undrain");
      await followLink(page, urlOf("nodes/old"));
      await page.getByRole("heading", { name: "old", exact: true }).waitFor();
      await button(page, "Reset weight all instances on old").click();
      await confirm(page, "Reset weight");
      await list(page).waitFor({ state: "detached" });
      expect(await api.json<unknown[]>("GET overrides?node=old")).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "keeps the command for another agent's own maintenance, and for older servers",
    async () => {
      const page = await open("services/web/instances/n1/web-1");
      await api.json("PUT override/drain?node=n1&service-id=web-1");
      await page.getByText("Service Drain").waitFor();
      await button(page, "Maintenance…").waitFor();
      await api.json("DELETE override/drain?node=n1&service-id=web-1");

      // Makes n1 look like another agent.
      const { page: remote } = await openPage(urlOf("services"));
      await remote.route("**/v1/agent/self*", (route) =>
        route.fulfill({ json: { Config: { NodeName: "n2" } } }),
      );
      await logIn(remote, api.token);
      await followLink(remote, urlOf("services/web/instances/n1/web-1"));
      await button(remote, "Drain…").click();
      expect(await remote.getByText("Maintenance…").count()).toBe(0);
      await remote.route("**/v1/override/**", (route) =>
        route.fulfill({ status: 501, body: `A drain ${olderServer.text}` }),
      );
      await button(remote, "Drain").click();
      await remote.getByText("maint -enable -service=web-1").waitFor();
      await confirm(remote, "Cancel");
      await api.json("PUT agent/service/maintenance/web-1?enable=true");
      await remote.getByText("End maintenance").click();
      await remote.getByText("maint -disable -service=web-1").waitFor();
      await api.json("PUT agent/service/maintenance/web-1?enable=false");
      await remote.route("**/v1/overrides*", (route) => route.fulfill({ status: 404 }));
      await remote.reload();
      await remote.getByText("Maintenance…").click();
      await remote.getByText("Run this on n1").waitFor();
      expect(await button(remote, "Drain…").count()).toBe(0);
    },
    timeoutMs,
  );

  test(
    "drains from a row in the page's namespace, and disables what the token may not do",
    async () => {
      await api.json("PUT namespace", { Name: "shop" });
      for (const ID of ["web-2", "web-4"])
        await api.json("PUT catalog/register?ns=shop", {
          Node: "edge",
          Address: "127.0.0.1",
          Service: { Service: "web", ID },
        });
      const Rules =
        'node_prefix "" { policy = "read" }\nnamespace "shop" { service "web" { policy = "write" } }';
      await api.json("PUT acl/policy", { Name: "shop-web", Rules });
      const { page } = await openPage(`${agent.httpUrl}/ui/~shop/dc1/services/web`);
      await logIn(page, (await api.withNewToken({ Policies: [{ Name: "shop-web" }] })).token);
      await button(page, "Drain web-2 on edge").click();
      await confirm(page, "Drain");
      expect(await api.send("GET overrides?ns=shop")).toContain("web-2");
      expect(await passing("web")).toContain("web-2");
      await followLink(page, `${agent.httpUrl}/ui/~shop/dc1/nodes/edge`);
      await page.locator('[data-keys=d][title="This token lacks node:write."]:disabled').waitFor();
      await list(page).locator("button:enabled").waitFor();
    },
    timeoutMs,
  );

  test(
    "drains exactly the selection, all or nothing, and calls it drained",
    async () => {
      for (const [node, ID] of [
        ["r1", "/a"],
        ["r2", "/a"],
        ["r2", 'b"'],
      ] as const)
        await register(node, { Service: "cart", ID });
      const page = await open("services/cart");
      await button(page, "Select all 3").click();
      await button(page, "Drain 3 selected instances").click();
      await button(page, "Drain").click();
      await button(page, "Drain anyway").waitFor();
      await confirm(page, "Cancel");
      expect(await passing("cart")).toHaveLength(3);
      await page.getByLabel("Select /a").last().uncheck();
      await button(page, "Drain 2 selected instances").click();
      await confirm(page, "Drain");
      expect(await passing("cart")).toEqual(["/a"]);
      await page.getByRole("table").getByText("drained", { exact: true }).nth(1).waitFor();
      expect(await page.locator("main").innerText()).not.toContain("maintenance");
      await followLink(page, urlOf("nodes"));
      await page.getByRole("row", { name: /r2.*1 drained/u }).waitFor();
      await followLink(page, urlOf("services/cart"));
      await button(page, "Select all 3").click();
      await button(page, "Undrain 2 selected instances").click();
      await confirm(page, "Undrain");
      expect(await passing("cart")).toHaveLength(3);
    },
    timeoutMs,
  );

  test(
    "the menu and the search find callers, slow requests and backups",
    async () => {
      const page = await open("services");
      for (const [typed, name] of [
        ["callers", "Top callers"],
        ["慢请求", "Slow requests"],
        ["snapshot", "Backups"],
      ] as const) {
        await page.keyboard.press("Control+k");
        await page.getByRole("combobox", { name: "Search" }).fill(typed);
        await page.getByRole("option", { name }).click();
        await page.getByRole("heading", { name, level: 1 }).waitFor();
        await page.locator("nav [aria-current=page]", { hasText: name }).waitFor();
      }
    },
    timeoutMs,
  );

  test(
    "waits for changes with a blocking query",
    async () => {
      await register("idle-host", { ID: "idle-1", Service: "idle" });
      const page = await open("services/idle");
      const blocking = page.waitForRequest(/\/v1\/overrides\?.*index=/u);
      await api.json("PUT override/weight?service=idle&weight=1&reason=pinned");
      await Promise.all([blocking, list(page).getByText("pinned").waitFor()]);
    },
    timeoutMs,
  );
});
