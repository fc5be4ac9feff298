/** Browser tests for nodes, sessions and the tool pages. */
import { beforeAll, expect, test } from "bun:test";
import { describeInBrowser, followLink, showPage } from "../../support/browser.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

describeInBrowser("node, session and tool pages", () => {
  let agent: UiCluster;
  const put = async (path: string, body: unknown): Promise<string> => {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const reply = await fetch(`${agent.httpUrl}/v1/${path}`, { method: "PUT", body: text });
    expect([path, reply.status]).toEqual([path, 200]);
    return reply.text();
  };
  beforeAll(async () => {
    agent = await sharedUiCluster();
    // Sessions and checks need the node, which the agent registers once it has a leader.
    while ((await (await fetch(`${agent.httpUrl}/v1/catalog/nodes`)).text()).trim() === "[]") await pause();
  });
  const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 50));

  test("a node shows its checks live", async () => {
    // A check of the agent's own node would be in the history of every service that other test files register.
    const report = (Status: string, Output: string): Promise<unknown> =>
      put("catalog/register", {
        Node: "probed",
        Address: "10.0.0.5",
        Check: { Name: "disk", CheckID: "disk", Status, Output },
      });
    await report("passing", "");
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/nodes/probed`);
    await page.getByText("disk", { exact: true }).waitFor();
    await report("critical", "<b>full</b> 100 %");
    await page.getByText("<b>full</b> 100 %").waitFor();
    await put("catalog/deregister", { Node: "probed" });
    await followLink(page, `${agent.httpUrl}/ui/dc1/nodes/nobody`);
    await page.getByText("Node “nobody” not found").waitFor();
    expect(problems).toEqual([]);
  });

  test("sessions list their locked keys and can be destroyed", async () => {
    const { ID } = JSON.parse(await put("session/create", { Name: "worker" })) as { readonly ID: string };
    await put(`kv/jobs/leader?acquire=${ID}`, "me");
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/sessions`);
    await page.getByRole("link", { name: "jobs/leader" }).waitFor();
    await page.getByRole("button", { name: "Destroy…" }).click();
    await page.getByText("1 key will be released").waitFor();
    await page.getByRole("button", { name: "Destroy", exact: true }).click();
    await page.getByText("No active sessions").waitFor();
    expect(problems).toEqual([]);
  });

  test("events fired from the API or the UI are listed", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/events`);
    await put("event/fire/deploy", "v2");
    await page.getByText("v2").waitFor();
    await page.getByRole("button", { name: "Fire event…" }).click();
    await page.getByLabel("Name").fill("restart");
    await page.getByRole("button", { name: "Fire", exact: true }).click();
    await page.getByRole("cell", { name: "restart" }).waitFor();
    expect(problems).toEqual([]);
  });

  test("a prepared query is validated, created and executed", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/queries/create`);
    const editor = page.getByLabel("Definition (JSON)");
    await editor.fill('{"Name": "all",');
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByText("Invalid JSON").waitFor();
    await editor.fill('{"Name": "all", "Service": {"Service": "consul"}}');
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByRole("heading", { name: "all" }).waitFor();
    await page.getByRole("button", { name: "Run" }).click();
    await page.getByText("2 healthy instances in dc1").waitFor();
    expect(problems).toEqual([]);
  });

  test("the API watch shows each change as a diff", async () => {
    await put("kv/seen", "1");
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/watch?path=/v1/kv/seen`);
    await page.getByText('"Value": "MQ=="').waitFor();
    await put("kv/seen", "2");
    await page.getByText('- "Value": "MQ=="').waitFor();
    await page.getByText('+ "Value": "Mg=="').waitFor();
    expect(problems).toEqual([]);
  });

  test("the API watch indents a raw JSON value, and keeps its numbers", async () => {
    await put("kv/compact", '{"id":9007199254740993,"size":1}');
    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/watch?path=/v1/kv/compact?raw`);
    await page.getByText("9007199254740993").waitFor();
    await put("kv/compact", '{"id":9007199254740993,"size":2}');
    const added = page.getByText(/"size": ?2/u);
    expect(await added.innerText()).toMatch(/^\+\s+"size": 2\s*$/u);
  });

  test("the log page streams new lines", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/agent/logs?level=debug`);
    const line = page.locator(".line", { hasText: "/v1/status/peers" });
    // The page receives only lines logged after it has connected.
    while ((await line.count()) === 0) {
      await fetch(`${agent.httpUrl}/v1/status/peers`);
      await page.waitForTimeout(100);
    }
    expect(problems).toEqual([]);
  });

  test("the access control page explains how to enable ACLs", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/acls/tokens`);
    await page.getByText("ACLs are disabled").waitFor();
    await page.getByText("proconsul acl bootstrap").waitFor();
    expect(problems).toEqual([]);
  });
});
