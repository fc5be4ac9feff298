/** Browser tests for intentions, the map, routing, gateways and config entries. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Page, Request } from "playwright-core";
import { accessibilityViolations, describeInBrowser, openPage, showPage } from "../../support/browser.ts";
import { realClick } from "../../support/real-click.ts";
import { startUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

const hostile = "<img src=x onerror=alert(1)>";

async function put(agent: UiCluster, path: string, body: unknown): Promise<void> {
  const reply = await fetch(agent.httpUrl + path, { method: "PUT", body: JSON.stringify(body) });
  expect([path, reply.status, reply.status === 200 ? "" : await reply.text()]).toEqual([path, 200, ""]);
}

/** Config entries written before their services are registered. */
const entries = [
  { Kind: "service-defaults", Name: "api", Protocol: "http" },
  {
    Kind: "service-resolver",
    Name: "api",
    Subsets: { old: { Filter: "Service.Meta.version == v1" }, new: {} },
    Failover: { "*": { Datacenters: ["dc2"] } },
  },
  {
    Kind: "service-splitter",
    Name: "api",
    Splits: [
      { Weight: 90, ServiceSubset: "old" },
      { Weight: 10, ServiceSubset: "new" },
    ],
  },
  {
    Kind: "service-router",
    Name: "api",
    Routes: [{ Match: { HTTP: { PathPrefix: "/beta" } }, Destination: { ServiceSubset: "new" } }],
  },
  {
    Kind: "ingress-gateway",
    Name: "front",
    Listeners: [{ Port: 8443, Protocol: "http", Services: [{ Name: "api", Hosts: ["shop.example"] }] }],
  },
];

/** Answers the map's queries: `web` calls `api` without declaring it, and a part of that is rejected. */
function meshSamples(query: string): readonly object[] {
  if (!query.startsWith("sum by")) return [];
  if (query.includes("rbac_denied")) return [{ metric: { consul_source_service: "api" }, value: [0, "3"] }];
  const metric = { consul_source_service: "web", consul_destination_service: "api" };
  return [{ metric, value: [0, query.includes('"403"') ? "3" : "12"] }];
}

