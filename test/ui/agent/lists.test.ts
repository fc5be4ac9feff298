/** Browser tests for the service and node lists, and for the tasks that start there. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { accessibilityViolations, describeInBrowser, showPage } from "../../support/browser.ts";
import { eventually } from "../../../tools/harness/programs.ts";
import { realClick } from "../../support/real-click.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

/** Waits until the list shows exactly these rows. */
async function expectRows(page: Page, names: readonly string[]): Promise<void> {
  const shown = (): Promise<string[]> => page.locator(".row-link").allTextContents();
  expect(await eventually(shown, (found) => found.join() === names.join())).toEqual([...names]);
}

describeInBrowser("lists", () => {
  let agent: UiCluster;
  let problems: readonly string[] = [];
  const put = async (path: string, body: unknown = {}): Promise<void> => {
    const reply = await fetch(`${agent.httpUrl}/v1/${path}`, { method: "PUT", body: JSON.stringify(body) });
    expect([path, reply.status, reply.status === 200 ? "" : await reply.text()]).toEqual([path, 200, ""]);
  };
  const open = async (path: string): Promise<Page> => {
    const shown = await showPage(`${agent.httpUrl}/ui/dc1/${path}`);
    problems = shown.problems;
    await shown.page.setViewportSize({ width: 1440, height: 900 });
    return shown.page;
  };
  const register = (
    Node: string,
    Service: { readonly Service: string } & Record<string, unknown>,
    Status = "passing",
  ): Promise<void> => {
    const Check = {
      Name: Service.Service,
      ServiceID: Service.Service,
      Status,
      Output: "a long reason ".repeat(20),
    };
    return put("catalog/register", {
      Node,
      Address: "10.0.0.3",
      NodeMeta: { rack: Node.slice(-1) },
      Service,
      Check,
    });
  };
  const longTags = Array.from({ length: 12 }, (_, at) => `zone-eu-west-${at}`);
  beforeAll(async () => {
    agent = await sharedUiCluster();
    await Promise.all([
      register("ls-a", { Service: "ls-half", Tags: ["v1"] }, "critical"),
      register("ls-b", { Service: "ls-half", Tags: ["v1"] }),
      register("ls-a", { Service: "ls-out", Tags: ["v10"] }, "critical"),
      register("ls-a", { Service: "ls-model", Port: 8123, AI: { Role: "inference-model" } }, "warning"),
      ...Array.from({ length: 20 }, (_, at) => register("ls-b", { Service: `ls-z${at}`, Tags: longTags })),
    ]);
  });
  afterAll(async () => {
    // Other test files share this agent.
    for (const Node of ["ls-a", "ls-b"]) await put("catalog/deregister", { Node });
    await put("agent/service/deregister/noted");
    expect(problems).toEqual([]);
  });

  test("21 services fit on a screen, full outages first, with a block per instance", async () => {
    const page = await open("services?q=ls-");
    const rows = page.locator(".table-row");
    await rows.nth(0).filter({ hasText: "ls-out" }).getByText("down").waitFor();
    await rows.nth(1).filter({ hasText: "ls-half" }).getByText("1/2 failing").waitFor();
    await rows.nth(2).filter({ hasText: "8123" }).getByText("inference-model").waitFor();
    const last = await rows.nth(20).boundingBox();
    expect((last?.y ?? 900) + (last?.height ?? 0)).toBeLessThanOrEqual(900);
    const blocks = await rows.nth(1).locator(".blocks i").all();
    expect(await Promise.all(blocks.map((one) => one.getAttribute("class")))).toEqual([
      "state-critical",
      "state-passing",
    ]);
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("a click on a status or a tag filters, and a bar finds either of two names", async () => {
    const page = await open("services?q=ls-");
    await realClick(page.getByRole("button", { name: "Down 1" }));
    await expectRows(page, ["ls-out"]);
    await realClick(page.getByRole("button", { name: "Degraded 1" }));
    await expectRows(page, ["ls-half"]);
    await page.goto(page.url().replace("degraded", "critical"));
    await expectRows(page, ["ls-out", "ls-half"]);
    await realClick(page.getByRole("button", { name: "v1", exact: true }));
    await expectRows(page, ["ls-half"]);
    await realClick(page.getByRole("button", { name: "All 1" }));
    await page.getByRole("searchbox").fill("ls-model|ls-z7");
    await expectRows(page, ["ls-model", "ls-z7"]);
  });

  test("nodes show their metadata, and a click on it filters", async () => {
    const page = await open("nodes");
    // Its services fail, which says nothing about the node itself.
    await page.locator(".table-row", { hasText: /ls-a\s*passing\s*3 service checks unhealthy/u }).waitFor();
    await realClick(page.getByRole("button", { name: "rack=b" }));
    await expectRows(page, ["ls-b"]);
  });

  test("a passing check shows its first output at once, and links the web addresses in its notes", async () => {
    const Notes = "See https://wiki.example/run. Not javascript:alert(1)";
    await put("agent/service/register", { Name: "noted", Check: { TTL: "1h", Status: "passing", Notes } });
    await put("agent/check/pass/service:noted?note=all%20is%20well");
    const page = await open("services/noted/instances/n1/noted");
    await realClick(page.locator("summary").getByText("all is well"));
    const links = page.locator(".check-notes").getByRole("link");
    expect(await links.getAttribute("href")).toBe("https://wiki.example/run");
    await page.locator("pre", { hasText: "all is well" }).waitFor();
  });

  test("a dead instance is removed in four clicks", async () => {
    const page = await open("more");
    await realClick(page.getByRole("link", { name: "Services", exact: true }));
    await realClick(page.getByRole("link", { name: "ls-half" }));
    await realClick(page.getByRole("button", { name: "Deregister ls-half" }));
    await realClick(page.getByRole("button", { name: "Deregister", exact: true }));
    await page.getByText("1/1 passing").waitFor();
  });

  test("a node without an agent is removed in four clicks", async () => {
    const page = await open("more");
    await realClick(page.getByRole("link", { name: "Nodes", exact: true }));
    await realClick(page.getByRole("link", { name: "ls-b" }));
    await realClick(page.getByRole("button", { name: "Deregister…" }));
    await page.getByText("its 21 service instances and 21 checks").waitFor();
    await page.getByText(/^These services lose their last instance: .*ls-z0/u).waitFor();
    await realClick(page.getByRole("button", { name: "Deregister", exact: true }));
    await page.getByText("Deregistered ls-b.").waitFor();
    expect(await (await fetch(`${agent.httpUrl}/v1/catalog/nodes`)).text()).not.toContain("ls-b");
  });
});
