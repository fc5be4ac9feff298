/** Compares what pages and confirmations claim with what the servers do. */
import { beforeAll, expect, test } from "bun:test";
import type { Locator, Page } from "playwright-core";
import { ApiCaller } from "../../support/api-caller.ts";
import { accessibilityViolations, describeInBrowser, followLink, openPage } from "../../support/browser.ts";
import { managementToken, sharedUiCluster } from "../../support/ui-cluster.ts";

const shows = (within: Page | Locator, text: string | RegExp): Promise<void> =>
  within.getByText(text).first().waitFor();
const click = (page: Page, name: string): Promise<void> =>
  page.getByRole("button", { name, exact: true }).click();

let root: ApiCaller;
let ui: string;

async function start(): Promise<void> {
  const cluster = await sharedUiCluster({ hasAcls: true });
  root = new ApiCaller(cluster, managementToken);
  ui = `${cluster.httpUrl}/ui`;
}

async function open(path: string, token = managementToken): Promise<Page> {
  return (await openPage(`${ui}/${path}`, { token })).page;
}

async function tokenWith(Name: string, Rules: string): Promise<string> {
  await root.json("PUT acl/policy", { Name, Rules });
  return (await root.withNewToken({ Policies: [{ Name }] })).token;
}

/** Registers a service with one check on a node without an agent. */
function register(
  Node: string,
  Service: { readonly Service: string } & object,
  Status: string,
): Promise<unknown> {
  const Check = {
    CheckID: Service.Service,
    Name: "probe",
    ServiceID: Service.Service,
    Status,
    Output: `is ${Status}`,
  };
  return root.json("PUT catalog/register", { Node, Address: "192.0.2.9", Service, Check });
}

describeInBrowser("claims about access", () => {
  beforeAll(start);

  test("a policy's review names its namespaces, anonymous callers, and the tokens of its roles", async () => {
    const { ID } = await root.json("PUT acl/policy", { Name: "cl-base" });
    await root.json("PUT namespace/default", { ACLs: { PolicyDefaults: [{ ID }] } });
    const page = await open(`dc1/acls/policies/${ID}`);
    await shows(page, "also applies to requests without a token");
    await page.getByLabel("Rules").fill('key "cl" { policy = "read" }');
    await click(page, "Save");
    const review = page.getByRole("dialog");
    await shows(review, "also applies to requests without a token");

    await root.json("PUT acl/role", { Name: "cl-role", Policies: [{ ID }] });
    await root.json("PUT acl/token", { Description: "cl-holder", Roles: [{ Name: "cl-role" }] });
    await root.json("PUT namespace", { Name: "cl-roles", ACLs: { RoleDefaults: [{ Name: "cl-role" }] } });
    await shows(review, "cl-holder token, via role cl-role");
    await shows(review, "cl-roles namespace");
    expect(await accessibilityViolations(page)).toEqual([]);
    await root.json("PUT namespace/default", {});
  });

  test("a token that cannot read all namespaces is not told that a policy is unused", async () => {
    const { ID } = await root.json("PUT acl/policy", { Name: "cl-hidden" });
    await root.json("PUT namespace", { Name: "cl-hidden", ACLs: { PolicyDefaults: [{ ID }] } });
    const rules = 'acl = "read" namespace "cl-hidden" { policy = "deny" }';
    const page = await open(`dc1/acls/policies/${ID}`, await tokenWith("cl-auditor", rules));
    await shows(page, "namespaces that your token cannot read");
    expect(await page.getByText("Not used by").count()).toBe(0);
  });

  test("a policy is not called unused while a check of that claim fails", async () => {
    const { ID } = await root.json("PUT acl/policy", { Name: "cl-unchecked" });
    const page = await open(`dc1/acls/policies/${ID}`);
    await shows(page, "Not used by");
    await page.route(/acl\/authorize|catalog\/datacenters/u, (route) => route.fulfill({ status: 500 }));
    await page.reload();
    await shows(page, "namespaces that your token cannot read");
    await shows(page, "Local tokens and binding rules of other datacenters");
    expect(await page.getByText("Not used by").count()).toBe(0);
  });

  test("a policy of many roles lists them all, and reads the tokens of only ten", async () => {
    const { ID } = await root.json("PUT acl/policy", { Name: "cl-common" });
    for (let at = 0; at < 12; at++)
      await root.json("PUT acl/role", { Name: `cl-many-${at}`, Policies: [{ ID }] });
    const page = await open(`dc1/acls/policies/${ID}`);
    const asked = new Set<string>();
    page.on("request", (request) => {
      const role = new URL(request.url()).searchParams.get("role");
      if (role !== null) asked.add(role);
    });
    await page.reload();
    await shows(page, "tokens of some of these roles are not listed");
    expect([await page.getByRole("link", { name: /^cl-many/u }).count(), asked.size]).toEqual([12, 10]);
  });

  test("a token's page tells where its policies apply, links inherited ones, and drops an old verdict", async () => {
    await root.json("PUT acl/policy", { Name: "cl-inherited" });
    await root.json("PUT namespace", {
      Name: "cl-team",
      ACLs: { PolicyDefaults: [{ Name: "cl-inherited" }] },
    });
    await root.json("PUT acl/policy?ns=cl-team", { Name: "cl-far", Datacenters: ["dc2"] });
    const { AccessorID } = await root.json("PUT acl/token?ns=cl-team", { Policies: [{ Name: "cl-far" }] });
    const page = await open(`~cl-team/dc1/acls/tokens/${AccessorID}`);
    await shows(page, "does not apply in dc1, only in dc2");

    const verdict = page.getByText("Denied.", { exact: true });
    await page.getByLabel("Resource name").fill("a");
    await click(page, "Test");
    await verdict.waitFor();
    await page.getByLabel("Resource name").fill("b");
    await verdict.waitFor({ state: "detached" });
    await click(page, "Test");
    await verdict.waitFor();
    await root.json(`PUT acl/token/${AccessorID}?ns=cl-team`, {
      Policies: [{ Name: "namespace-management" }],
    });
    await verdict.waitFor({ state: "detached" });

    await page.getByText("cl-inherited").click();
    await page.getByRole("link", { name: "View policy" }).click();
    await page.getByRole("heading", { name: "cl-inherited" }).waitFor();
    await shows(page, "cl-team namespace");
  });

  test("a TTL in days and a huge quota are refused in plain words", async () => {
    const page = await open("dc1/namespaces");
    await click(page, "New namespace");
    await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("cl-huge");
    await page.getByRole("dialog").getByLabel("Keys", { exact: true }).fill("9".repeat(25));
    await click(page, "Create");
    await shows(page, "is too large");

    const form = await open("dc1/acls/tokens/create");
    await form.getByLabel("Expires after").fill("1d");
    await click(form, "Create");
    await shows(form, "such as 24h for a day");
  });
});

