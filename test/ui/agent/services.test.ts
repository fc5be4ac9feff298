/** Browser tests for the overview, service and instance pages. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { accessibilityViolations, describeInBrowser, showPage } from "../../support/browser.ts";
import { eventually } from "../../../tools/harness/programs.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

const hostile = "<img src=x onerror=alert(1)>";

async function put(agent: UiCluster, path: string, body: unknown = {}): Promise<void> {
  const reply = await fetch(agent.httpUrl + path, { method: "PUT", body: JSON.stringify(body) });
  expect([path, reply.status, reply.status === 200 ? "" : await reply.text()]).toEqual([path, 200, ""]);
}

/** Registers a service with a TTL check that the test updates. */
async function register(agent: UiCluster, id: string, name = id): Promise<void> {
  const Check = { CheckID: `check:${id}`, Name: "reports", TTL: "1h", Status: "passing" };
  await put(agent, "/v1/agent/service/register", { Name: name, ID: id, Port: 80, Check });
}

interface Report {
  readonly Status: string;
  readonly Output?: string;
}

async function report(agent: UiCluster, id: string, output: Report): Promise<void> {
  await put(agent, `/v1/agent/check/update/check:${id}`, output);
}

describeInBrowser("service pages", () => {
  let agent: UiCluster;
  const problemsOf = new Map<string, readonly string[]>();
  const open = async (path: string): Promise<Page> => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/${path}`);
    problemsOf.set(path, problems);
    return page;
  };
  beforeAll(async () => {
    agent = await sharedUiCluster();
    await register(agent, "web");
    await register(agent, "bad", hostile);
    await report(agent, "bad", {
      Status: "critical",
      Output: `dial tcp 10.0.0.1:80: connect: connection refused\n${hostile}`,
    });
  });
  afterAll(() => {
    const faults = [...problemsOf].filter(([, problems]) => problems.length > 0);
    expect(Object.fromEntries(faults)).toEqual({});
  });

  test("the overview links from a health issue to the full check output", async () => {
    const page = await open("overview");
    await page.getByRole("heading", { name: "1 service down", exact: true }).waitFor();
    await page.getByText("Nothing is listening on this address").waitFor();
    await page.getByText("Failure tolerance: 0").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("link", { name: hostile }).first().click();
    await page.getByText("1/1 failing").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("link", { name: "bad", exact: true }).click();
    await page.locator("pre", { hasText: hostile }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("the overview updates live", async () => {
    const page = await open("overview");
    await page.getByRole("heading", { name: "1 service down", exact: true }).waitFor();
    await register(agent, "shop");
    await report(agent, "shop", { Status: "critical", Output: "out of stock" });
    await page.getByRole("heading", { name: "2 services down", exact: true }).waitFor();
    await page.getByText("out of stock").waitFor();
    await report(agent, "shop", { Status: "passing" });
    await page.getByRole("heading", { name: "1 service down", exact: true }).waitFor();
  });

  test("the service list sorts failing services first, escapes markup and updates live", async () => {
    const page = await open("services");
    await page.locator(".row-link").first().getByText(hostile).waitFor();
    await page.getByText("connection refused").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("searchbox").fill("late");
    await page.getByText("No results for").waitFor();
    await register(agent, "latecomer");
    await page.getByRole("link", { name: "latecomer" }).waitFor();
    await put(agent, "/v1/agent/service/deregister/latecomer");
    await page.getByText("No results for").waitFor();
    await page.getByRole("searchbox").fill("");
    // A click anywhere on the row opens the service.
    await page.getByText("connection refused").click();
    await page.getByRole("heading", { name: hostile }).waitFor();
  });

  test("instances can be grouped, and a group links to its instances", async () => {
    await register(agent, "many-1", "many");
    await register(agent, "many-2", "many");
    const page = await open("services/many");
    await page.getByRole("link", { name: "many-2" }).waitFor();
    await page.getByRole("combobox").selectOption("node");
    await page.getByRole("link", { name: "n1", exact: true }).click();
    await page.getByRole("button", { name: "Remove Node: n1" }).waitFor();
    await page.getByRole("link", { name: "many-1" }).waitFor();
  });

  test("maintenance mode can be enabled and disabled", async () => {
    const page = await open("services/web/instances/n1/web");
    await page.getByRole("button", { name: "Maintenance…" }).click();
    await page.getByRole("textbox").last().fill("new disks");
    await page.getByRole("button", { name: "Start maintenance" }).click();
    await page.getByRole("button", { name: "End maintenance" }).waitFor();
    await page.getByText("new disks").waitFor();
    await page.getByRole("button", { name: "End maintenance" }).click();
    await page.getByRole("button", { name: "Maintenance…" }).waitFor();
  });

  test("a deregistered instance is removed from its agent and stays readable in an open page", async () => {
    await register(agent, "old");
    const reader = await open("services/old/instances/n1/old");
    await reader.getByRole("heading", { name: "old", exact: true }).waitFor();
    const page = await open("services/old/instances/n1/old/metadata");
    await page.getByRole("button", { name: "Deregister…" }).click();
    await page.getByText("will also be deregistered from its agent").waitFor();
    await page.getByRole("button", { name: "Deregister", exact: true }).click();
    await page.getByText("Deregistered old").waitFor();
    await page.waitForURL(/\/services\/old$/u);
    // If the service's page opens before the change arrives, it keeps the instance and marks it.
    await page.getByText(/This service has no registered instances|Removed at/u).waitFor();
    await reader.getByText("Removed at").waitFor();
    const left = await fetch(`${agent.httpUrl}/v1/agent/services`);
    expect(Object.keys((await left.json()) as object)).not.toContain("old");
  });

  test("the list, a service and an instance show the external source", async () => {
    await put(agent, "/v1/agent/service/register", { Name: "job", Meta: { "external-source": "nomad" } });
    const page = await open("services?q=source:nomad");
    expect(await page.getByTitle("Registered via nomad").innerText()).toBe("nomad");

    for (const neighbor of ["job.service.consul", "Address"]) {
      await page.getByRole("table").getByRole("link", { name: /^job/u }).click();
      await page.locator(".head-facts", { hasText: neighbor }).getByText("nomad").waitFor();
    }
    await put(agent, "/v1/agent/service/deregister/job");
  });

  test("an unknown service shows how to register it", async () => {
    const page = await open("services/nothing");
    await page.getByText("proconsul services register").waitFor();
    await page.getByRole("link", { name: "All services" }).click();
    await page.getByRole("heading", { name: "Services", exact: true }).waitFor();
  });

  test("a virtualized list has no gaps and keeps its position on rotation", async () => {
    const names = Array.from({ length: 300 }, (_, at) => `row-${String(at).padStart(3, "0")}`);
    for (const Service of names) {
      await put(agent, "/v1/catalog/register", {
        Node: "far",
        Address: "10.0.0.2",
        Service: { Service, Tags: Service === "row-150" ? ["a tag that needs some room"] : [] },
      });
    }
    const page = await open("services");
    await page.setViewportSize({ width: 1000, height: 500 });
    await page.getByRole("link", { name: "row-000" }).focus();
    await page.keyboard.press("End");
    await page.locator(".row-link:focus").waitFor();
    expect(await page.locator(".row-link:focus").textContent()).toBe(
      await page.locator(".row-link").last().textContent(),
    );
    await page.evaluate(`scrollTo({ top: 5000 })`);
    const middle = await rowsWhenInPlace(page);
    // Halves the first row. At an edge, a pixel would decide which row is the first.
    const box = await page
      .locator(".table-row", { has: page.getByText(middle, { exact: true }) })
      .boundingBox();
    await page.evaluate(`new Promise((resolve) => {
      scrollBy({ top: ${(box?.y ?? 0) + (box?.height ?? 0) / 2} });
      requestAnimationFrame(() => requestAnimationFrame(resolve));
    })`);
    // A pending scroll event can arrive before the resize event, and already see the new layout.
    await page.evaluate(`(() => {
      const { style } = document.querySelector(".table-body");
      style.setProperty("--row", "60px");
      style.translate = "0 -100px";
      dispatchEvent(new Event("scroll"));
      style.removeProperty("--row");
      style.removeProperty("translate");
    })()`);
    await page.setViewportSize({ width: 400, height: 700 });
    await page.locator(".table-row", { has: page.getByText(middle, { exact: true }) }).waitFor();
    expect(await rowsWhenInPlace(page)).toBe(middle);
    // Other test files share this agent.
    await put(agent, "/v1/catalog/deregister", { Node: "far" });
  });
});

/** Waits until rows fill the viewport without gaps or overlaps. Returns the name of the first visible row. */
function rowsWhenInPlace(page: Page): Promise<string> {
  // The Content-Security-Policy blocks `waitForFunction` with a string, so the test polls.
  const inspect = `(() => {
    const rows = [...document.querySelectorAll(".table-row")].map((row) => {
      const { top, bottom } = row.getBoundingClientRect();
      return { top, bottom, name: row.querySelector(".row-link").textContent };
    });
    const isWhole = rows[0]?.top <= 0 && rows.at(-1).bottom >= innerHeight;
    const isTight = rows.every(({ bottom }, at) => Math.abs((rows[at + 1]?.top ?? bottom) - bottom) < 1);
    return isWhole && isTight ? rows.find(({ bottom }) => bottom > 2).name : "";
  })()`;
  return eventually(
    () => page.evaluate<string>(inspect),
    (name) => name !== "",
  );
}
