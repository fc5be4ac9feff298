/** Browser tests for a service with many failing instances, their nodes and their sidecars. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { accessibilityViolations, describeInBrowser, showPage } from "../../support/browser.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

describeInBrowser("a service whose new version fails", () => {
  let agent: UiCluster;
  const node = { Node: "rollout", Address: "127.30.100.21" };
  const put = async (path: string, body: unknown): Promise<void> => {
    const reply = await fetch(agent.httpUrl + path, { method: "PUT", body: JSON.stringify(body) });
    expect([path, reply.status]).toEqual([path, 200]);
  };
  const register = (rest: object): Promise<void> => put("/v1/catalog/register", { ...node, ...rest });
  const idsOf = async (service: string): Promise<readonly string[]> => {
    const reply = await fetch(`${agent.httpUrl}/v1/catalog/service/${service}`);
    return ((await reply.json()) as readonly { readonly ServiceID: string }[]).map(
      ({ ServiceID }) => ServiceID,
    );
  };
  beforeAll(async () => {
    agent = await sharedUiCluster();
    for (const [at, version] of ["41", "42", "42"].entries()) {
      const ID = `till-${at}`;
      await register({
        Service: { ID, Service: "till", Port: 20_020 + at, Meta: { version } },
        Check: {
          CheckID: ID,
          Name: "http",
          ServiceID: ID,
          Status: version === "42" ? "critical" : "passing",
        },
      });
      const Proxy = { DestinationServiceName: "till", DestinationServiceID: ID };
      await register({
        Service: {
          Kind: "connect-proxy",
          ID: `${ID}-proxy`,
          Service: "till-sidecar-proxy",
          Port: 21_000 + at,
          Proxy,
        },
      });
    }
  });
  // Other test files share this agent.
  afterAll(() => put("/v1/catalog/deregister", node));

  test("is found by address, which stays on one line, and J enters the list", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/nodes`);
    await page.getByRole("heading", { name: "Nodes" }).waitFor();
    await page.keyboard.press("Control+k");
    await page.getByRole("combobox", { name: "Search" }).fill("127.30.100.21:20020");
    await page.getByRole("option", { name: "rollout (127.30.100.21) node" }).waitFor();
    await page.getByRole("option", { name: "till service" }).click();
    const box = await page.locator(".address", { hasText: "127.30.100.21:20020" }).boundingBox();
    expect(box?.height).toBeLessThan(30);
    await page.keyboard.press("j");
    await page.locator(".row-link:focus", { hasText: "till-0" }).waitFor();
    await page.setViewportSize({ width: 360, height: 640 });
    const tab = await page.getByRole("link", { name: "History" }).boundingBox();
    expect((tab?.x ?? 0) + (tab?.width ?? Infinity)).toBeLessThanOrEqual(360);
    await page.setViewportSize({ width: 1280, height: 720 });
    expect(problems).toEqual([]);
  });

  test("its node's page follows a check's output while the status stays the same", async () => {
    const report = (Output: string): Promise<void> =>
      register({ Check: { CheckID: "disk", Name: "disk", Status: "warning", Output } });
    await report("95 percent full");
    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/nodes/rollout/health-checks`);
    await page.getByText("95 percent full").first().waitFor();
    for (const output of ["99 percent full", "100 percent full"]) {
      await report(output);
      await page.getByText(output).first().waitFor();
    }
  });

  test("names the version, and deregisters the failing instances with their sidecars", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/services/till`);
    await page.getByText("Both failing instances have the version 42").waitFor();
    await page.getByRole("button", { name: "Select 2 failing" }).click();
    await page.getByLabel("Select till-0").check();
    await page.getByRole("button", { name: "Deregister 3 selected…" }).click();
    await page.getByText("till loses its last instance").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Cancel" }).click();
    await page.getByLabel("Select till-0").uncheck();
    await page.getByRole("button", { name: "Deregister 2 selected…" }).click();
    await page.getByLabel("Also deregister the sidecar proxy till-1-proxy, till-2-proxy").waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Deregister" }).click();
    await page.getByText("Deregistered 2 instances.").waitFor();
    expect([await idsOf("till"), await idsOf("till-sidecar-proxy")]).toEqual([["till-0"], ["till-0-proxy"]]);
    expect(problems).toEqual([]);
  });

  test("does not select a healthy instance for the failure of its sidecar", async () => {
    const checkOf = (ID: string): object => ({ CheckID: ID, Name: "tcp", ServiceID: ID, Status: "critical" });
    for (const ID of ["pay-0", "pay-1"])
      await register({ Service: { ID, Service: "pay" }, Check: checkOf(ID) });
    await register({ Service: { ID: "pay-2", Service: "pay" } });
    const Proxy = { DestinationServiceName: "pay", DestinationServiceID: "pay-2" };
    const Service = { Kind: "connect-proxy", Service: "pay-sidecar-proxy", Port: 21_010, Proxy };
    await register({ Service, Check: checkOf(Service.Service) });

    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/services/pay`);
    await page.locator(".title-state").getByText("3/3 failing").waitFor();
    await page.getByRole("button", { name: /^Select \d failing$/u }).click();
    await page.getByRole("button", { name: /^Deregister \d selected/u }).waitFor();
    expect(await page.getByLabel("Select pay-2").isChecked()).toBe(false);
  });
});
