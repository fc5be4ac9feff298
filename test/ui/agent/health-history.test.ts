/** Browser tests for the health history, the hold of a flapping check and the minimum healthy share. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { accessibilityViolations, describeInBrowser, followLink, showPage } from "../../support/browser.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

const hostile = "<img src=x onerror=alert(1)>";

describeInBrowser("health history", () => {
  let agent: UiCluster;
  const put = async (path: string, body: unknown): Promise<string> => {
    const reply = await fetch(`${agent.httpUrl}/v1/${path}`, { method: "PUT", body: JSON.stringify(body) });
    expect([path, reply.status]).toEqual([path, 200]);
    return reply.text();
  };
  const report = async (...statuses: readonly string[]): Promise<void> => {
    for (const Status of statuses) await put("agent/check/update/shaky", { Status, Output: hostile });
  };
  beforeAll(async () => {
    agent = await sharedUiCluster();
    const Check = { CheckID: "shaky", TTL: "1h", Status: "passing", Damping: { SuppressThreshold: 2500 } };
    await put("agent/service/register", { Name: "shaky", Check });
    await put("health/floor/shaky", { MinHealthyPercent: 50 });
  });
  // Other files count the failing services of the shared agent.
  afterAll(() => put("agent/service/deregister/shaky", {}));

  test("the service, instance and node pages list each change as it happens", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/services/shaky/history`);
    await page.getByText("No status changes are recorded.").waitFor();
    await report("passing", "critical", "passing", "critical", "passing");
    await page.getByText("3 changes").waitFor();
    await page.getByText("Flapping: held until").waitFor();
    await page.getByText("Below the minimum healthy share of 50%").waitFor();
    expect(await page.locator(".transition-output").allTextContents()).toEqual([hostile, hostile, hostile]);
    expect(await accessibilityViolations(page)).toEqual([]);

    const explained = await fetch(`${agent.httpUrl}/v1/health/history?service=shaky&limit=1`);
    const [{ Node = "" } = {}] = (await explained.json()) as { Node?: string }[];
    for (const path of [`services/shaky/instances/${Node}/shaky`, `nodes/${Node}`]) {
      await followLink(page, `${agent.httpUrl}/ui/dc1/${path}/health-checks`);
      await page.locator(".check").getByText("Flapping: held until").waitFor();
      await page.getByRole("link", { name: "History" }).click();
      await page.locator(".timelines").getByText("3 changes").first().waitFor();
    }
    expect(await (await fetch(`${agent.httpUrl}/v1/explain/service/${Node}/shaky`)).text()).toContain(
      "stays in discovery",
    );
    expect(problems).toEqual([]);
  });
});
