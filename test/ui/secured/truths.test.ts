/** Pages say only what their data proves, and warn before a change whose effect they do not show. */
import { beforeAll, expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import type { Locator, Page } from "playwright-core";
import { anonymousId } from "../../../src/domain/well-known-names.ts";
import { ApiCaller } from "../../support/api-caller.ts";
import { accessibilityViolations, describeInBrowser, followLink, openPage } from "../../support/browser.ts";
import { loseNextReply } from "../../support/lost-replies.ts";
import { managementToken, sharedUiCluster } from "../../support/ui-cluster.ts";

const shows = (within: Page | Locator, text: string | RegExp): Promise<void> =>
  within.getByText(text).first().waitFor();
const click = (page: Page, name: string): Promise<void> =>
  page.getByRole("button", { name, exact: true }).last().click();

let root: ApiCaller;
let ui: string;

function describeOnCluster(name: string, tests: () => void): void {
  describeInBrowser(name, () => {
    beforeAll(async () => {
      const cluster = await sharedUiCluster({ hasAcls: true });
      root = new ApiCaller(cluster, managementToken);
      ui = `${cluster.httpUrl}/ui`;
    });
    tests();
  });
}

async function open(path: string, token = managementToken): Promise<Page> {
  return (await openPage(`${ui}/${path}`, { token })).page;
}

function register(
  Node: string,
  Service: { readonly Service: string } & object,
  Status = "passing",
): Promise<unknown> {
  const Check = { CheckID: Service.Service, Name: "probe", ServiceID: Service.Service, Status };
  return root.json("PUT catalog/register", { Node, Address: "192.0.2.9", Service, Check });
}

async function createMethod(Name: string): Promise<void> {
  const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const Config = { JWTValidationPubKeys: [publicKey.export({ type: "spki", format: "pem" })] };
  await root.json("PUT acl/auth-method", { Name, Type: "jwt", Config });
}

describeOnCluster("a missing object", () => {
  test("is not the token `self`", async () => {
    const page = await open("dc1/acls/tokens/self");
    await shows(page, /^AccessorID$|Token not found/u);
    expect(await page.locator("main").innerText()).not.toContain("Token not found");
  });

  test("is absent only if the token could have read it", async () => {
    await register("tr-seen", { Service: "tr-web" });
    await register("tr-unseen", { Service: "tr-web" });
    const Rules = 'service "tr-web" { policy = "read" } node_prefix "tr-seen" { policy = "read" }';
    await root.json("PUT acl/policy", { Name: "tr-reader", Rules });
    const { token } = await root.withNewToken({ Policies: [{ Name: "tr-reader" }] });

    const page = await open("dc1/nodes/tr-unseen", token);
    await shows(page, "Not found, or hidden from this token.");
    await shows(page, 'node "tr-unseen"');
    expect(await accessibilityViolations(page)).toEqual([]);
    await followLink(page, `${ui}/dc1/nodes/tr-seen-not`);
    await shows(page, "not found in the catalog");
    await followLink(page, `${ui}/dc1/services/tr-web/instances/tr-unseen/tr-web/health-checks`);
    await shows(page.locator("[data-state=hidden]"), "requires node:read.");
    await followLink(page, `${ui}/dc1/services/tr-web/instances/tr-seen/other/health-checks`);
    await shows(page, "Instance not found.");
  });

  test("leaves the hint for a first service to a token that may not read nodes", async () => {
    await root.json("PUT namespace", { Name: "tr-empty" });
    const Rules = 'service_prefix "" { policy = "write" }';
    const { ID } = await root.json("PUT acl/policy?ns=tr-empty", { Name: "tr-team", Rules });
    const token = await root.json<{ SecretID: string }>("PUT acl/token?ns=tr-empty", { Policies: [{ ID }] });

    const page = await open("~tr-empty/dc1/services", token.SecretID);
    await shows(page, "Nothing here is visible to this token.");
    const shown = await page.locator("main").innerText();
    expect(shown).toContain("services register");
    expect(shown).not.toContain("No services are registered.");
  });

  test("offers all rules that it needs, none of which denies", async () => {
    await register("tr-far", { Service: "tr-shy" });
    const Sources = [{ Name: "web", Action: "deny" }];
    await root.json("PUT config", { Kind: "service-intentions", Name: "tr-shy", Sources });
    const { ID } = await root.json("PUT acl/policy", {
      Name: "tr-growing",
      Rules: 'key "a" { policy = "read" }',
    });
    const { token } = await root.withNewToken({ Policies: [{ ID }] });
    const page = await open("dc1/intentions/:default:web::default:tr-shy", token);
    const advice = page.locator(".missing-rule");
    await shows(advice, 'service "tr-shy" { policy = "read", intentions = "read" }');
    expect((await page.locator("main").innerText()).match(/Permission denied/gu)).toHaveLength(1);

    await followLink(page, `${ui}/dc1/services/tr-shy/instances`);
    await shows(advice, "node_prefix");
    const Rules = (await advice.innerText()).match(/^\w+ ".*\}/gmu)?.join("\n");
    await root.json(`PUT acl/policy/${ID}`, { Name: "tr-growing", Rules });
    await page.reload();
    await shows(page, "tr-far");
  });

  test("that is a node takes its services off its open page", async () => {
    await register("tr-gone", { Service: "tr-orphan" });
    const page = await open("dc1/nodes/tr-gone/service-instances");
    await shows(page, "tr-orphan");
    await root.json("PUT catalog/deregister", { Node: "tr-gone" });
    await shows(page, "not found in the catalog");
    expect(await page.getByText(/tr-orphan|Deregister…/u).count()).toBe(0);
  });

  test("with a malformed ID is not found", async () => {
    const page = await open("dc1/more");
    for (const path of ["acls/tokens/x", "queries/x", "acls/policies/x", "more", "acls/roles/x"]) {
      await followLink(page, `${ui}/dc1/${path}`);
      await shows(page.locator("main"), path === "more" ? "More" : /not found/iu);
      expect(await page.getByText(/HTTP 500|Not used/u).count()).toBe(0);
    }
  });

  test("that is a namespace invites no writes, and the login links out of it", async () => {
    await root.json("PUT namespace", { Name: "tr-team" });
    const page = await open("~tr-team/dc1/acls/roles");
    await shows(page, "New role");
    await root.json("DELETE namespace/tr-team");
    await shows(page, "Nothing can be written to it.");
    expect(await page.getByText("New role").count()).toBe(0);

    await page.getByText("Logged in", { exact: true }).click();
    await page.locator(".account a").first().click();
    await shows(page, "Edit token");
  });
});

describeOnCluster("a deleted namespace", () => {
  test("keeps its page while that has unsaved edits", async () => {
    await root.json("PUT namespace", { Name: "tr-drafts" });
    const page = await open("~tr-drafts/dc1/acls/roles/create");
    const name = page.getByLabel("Name", { exact: true });
    await name.fill("unsaved");
    await root.json("DELETE namespace/tr-drafts");
    await shows(page, "Copy or discard your unsaved edits.");
    expect(await name.inputValue()).toBe("unsaved");
    await name.fill("");
    await shows(page, "All namespaces");
  });
});

describeOnCluster("an object of config sync", () => {
  const warning = "platform manages this with “config sync”";

  test.each([
    ["policy", "policies"],
    ["role", "roles"],
  ])("that is a %s shows its owner, and keeps its mark", async (kind, tab) => {
    const { ID } = await root.json(`PUT acl/${kind}`, {
      Name: "tr-owned",
      Description: "old [managed-by: platform]",
    });
    const page = await open(`dc1/acls/${tab}?q=tr-owned`);
    await page.locator(".tag", { hasText: "managed-by: platform" }).click();
    await shows(page, warning);
    await page.getByLabel("Description").press("End");
    await page.keyboard.type(" and new");
    await click(page, "Save");
    await shows(page, "Saved tr-owned.");
    expect(await root.json(`GET acl/${kind}/${ID}`)).toMatchObject({
      Description: "old and new [managed-by: platform]",
    });
    await click(page, "Delete…");
    await shows(page.getByRole("dialog"), warning);
  });

  test("is released by an empty mark", async () => {
    const Description = "old [managed-by: platform]";
    const { ID } = await root.json("PUT acl/policy", { Name: "tr-released", Description });
    const page = await open(`dc1/acls/policies/${ID}`);
    await page.getByLabel("Description").fill("old [managed-by: ]");
    await click(page, "Save");
    await shows(page, "Saved tr-released.");
    expect(await root.json(`GET acl/policy/${ID}`)).toMatchObject({ Description: "old" });
  });

  test("that is a binding rule does too", async () => {
    await createMethod("tr-synced");
    const rule = { AuthMethod: "tr-synced", BindType: "service", BindName: "web" };
    const { ID } = await root.json("PUT acl/binding-rule", {
      ...rule,
      Description: "old [managed-by: platform]",
    });
    const page = await open("dc1/acls/auth-methods/tr-synced");
    const [row, dialog] = [
      page.getByRole("row", { name: /managed-by: platform/u }),
      page.getByRole("dialog"),
    ];
    await row.getByRole("button").first().click();
    await shows(dialog, warning);
    await dialog.getByLabel("Description").fill("new");
    await click(page, "Save");
    await shows(row, "new");
    expect(await root.json(`GET acl/binding-rule/${ID}`)).toMatchObject({
      Description: "new [managed-by: platform]",
    });
    await row.getByRole("button").last().click();
    await shows(dialog, warning);
  });

  test("that is a config entry does too, and so do its intentions", async () => {
    const Meta = { "managed-by": "platform" };
    const entry = { Kind: "service-intentions", Name: "tr-db", Sources: [{ Name: "web", Action: "deny" }] };
    await root.json("PUT config", { ...entry, Meta });
    const page = await open("dc1/intentions?q=tr-db");
    await page.getByText("managed-by: platform").click();
    await shows(page, warning);

    await followLink(page, `${ui}/dc1/config?q=tr-db`);
    await page.getByText("managed-by: platform").click();
    await click(page, "Edit");
    await shows(page, warning);
    await page.locator("textarea").fill(JSON.stringify(entry).replace("deny", "allow"));
    await shows(page.locator(".line-added"), '"allow"');
    await shows(page.locator(".page-alert"), 'To release the entry, set "managed-by" to ""');
    expect(await page.locator(".line-added", { hasText: "managed-by" }).count()).toBe(
      await page.locator(".line-removed", { hasText: "managed-by" }).count(),
    );
    await click(page, "Save");
    await shows(page, "Saved service-intentions/tr-db.");
    expect(await root.json<object>("GET config/service-intentions/tr-db")).toMatchObject({
      Meta,
      Sources: [{ Action: "allow" }],
    });
  });
});

describeOnCluster("a change of access", () => {
  test("to a role of a binding rule is reviewed, also if it is only a new name", async () => {
    const { ID } = await root.json("PUT acl/role", { Name: "tr-staff" });
    await createMethod("tr-login");
    const page = await open("dc1/acls/auth-methods/tr-login");
    await click(page, "New rule…");
    await page.getByLabel("Bind type").selectOption("role");
    await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("tr-staff");
    await click(page, "Create");
    await shows(page, "Created binding-rule (role tr-staff).");

    await followLink(page, `${ui}/dc1/acls/roles/${ID}`);
    await shows(page, "tr-login binding rule for tr-staff");
    expect(await page.getByText("Not used").count()).toBe(0);
    await page.getByLabel("Name", { exact: true }).fill("tr-crew");
    await click(page, "Save");
    await shows(page.getByRole("dialog"), "If you delete or rename it, their logins lose it");
  });

  test("warns if it reaches the anonymous token or the user's own, and refuses an ambiguous identity", async () => {
    const { ID } = await root.json("PUT acl/policy", { Name: "tr-admin", Rules: 'acl = "write"' });
    const { AccessorID, SecretID } = await root.json("PUT acl/token", { Policies: [{ ID }] });
    const page = await open(`dc1/acls/tokens/${AccessorID}`, SecretID);
    const review = page.getByRole("dialog");
    await click(page, "Remove tr-admin");
    await click(page, "Save");
    await shows(review, "the token that you are logged in with");
    await click(page, "Cancel");

    page.on("dialog", (question) => void question.accept());
    await followLink(page, `${ui}/dc1/acls/policies/${ID}`);
    await shows(page, "the token that you are logged in with");
    await followLink(page, `${ui}/dc1/acls/tokens/${anonymousId}`);
    await page.getByLabel("Service identities").fill("web:dc1, api");
    await click(page, "Save");
    await shows(review, "everyone who can reach an agent without a token");
    await click(page, "Apply");
    await shows(page, "Cannot read the identity “web:dc1,”");
  });
});

describeOnCluster("the mesh", () => {
  test("counts a service as down while its only sidecar fails", async () => {
    const Proxy = { DestinationServiceName: "tr-pay", DestinationServiceID: "tr-pay" };
    const sidecar = { Service: "tr-pay-sidecar-proxy", Kind: "connect-proxy", Port: 1, Proxy };
    await register("tr-1", { Service: "tr-pay" });
    await register("tr-1", sidecar, "critical");
    const page = await open("dc1/services?q=tr-pay");
    await page.getByRole("row", { name: /^tr-pay .*down.*sidecar 1\/1 failing/u }).waitFor();

    await followLink(page, `${ui}/dc1/services/tr-pay/instances`);
    await page.getByText("1/1 failing", { exact: true }).waitFor();
    await register("tr-1", sidecar);
    await shows(page, "1/1 passing");
  });

  test("blames a flapping service, and not its node", async () => {
    for (let turn = 0; turn < 6; turn += 1) {
      await register("tr-steady", { Service: "tr-flap" }, turn % 2 === 0 ? "passing" : "critical");
    }
    const Check = { CheckID: "disk", Name: "disk", Status: "warning" };
    await root.json("PUT catalog/register", { Node: "tr-steady", Address: "192.0.2.9", Check });
    const page = await open("dc1/overview");
    const issueOf = (name: string): Locator =>
      page.locator(".issue", { has: page.locator(".row-link", { hasText: name }) });
    await issueOf("tr-flap").locator(".flapping").waitFor();
    await issueOf("tr-steady").locator(".strip").waitFor();
    expect(await issueOf("tr-steady").locator(".flapping").count()).toBe(0);
    await root.json("PUT catalog/deregister", { Node: "tr-steady" });
  });

  test("warns of a fraction and a mode that have no effect, and blames nobody for a lost response", async () => {
    const entry = { Kind: "service-defaults", Name: "tr-api" };
    await root.json("PUT config", entry);
    const page = await open("dc1/config/service-defaults/tr-api?edit=1");
    await page
      .locator("textarea")
      .fill(JSON.stringify({ ...entry, MaxInboundConnections: 1.5, MeshGateway: { Mode: "locl" } }));
    await shows(page, "drops the fraction of MaxInboundConnections.");
    await shows(page, "“locl” is not a mesh gateway mode.");

    await loseNextReply(page, (request) => request.url().includes("/v1/config"));
    await click(page, "Save");
    await shows(page, "This has changed, possibly by your earlier attempt:");
    expect(await page.getByText(/someone else|You both/iu).count()).toBe(0);
  });
});