describeInBrowser("claims about services", () => {
  beforeAll(start);

  test("allowing one path of a denied connection keeps the others denied", async () => {
    await root.json("PUT config", { Kind: "service-defaults", Name: "cl-api", Protocol: "http" });
    await root.json("PUT config", {
      Kind: "service-intentions",
      Name: "cl-api",
      Sources: [{ Name: "web", Action: "deny" }],
    });
    const page = await open("dc1/intentions/:default:web::default:cl-api");
    await page.getByRole("radio", { name: "HTTP rules (L7)" }).check();
    await shows(page, "allows every request that no earlier one denies");
    await page.getByLabel("Path starts with").fill("/public");
    await page.getByText("allows every request").waitFor({ state: "detached" });
    await click(page, "Save");
    await shows(page, "Saved");
    expect(
      await root.json<object>("GET connect/intentions/exact?source=web&destination=cl-api"),
    ).toMatchObject({
      Permissions: [
        { Action: "allow", HTTP: { PathPrefix: "/public" } },
        { Action: "deny", HTTP: { PathPrefix: "/" } },
      ],
    });

    await page.getByRole("button", { name: "Remove", exact: true }).last().click();
    await shows(page, "If the default is to allow, they all pass.");
    await shows(page, "Saving applies these rules");
    await click(page, "Deny all other requests");
    await page.getByText("they all pass").waitFor({ state: "detached" });
    await click(page, "Delete…");
    await shows(page, "may allow traffic which this intention denies");
  });

  test("deleting a destination's last intention names the settings that end with it", async () => {
    const JSONWebKeySet = { Remote: { URI: "https://issuer.example/keys" } };
    await root.json("PUT config", { Kind: "jwt-provider", Name: "cl-issuer", JSONWebKeySet });
    await root.json("PUT config", { Kind: "service-defaults", Name: "cl-last", Protocol: "http" });
    const JWT = { Providers: [{ Name: "cl-issuer" }] };
    const entry = { Kind: "service-intentions", Name: "cl-last", Meta: { owner: "shop" }, JWT };
    const Sources = ["web", "cron"].map((Name) => ({ Name, Action: "allow" }));
    await root.json("PUT config", { ...entry, Sources: Sources.slice(0, 1) });
    const page = await open("dc1/intentions/:default:web::default:cl-last");
    await click(page, "Delete…");
    await shows(page, "with these settings: JWT, Meta. Requests will then no longer need that JWT.");
    await root.json("PUT config", { ...entry, Sources });
    await page.getByText("the last intention").waitFor({ state: "detached" });
  });

  test("an anonymous caller, who cannot learn of hidden instances, is not told of an outage", async () => {
    const Proxy = { DestinationServiceName: "cl-anon" };
    const sidecar = { Service: "cl-anon-sidecar-proxy", Kind: "connect-proxy", Port: 1, Proxy };
    await register("cl-open", { Service: "cl-anon" }, "passing");
    await register("cl-open", sidecar, "critical");
    await register("cl-closed", sidecar, "passing");
    const rules = 'service_prefix "cl-anon" { policy = "read" } node "cl-open" { policy = "read" }';
    const headers = { "X-Consul-Token": await tokenWith("cl-anon", rules) };

    // Stands in for a policy of the anonymous token, which agents would cache beyond this test.
    const page = await open("dc1/services/cl-anon/instances", "");
    await page.route("**/v1/**", (route) => route.continue({ headers }));
    const endpoints = await fetch(new URL("/v1/health/connect/cl-anon", ui), { headers });
    const body = await endpoints.text();
    await page.route("**/v1/health/connect/*", (route) =>
      route.fulfill({ body, headers: { "X-Consul-Index": "1" } }),
    );
    await page.reload();
    await shows(page, "sends no traffic to an instance whose sidecar is failing");
  });

  test("the entry editor warns of an unknown protocol, and asks before an example replaces text", async () => {
    const page = await open("dc1/config/create");
    const typed = '{"Kind": "service-defaults", "Name": "cl", "Protocol": "htp"}';
    await page.locator("textarea").fill(typed);
    await shows(page, "“htp” is not a known protocol");

    const example = page.getByLabel("Start from an example");
    page.once("dialog", (question) => void question.dismiss());
    await example.selectOption("mesh");
    expect([await example.inputValue(), await page.locator("textarea").inputValue()]).toEqual([
      "service-defaults",
      typed,
    ]);
    page.once("dialog", (question) => void question.accept());
    await example.selectOption("mesh");
    await page.getByText("not a known protocol").waitFor({ state: "detached" });
  });

  test("a service and its instance show a failing sidecar", async () => {
    const Proxy = { DestinationServiceName: "cl-pay", DestinationServiceID: "cl-pay" };
    const sidecar = { Service: "cl-pay-sidecar-proxy", Kind: "connect-proxy", Port: 1, Proxy };
    await register("cl-1", { Service: "cl-pay" }, "passing");
    await register("cl-1", sidecar, "critical");
    const page = await open("dc1/services/cl-pay/instances");
    await shows(page, "sidecar 1/1 failing");
    await shows(page, /the mesh cannot reach this service.*is critical/u);
    expect(await accessibilityViolations(page)).toEqual([]);

    await followLink(page, `${ui}/dc1/services/cl-pay/instances/cl-1/cl-pay/health-checks`);
    await page.getByRole("button", { name: "Deregister…" }).waitFor();
    await shows(page, "the mesh cannot reach this service");
    await register("cl-1", sidecar, "passing");
    await page.getByText("the mesh cannot reach").waitFor({ state: "detached" });
  });

  test("a drained instance keeps its failure and its Deregister button", async () => {
    await register("cl-2", { Service: "cl-old" }, "critical");
    const page = await open("dc1/services/cl-old/instances");
    await page.getByRole("button", { name: /^Drain cl-old/u }).click();
    await page.getByRole("dialog").getByLabel("Reason").fill("replaced");
    await click(page, "Drain");
    await shows(page, "1/1 drained");
    await shows(page.locator(".gist"), "is critical");
    await shows(page.locator(".reasons"), "is critical");
    await page.getByRole("button", { name: /^Deregister cl-old/u }).waitFor();

    await followLink(page, `${ui}/dc1/overview`);
    await page.getByRole("heading", { name: /services? down/u }).waitFor();
    await shows(page.locator(".issue", { hasText: "cl-old" }), "is critical");
  });

  test("a removal promises only what the token and the serving agent can know", async () => {
    for (const node of ["cl-seen", "cl-unseen"]) await register(node, { Service: "cl-two" }, "passing");
    const rules = 'service "cl-two" { policy = "write" } node "cl-seen" { policy = "write" }';
    const page = await open(
      "dc1/services/cl-two/instances/cl-seen/cl-two/health-checks",
      await tokenWith("cl-two", rules),
    );
    await click(page, "Deregister…");
    await shows(page.getByRole("dialog"), "only the instances that your token can read");

    const { follower } = await sharedUiCluster({ hasAcls: true });
    await new ApiCaller({ httpUrl: follower.url }, managementToken).json("PUT agent/service/register", {
      Name: "cl-far",
    });
    const remote = await open("dc1/services/cl-far/instances/s2/cl-far/health-checks");
    await click(remote, "Deregister…");
    await shows(remote, "still returns if it is in its agent's configuration files");
  });

  test("stopping an export says that a wildcard still covers it", async () => {
    await root.json("POST peering/token", { PeerName: "cl-peer" });
    const [, stored = "{}"] =
      /^200 (.*)/su.exec(await root.send("GET config/exported-services/default")) ?? [];
    const { Services = [] } = JSON.parse(stored) as { Services?: object[] };
    const added = ["*", "cl-web"].map((Name) => ({ Name, Consumers: [{ Peer: "cl-peer" }] }));
    await root.json("PUT config", {
      Kind: "exported-services",
      Name: "default",
      Services: [...Services, ...added],
    });
    const page = await open("dc1/peers/cl-peer/exported-services");
    await page
      .getByRole("row", { name: /cl-web/u })
      .getByRole("button", { name: "Stop…" })
      .click();
    await shows(page, "keeps its access, because * is also exported");
  });
});
