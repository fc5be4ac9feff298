/** Browser tests that peer two real clusters. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { startAgent, type AgentProcess } from "../../../tools/harness/agent-process.ts";
import { accessibilityViolations, describeInBrowser, openPage } from "../../support/browser.ts";
import { realClick } from "../../support/real-click.ts";

describeInBrowser("peering two clusters through the UI", () => {
  let agent: AgentProcess;
  beforeAll(async () => {
    agent = await startAgent();
    const body = JSON.stringify({ Name: "web", Port: 80 });
    await fetch(`${agent.httpUrl}/v1/agent/service/register`, { method: "PUT", body });
  });
  afterAll(async () => {
    await agent[Symbol.asyncDispose]();
  });

  test("two clusters peer, share a service and delete the peering", async () => {
    await using other = await startAgent(undefined, { nodeName: "far", extra: ["-datacenter=far"] });
    const { page: near } = await openPage(`${agent.httpUrl}/ui/dc1/peers?add=token`);
    await near.getByRole("textbox", { name: "Peer name" }).fill("far");
    await near.getByRole("button", { name: "Generate token" }).click();
    const command = await near.getByText("-peering-token=").textContent();
    const { page: far } = await openPage(`${other.httpUrl}/ui/far/peers?add=link`);
    await far.getByRole("textbox", { name: "Peer name" }).fill("near");
    await far
      .getByRole("textbox", { name: "Peering token", exact: true })
      .fill(command?.split("-peering-token=")[1] ?? "");
    await far.getByRole("button", { name: "Establish peering" }).click();
    await far.getByRole("heading", { name: "near" }).waitFor();
    await far.getByText("active", { exact: true }).waitFor();

    await near.getByRole("link", { name: "far" }).click();
    await near.getByRole("link", { name: "Exported services" }).click();
    await near.getByRole("combobox", { name: "Service to export" }).fill("web");
    await near.getByRole("button", { name: "Export" }).click();
    await near.getByText("exported", { exact: true }).waitFor();
    await far.getByRole("link", { name: "web" }).click();
    await far.getByText("web.service.near.peer.consul", { exact: true }).waitFor();

    // The peer's node is marked, is not counted, and has a page.
    await realClick(far.getByRole("link", { name: "Nodes", exact: true }));
    await far.getByRole("button", { name: "Imported 1" }).waitFor();
    await far.getByRole("button", { name: "Passing 1" }).waitFor();
    await realClick(far.getByRole("link", { name: /^n1\s*from near$/u }));
    await realClick(far.getByRole("link", { name: /^Services\s*1$/u }));
    await far.getByRole("link", { name: "web" }).waitFor();

    await near.getByRole("button", { name: "Delete…" }).click();
    await near.getByRole("button", { name: "Delete", exact: true }).click();
    await near.getByText("No peerings.").waitFor();
    await far.getByRole("link", { name: "from near" }).click();
    await far.getByText("The peer deleted this peering").waitFor();
  });

  test("a token without peering:write sees the missing rule up front", async () => {
    const acl = 'acl { enabled = true default_policy = "deny" }';
    await using strict = await startAgent(undefined, { extra: [`-hcl=${acl}`] });
    const { page } = await openPage(`${strict.httpUrl}/ui/dc1/peers?add=token`);
    await page.getByRole("button", { name: "Continue without a token" }).click();
    await page.getByText("This token lacks peering:write.").waitFor();
    expect(await page.getByRole("button", { name: "Generate token" }).isDisabled()).toBe(true);
    await page.getByText('peering = "write"').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });
});