describeInBrowser("service mesh pages", () => {
  let agent: UiCluster;
  /** Mock Prometheus that reports a request rate for the service `api`, and the traffic of the mesh. */
  const prometheus = createServer((request, response) => {
    const { searchParams } = new URL(request.url ?? "", "http://prometheus");
    const requested = searchParams.get("query") ?? "";
    const values = [[Number(searchParams.get("end")), "42.42"]];
    const isKnown = requested.startsWith("sum(") && requested.includes('consul_source_service="api"');
    const result = isKnown ? [{ metric: {}, value: [0, "42.42"], values }] : meshSamples(requested);
    response.end(JSON.stringify({ status: "success", data: { resultType: "vector", result } }));
  });
  const problemsOf = new Map<string, readonly string[]>();
  const open = async (path: string): Promise<Page> => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/${path}`);
    problemsOf.set(path, problems);
    return page;
  };
  beforeAll(async () => {
    await once(prometheus.listen(0, "127.0.0.1"), "listening");
    const base_url = `http://127.0.0.1:${(prometheus.address() as AddressInfo).port}`;
    const dashboard_url_templates = { service: "https://charts.example/d/{{Service.Meta.board}}" };
    const ui_config = {
      dashboard_url_templates,
      metrics_provider: "prometheus",
      metrics_proxy: { base_url },
    };
    agent = await startUiCluster({ ui: ui_config });
    for (const entry of entries) await put(agent, "/v1/config", entry);
    for (const Name of ["web", "api", hostile])
      await put(agent, "/v1/agent/service/register", { Name, Port: 80 });
    const Upstreams = [{ DestinationName: "api", LocalBindPort: 9191 }];
    const Connect = { SidecarService: { Proxy: { Upstreams } } };
    await put(agent, "/v1/agent/service/register", {
      Name: "shop",
      Port: 81,
      Connect,
      Meta: { board: "b 7" },
    });
    await put(agent, "/v1/agent/service/register", { Kind: "ingress-gateway", Name: "front", Port: 8443 });
  });
  afterAll(async () => {
    // Collected before the agent stops, which aborts in-flight requests.
    const faults = [...problemsOf].filter(([, problems]) => problems.length > 0);
    await agent[Symbol.asyncDispose]();
    prometheus.close();
    expect(Object.fromEntries(faults)).toEqual({});
  });

  test("the Metrics tab charts a service's rate, errors and latency from Prometheus", async () => {
    const page = await open("services/api/metrics");
    await page.getByText("Requests 42.4/s").waitFor();
    expect(await page.locator("figcaption").allInnerTexts()).toEqual([
      "Request rate",
      "Error rate",
      "Latency",
    ]);
    expect(await page.getByText("No data").count()).toBe(2);
  });

  test("the connection test updates as an intention is created, edited and deleted", async () => {
    const page = await open("intentions?from=web&to=api");
    await page.getByText("web can connect to api.").waitFor();
    await page.getByText("No intention matches").first().waitFor();
    const writer = await open("intentions/create?destination=api");
    await writer.getByLabel("Source").fill("web");
    await writer.getByRole("textbox", { name: "Description" }).fill(hostile);
    await writer.getByRole("button", { name: "Create" }).click();
    await writer.getByRole("heading", { name: "web → api" }).waitFor();
    await page.getByText("web cannot connect to api.").waitFor();
    await page.getByRole("link", { name: "web → api" }).first().waitFor();
    await page.getByText(hostile).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await writer.getByRole("radio", { name: "HTTP rules (L7)" }).check();
    await writer.getByText("Saving applies these rules to every request at once: web → api").waitFor();
    await writer.getByLabel("Path starts with").fill("/v1/");
    await writer.getByRole("textbox", { name: "Methods" }).first().fill("get");
    await writer.getByRole("button", { name: "Add header" }).first().click();
    await writer.getByRole("textbox", { name: "Header" }).fill("x-user");
    await writer.getByRole("textbox", { name: "Value" }).fill("1");
    expect(await accessibilityViolations(writer)).toEqual([]);
    await writer.getByRole("button", { name: "Save" }).click();
    await page.getByText("HTTP rules apply to requests from web to api").waitFor();
    await page.getByText("GET /v1/* x-user: 1").first().waitFor();
    await writer.locator(".page-title").getByText("HTTP rules").waitFor();

    await writer.getByRole("button", { name: "Delete…" }).click();
    await writer.getByRole("button", { name: "Delete", exact: true }).click();
    await writer.getByRole("heading", { name: "Intentions", exact: true }).waitFor();
    await page.getByText("web can connect to api.").waitFor();
  });

  test("a new intention does not replace an existing one", async () => {
    const path = "/v1/connect/intentions/exact?source=guest&destination=vault";
    await put(agent, path, { Action: "deny", Description: "audited" });

    const page = await open("intentions/create?source=guest%20&destination=vault&action=allow");
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByRole("alert").getByText("Not created: guest → vault already exists.").waitFor();

    const stored = await fetch(agent.httpUrl + path);
    expect(await stored.json()).toMatchObject({ Action: "deny", Description: "audited" });
    await fetch(agent.httpUrl + path, { method: "DELETE" });
  });

  test("server validation errors are shown verbatim", async () => {
    const page = await open("intentions/create?source=web&destination=web");
    await page.getByRole("radio", { name: "HTTP rules (L7)" }).check();
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByRole("alert").getByText("protocol").waitFor();
  });

  test("the topology shows downstreams, and denies and allows their connections", async () => {
    const page = await open("services/api/topology");
    const caller = page.getByRole("article").filter({ hasText: "shop" });
    await caller.getByText("allowed").waitFor();
    await page.getByText("Requests/s").waitFor();
    await page.getByText("42.4", { exact: true }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.locator(".topology-self").getByText("Instances").waitFor();
    await realClick(caller.getByRole("button", { name: "allowed" }));
    await page.getByRole("button", { name: "Deny", exact: true }).click();
    await caller.getByText("denied").waitFor();
    const theirs = await open("services/shop/topology");
    await theirs.getByRole("article").filter({ hasText: "api" }).getByText("denied").waitFor();

    const path = "/v1/connect/intentions/exact?source=shop&destination=api";
    await put(agent, path, { Action: "deny", Description: "for orders" });
    await realClick(caller.getByRole("button", { name: "denied" }));
    await page.getByRole("button", { name: "Allow", exact: true }).click();
    await theirs.getByRole("article").filter({ hasText: "api" }).getByText("allowed").waitFor();
    const stored = await fetch(agent.httpUrl + path);
    expect(await stored.json()).toMatchObject({ Action: "allow", Description: "for orders" });
  });

  test("the default namespace lists and edits intentions whose destination is in another, or in all", async () => {
    await put(agent, "/v1/namespace", { Name: "team" });

    for (const destination of ["team/db", "*/*"]) {
      const path = `/v1/connect/intentions/exact?source=clerk&destination=${destination}`;
      await put(agent, path, { Action: "allow" });

      const page = await open("intentions");
      await page.getByRole("link", { name: `clerk → ${destination}` }).click();
      await page.getByRole("radio", { name: "Deny" }).check();
      await page.getByRole("button", { name: "Save" }).click();
      await page.locator(".page-title").getByText("denied").waitFor();
      expect(await (await fetch(agent.httpUrl + path)).json()).toMatchObject({ Action: "deny" });

      await page.getByRole("button", { name: "Delete…" }).click();
      await page.getByRole("button", { name: "Delete", exact: true }).click();
      await page.getByText(`Deleted clerk → ${destination}.`).waitFor();
      expect((await fetch(agent.httpUrl + path)).status).toBe(404);
    }
  });

  test("the topology tells a wildcard intention from the default policy", async () => {
    const Connect = { SidecarService: { Proxy: { Mode: "transparent" } } };
    await put(agent, "/v1/agent/service/register", { Name: "till", Port: 82, Connect });
    await put(agent, "/v1/connect/intentions/exact?source=*&destination=shop", { Action: "allow" });

    const page = await open("services/till/topology");
    const group = page.locator(".topology-called details", { hasText: "allowed by a wildcard intention" });
    await group.waitFor();
    expect(await group.locator("a").allTextContents()).toEqual(["shop"]);

    await put(agent, "/v1/agent/service/deregister/till", {});
    await fetch(`${agent.httpUrl}/v1/config/service-intentions/shop`, { method: "DELETE" });
  });

  test("a dashboard link carries the service's metadata", async () => {
    const page = await open("services/shop");
    expect(await page.getByRole("link", { name: "Dashboard" }).getAttribute("href")).toBe(
      "https://charts.example/d/b%207",
    );
  });

  test("the map shows calls with their intentions and rates, live, in few requests", async () => {
    // A new tab, since a used one keeps the sources of earlier pages up to date for a while.
    const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/more`);
    problemsOf.set("map in a new tab", problems);
    const paths = new Set<string>();
    const record = (request: Request): void => void paths.add(new URL(request.url()).pathname);
    page.on("request", record);
    await realClick(page.getByRole("navigation").getByRole("link", { name: "Mesh map" }));
    const api = page.getByRole("link", { name: /^api: .*rejects 3\/s; 3 downstreams/u });
    await api.waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await realClick(api);
    const calls = page.getByRole("region", { name: "api" }).getByRole("listitem");
    await calls.filter({ hasText: "web" }).getByText("12/s, 3/s denied (403)").waitFor();
    await calls
      .filter({ hasText: "front" })
      .filter({ hasText: "allowed" })
      .getByText("default policy")
      .waitFor();
    await put(agent, "/v1/connect/intentions/exact?source=front&destination=api", { Action: "deny" });
    await calls.filter({ hasText: "front" }).getByText("denied").waitFor();
    expect(await page.locator(".map-content .is-deny").count()).toBe(1);
    page.off("request", record);
    expect([...paths].filter((path) => /topology|chain|health\/(?:service|connect)/u.test(path))).toEqual([]);
    await realClick(page.getByRole("button", { name: "Table" }));
    await page.getByRole("row").filter({ hasText: "measured traffic" }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("the map can be searched, zoomed, panned and walked by keyboard", async () => {
    const page = await open("map");
    await page.getByRole("searchbox").fill("shop");
    await page.getByRole("status").getByText("2 services, 1 call").waitFor();
    const shop = page.getByRole("link", { name: /^shop:/u });
    await shop.focus();
    const before = await shop.boundingBox();
    for (const key of ["+", "+", "+", "ArrowRight"]) await page.keyboard.press(key);
    await page.locator('.map-node[data-id="api"]:focus').waitFor();
    const zoomed = await shop.boundingBox();
    expect(zoomed?.width).toBeGreaterThan(1.5 * (before?.width ?? 0));
    await page.setViewportSize({ width: 360, height: 640 });
    const { x = 0, y = 0 } = (await page.locator(".map-view").boundingBox()) ?? {};
    const scrolled = (): Promise<number> => page.evaluate('document.querySelector(".map-view").scrollLeft');
    const start = await scrolled();
    await page.mouse.move(x + 200, y + 8);
    await page.mouse.down();
    await page.mouse.move(x + 100, y + 8);
    await page.mouse.up();
    expect(await scrolled()).toBe(start + 100);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
    await page.setViewportSize({ width: 1280, height: 720 });
    await page.locator('.map-node[data-id="api"]').press("Enter");
    await page.getByRole("heading", { name: "api" }).waitFor();
  });

  test("the canary slider states its change, keeps other fields, and never overwrites another's", async () => {
    const splitter = { ...entries[2], Meta: { owner: "shop" } };
    await put(agent, "/v1/config", splitter);
    const page = await open("services/api/routing");
    await realClick(page.getByRole("slider", { name: "Share of new" }), 0.5);
    await realClick(page.getByRole("button", { name: "Apply…" }));
    await page.getByRole("dialog").getByText("new: 10 % → 50 %").waitFor();
    await page.getByRole("dialog").getByText("no healthy instance").first().waitFor();
    await put(agent, "/v1/config", { ...splitter, Meta: { owner: "other" } });
    await realClick(page.getByRole("button", { name: "Apply", exact: true }));
    await page.getByRole("alert").getByText("Nothing was written").waitFor();
    await realClick(page.getByRole("button", { name: "Cancel" }));
    // The refusal may come before the page has read the other change.
    await page.getByRole("status").getByText("Someone else changed this split").waitFor();
    await realClick(page.getByRole("button", { name: "Reset" }));
    await page.getByRole("slider", { name: "Share of new" }).press("ArrowRight");
    await realClick(page.getByRole("button", { name: "Apply…" }));
    await realClick(page.getByRole("button", { name: "Apply", exact: true }));
    await page.getByText("Saved the traffic split").waitFor();
    await page.locator("h1:focus").waitFor();
    expect(await (await fetch(`${agent.httpUrl}/v1/config/service-splitter/api`)).json()).toMatchObject({
      Meta: { owner: "other" },
      Splits: [{ Weight: 89, ServiceSubset: "old" }, { Weight: 11 }],
    });
    await put(agent, "/v1/config", splitter);
  });

  test("a config entry is created, validated, edited despite a conflict, and deleted", async () => {
    const page = await open("config");
    await realClick(page.getByRole("link", { name: "New config entry" }));
    const field = page.getByRole("textbox", { name: "Entry" });
    const submit = async (source: string, button: string): Promise<void> => {
      await field.fill(source);
      await realClick(page.getByRole("button", { name: button, exact: true }));
    };
    await submit('Kind = "service-defaults" Name = "cart" Protokol = "http"', "Create");
    await page.getByRole("alert").getByText("Protokol").waitFor();
    await submit('Kind = "service-defaults" Name = "api"', "Create");
    await page.getByRole("alert").getByText("service-defaults/api already exists").waitFor();
    await submit('Kind = "service-defaults" Name = "cart" Protocol = "http"', "Create");
    await realClick(page.getByRole("button", { name: "Edit" }));
    const mine = (await field.inputValue()).replace('"http"', '"grpc"');
    await field.fill(mine);
    await put(agent, "/v1/config", { Kind: "service-defaults", Name: "cart", Protocol: "http2" });
    await page.getByRole("status").getByText('"http2"').waitFor();
    await submit(mine, "Save");
    await page.getByRole("alert").getByText("Not saved: someone else").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await realClick(page.getByRole("button", { name: "Keep mine" }));
    await realClick(page.getByRole("button", { name: "Save" }));
    await page.getByText("grpc", { exact: true }).waitFor();
    await realClick(page.getByRole("button", { name: "Delete…" }));
    await realClick(page.getByRole("button", { name: "Delete", exact: true }));
    await page.getByText("Deleted service-defaults/cart.").waitFor();
    expect((await fetch(`${agent.httpUrl}/v1/config/service-defaults/cart`)).status).toBe(404);
  });

  test("the discovery chain is drawn and updates with its config entries", async () => {
    const page = await open("services/api/routing");
    await page.getByText("90 %").waitFor();
    await page.getByText("/beta*").waitFor();
    await page.getByText("Service.Meta.version == v1").waitFor();
    await page.getByText("Failover").first().waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await put(agent, "/v1/config", {
      Kind: "service-splitter",
      Name: "api",
      Splits: [{ Weight: 100, ServiceSubset: "new" }],
    });
    await page.getByText("100 %").waitFor();
    await page.getByRole("link", { name: "Router" }).click();
    await page.getByRole("heading", { name: "api", exact: true }).waitFor();
    await page.getByText("PathPrefix").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("a service without instances shows its redirect", async () => {
    await put(agent, "/v1/config", {
      Kind: "service-resolver",
      Name: "old-api",
      Redirect: { Service: "web" },
    });
    const page = await open("services/old-api");
    await page.getByText("This service has no registered instances").waitFor();
    await page.getByRole("region", { name: "Discovery chain" }).getByRole("link", { name: "web" }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("a large map starts on its problems, and folds the rest into groups that open", async () => {
    const node = { Node: "wide", Address: "10.0.0.8" };
    await put(agent, "/v1/catalog/register", node);
    const sidecars = Array.from({ length: 64 }, (_, at) => {
      const name = `${at < 32 ? "billing" : "search"}-${at}`;
      const Proxy = {
        DestinationServiceName: name,
        Upstreams: [{ DestinationName: "api", LocalBindPort: 1 }],
      };
      return {
        Service: {
          Verb: "set",
          Node: "wide",
          Service: { Kind: "connect-proxy", ID: name, Service: `${name}-sidecar-proxy`, Port: 1, Proxy },
        },
      };
    });
    await put(agent, "/v1/txn", sidecars);
    const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/map`);
    await page.getByRole("button", { name: "Problems", pressed: true }).waitFor();
    await page.getByRole("button", { name: "All", exact: true }).click();
    await page.getByRole("link", { name: /^billing-\*: group of 32 services/u }).click();
    await page.getByRole("link", { name: /^billing-7:/u }).waitFor();
    await page.getByRole("link", { name: /^search-\*: group of 32 services/u }).waitFor();
    await put(agent, "/v1/catalog/deregister", node);
    expect(problems).toEqual([]);
  });

  test("a gateway shows its linked services", async () => {
    const page = await open("services/front/upstreams");
    await page.getByText("8443 http").waitFor();
    await page.getByText("shop.example").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("a config entry with slashes and Unicode in its name opens", async () => {
    await put(agent, "/v1/config", { Kind: "service-defaults", Name: "team/订单 50%", Protocol: "grpc" });
    const page = await open("config?q=team");
    await realClick(page.getByRole("link", { name: "team/订单 50%" }));
    await page.getByText("grpc").waitFor();
  });

  test("config entries are searchable by name and kind", async () => {
    const page = await open("config?q=kind:splitter");
    await page.getByRole("link", { name: "api", exact: true }).click();
    await page.getByText("ServiceSubset").waitFor();
    const one = await open(
      `intentions/${encodeURIComponent(`:default:${encodeURIComponent(hostile)}::default:api`)}`,
    );
    await one.getByText("Intention not found").waitFor();
  });
});
