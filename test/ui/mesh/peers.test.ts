/** Browser tests for cluster peering, with a real agent and mocked peerings in every state. */
import { afterAll, beforeAll, beforeEach, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { startAgent, type AgentProcess } from "../../../tools/harness/agent-process.ts";
import { accessibilityViolations, describeInBrowser, showPage } from "../../support/browser.ts";
import { startTestProxy, type TestProxy } from "../../support/test-proxy.ts";
import { PeeringMock } from "./peering-mock.ts";

const hostile = "<img src=x onerror=alert(1)>";
const now = (): string => new Date().toISOString();

describeInBrowser("cluster peering pages", () => {
  let agent: AgentProcess;
  let gate: TestProxy;
  let peers: PeeringMock;
  const found: string[] = [];
  const open = async (path: string): Promise<Page> => {
    const { page, problems } = await showPage(`${gate.url}/ui/dc1/${path}`);
    page.on("close", () => found.push(...problems));
    return page;
  };
  const entry = async (location: string): Promise<unknown> => {
    const reply = await fetch(`${agent.httpUrl}/v1/config/${location}`);
    return reply.status === 404 ? undefined : reply.json();
  };
  beforeAll(async () => {
    agent = await startAgent();
    gate = startTestProxy(agent.httpUrl);
    for (const Name of ["web", "db"]) {
      const body = JSON.stringify({ Name, Port: 80 });
      await fetch(`${agent.httpUrl}/v1/agent/service/register`, { method: "PUT", body });
    }
  });
  beforeEach(() => {
    peers = new PeeringMock(gate);
    peers.peerings.push(
      {
        Name: "east",
        State: "ACTIVE",
        Remote: { Datacenter: "dc7" },
        Meta: { note: hostile },
        StreamStatus: { ImportedServices: ["db"], ExportedServices: ["web"], LastHeartbeat: now() },
      },
      {
        Name: "north",
        State: "FAILING",
        PeerServerAddresses: ["192.0.2.7:8503"],
        StreamStatus: { LastError: "certificate has expired" },
      },
      { Name: "west", State: "PENDING" },
    );
    peers.imports = { east: { db: ["passing", "critical"] } };
  });
  afterAll(async () => {
    await gate[Symbol.asyncDispose]();
    await agent[Symbol.asyncDispose]();
    expect(found).toEqual([]);
  });

  test("failing peerings sort first and link to their error, and the list updates live", async () => {
    const page = await open("peers");
    const rows = page.getByRole("table", { name: "Cluster peering" }).getByRole("link");
    await rows.nth(2).waitFor();
    expect(await rows.allTextContents()).toEqual(["north", "east", "west"]);
    await page.getByText("1 imported, 1 exported").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    peers.peerings.push({ Name: "south", State: "ESTABLISHING" });
    await page.getByRole("link", { name: "south" }).waitFor();
    await page.getByRole("link", { name: "north" }).click();
    await page.getByText("The connection to the peer is down.").waitFor();
    await page.getByText("certificate has expired").waitFor();
    await page.getByText("192.0.2.7:8503").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("the overview lists failing peerings", async () => {
    const page = await open("overview");
    await page
      .getByRole("region", { name: "Cluster peering" })
      .getByRole("link", { name: "north" })
      .waitFor();
  });

  test("a generated token is shown with the establish command and is not stored", async () => {
    const page = await open("peers");
    await page.getByRole("link", { name: "Generate token" }).click();
    await page.getByRole("textbox", { name: "Peer name" }).fill("south");
    await page.getByRole("textbox", { name: "Server external addresses" }).fill("lb:8503, 192.0.2.9:8503");
    peers.refusal = new Response("peering is not for you", { status: 400 });
    await page.getByRole("button", { name: "Generate token" }).click();
    await page.getByRole("alert").getByText("peering is not for you").waitFor();
    await page.getByRole("button", { name: "Generate token" }).click();
    await page.getByText("proconsul peering establish -name=dc1 -peering-token=dG9rZW4=").waitFor();
    expect(peers.writes).toEqual([
      {
        path: "POST /v1/peering/token",
        body: { PeerName: "south", ServerExternalAddresses: ["lb:8503", "192.0.2.9:8503"] },
      },
    ]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("link", { name: "south" }).waitFor();
    const readBrowserState =
      "JSON.stringify([location.href, document.title, { ...localStorage }, { ...sessionStorage }])";
    expect(await page.evaluate<string>(readBrowserState)).not.toContain("dG9rZW4=");
    await page.getByRole("link", { name: "Close" }).click();
    await page.getByText("dG9rZW4=").waitFor({ state: "detached" });
  });

  test("a pasted token is stripped of whitespace and establishes the peering", async () => {
    const page = await open("peers?add=link");
    await page.getByRole("textbox", { name: "Peer name" }).fill(" south ");
    await page.getByRole("textbox", { name: "Peering token", exact: true }).fill(" dG9r\n ZW4=\n");
    await page.getByRole("button", { name: "Establish peering" }).click();
    await page.getByRole("heading", { name: "south" }).waitFor();
    const body = { PeerName: "south", PeeringToken: "dG9rZW4=" };
    expect(peers.writes).toEqual([{ path: "POST /v1/peering/establish", body }]);
  });

  test("an existing peering is established again only on request, and keeps its metadata", async () => {
    const page = await open("peers?add=link");
    await page.getByRole("textbox", { name: "Peer name" }).fill("east");
    await page.getByRole("textbox", { name: "Peering token", exact: true }).fill("dG9rZW4=");
    await page.getByRole("button", { name: "Establish peering" }).click();
    await page.getByRole("alert").getByText("east already exists").waitFor();

    await page.getByRole("checkbox", { name: "Renew the existing peering east" }).check();
    await page.getByRole("button", { name: "Establish peering" }).click();
    await page.getByRole("heading", { name: "east" }).waitFor();

    const body = { PeerName: "east", PeeringToken: "dG9rZW4=", Meta: { note: hostile } };
    expect(peers.writes).toEqual([{ path: "POST /v1/peering/establish", body }]);
  });

  test("deleting a peering first shows the affected services", async () => {
    const page = await open("peers/east/addresses");
    await page.getByText(hostile).waitFor();
    await page.getByRole("button", { name: "Delete…" }).click();
    await page.getByText("Affected services: 1 imported, 1 exported.").waitFor();
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await page.getByRole("heading", { name: "Cluster peering" }).waitFor();
    await page.getByText("deleting", { exact: true }).waitFor();
  });

  test("exporting a service edits the exported-services config entry", async () => {
    const page = await open("peers/east/exported-services");
    await page.getByText("via *").waitFor();
    await page.getByRole("combobox", { name: "Service to export" }).fill("db");
    await page.getByRole("button", { name: "Export" }).click();
    await page.getByText("no instances, or peering inactive").waitFor();
    expect(await entry("exported-services/default")).toMatchObject({
      Services: [{ Name: "db", Consumers: [{ Peer: "east" }] }],
    });
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Stop…" }).click();
    await page.getByRole("button", { name: "Stop exporting" }).click();
    await page.getByRole("link", { name: "db" }).waitFor({ state: "detached" });
    expect(await entry("exported-services/default")).toBeUndefined();
  });

  test("the sent services are listed if the exported-services config entry is denied", async () => {
    const { answer } = gate;
    gate.answer = (url, request) =>
      url.pathname.startsWith("/v1/config/exported-services")
        ? new Response("Permission denied: token lacks permission 'mesh:read'", { status: 403 })
        : answer?.(url, request);
    const page = await open("peers/east/exported-services");
    // A reused tab has cached the entry.
    await page.reload();
    await page.getByText("Pending exports are not listed").waitFor();
    await page.getByRole("link", { name: "web", exact: true }).waitFor();
    expect(await page.getByText("via *").count()).toBe(0);
  });

  test("imported services are listed with local ones and have their own pages", async () => {
    const page = await open("services?q=db");
    await page.getByRole("link", { name: "db", exact: true }).waitFor();
    await page.getByRole("link", { name: "db from east" }).click();
    await page.getByText("db.service.east.peer.consul", { exact: true }).waitFor();
    await page.getByRole("link", { name: "db-1" }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("link", { name: "db-1" }).click();
    await page.getByRole("heading", { name: "db-1" }).waitFor();
    await page.getByText("overall").waitFor();
    // Only the peer cluster can deregister or drain it.
    expect(await page.getByRole("button", { name: /Deregister|Drain|weight/u }).count()).toBe(0);
    await page.locator(".up").click();
    await page.getByRole("link", { name: "from east" }).click();
    await page.getByRole("heading", { name: "east" }).waitFor();
    await page.keyboard.press("Control+k");
    await page.getByRole("combobox", { name: "Search" }).fill("db eas");
    await page.getByRole("option", { name: "db (east)" }).click();
    await page.getByText("db.service.east.peer.consul", { exact: true }).waitFor();
  });

  test("an intention with a peered source is created, edited and deleted", async () => {
    const page = await open("intentions/create?source=web&destination=db");
    await page.getByRole("combobox", { name: "Source peer" }).selectOption("east");
    await page.getByRole("radio", { name: "Allow" }).check();
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByRole("heading", { name: "web (east) → db" }).waitFor();
    const source = { Name: "web", Peer: "east" };
    expect(await entry("service-intentions/db")).toMatchObject({ Sources: [{ ...source, Action: "allow" }] });
    await page.getByRole("radio", { name: "Deny" }).check();
    await page.getByRole("button", { name: "Save" }).click();
    await page.locator(".page-title").getByText("denied").waitFor();
    expect(await entry("service-intentions/db")).toMatchObject({ Sources: [{ ...source, Action: "deny" }] });
    await page.getByRole("button", { name: "Delete…" }).click();
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await page.getByRole("heading", { name: "Intentions", exact: true }).waitFor();
    expect(await entry("service-intentions/db")).toBeUndefined();
  });

  test("the topology includes services in peer clusters", async () => {
    const Upstreams = [{ DestinationName: "db", DestinationPeer: "east", LocalBindPort: 9191 }];
    const Connect = { SidecarService: { Proxy: { Upstreams } } };
    const Sources = [{ Name: "till", Peer: "east", Action: "allow" }];
    const put = async (path: string, body: object): Promise<void> => {
      const reply = await fetch(agent.httpUrl + path, { method: "PUT", body: JSON.stringify(body) });
      expect(reply.status).toBe(200);
    };
    await put("/v1/agent/service/register", { Name: "shop", Port: 81, Connect });
    await put("/v1/config", { Kind: "service-intentions", Name: "shop", Sources });
    const page = await open("services/shop/topology");
    const caller = page.getByRole("article").filter({ hasText: "till" });
    await caller.getByText("allowed").waitFor();
    await page.getByRole("article").getByRole("link", { name: "db" }).click();
    await page.getByText("db.service.east.peer.consul", { exact: true }).waitFor();
  });

  test("empty, not-found and permission-denied states are shown", async () => {
    peers.peerings.splice(0);
    const page = await open("peers");
    await page.getByText("No peerings.").waitFor();
    const missing = await open("peers/nobody");
    await missing.getByText("Peering not found.").waitFor();
    const denial = "Permission denied: token lacks permission 'peering:read'";
    gate.answer = ({ pathname }) =>
      pathname === "/v1/peerings" ? new Response(denial, { status: 403 }) : undefined;
    const denied = await open("peers");
    await denied.setViewportSize({ width: 360, height: 700 });
    await denied.getByText(denial).waitFor();
    expect(await denied.evaluate<boolean>("document.body.scrollWidth <= innerWidth")).toBe(true);
  });
});
