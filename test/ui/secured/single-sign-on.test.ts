/** Browser tests for single sign-on, against a provider on loopback. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { ApiCaller } from "../../support/api-caller.ts";
import {
  accessibilityViolations,
  describeInBrowser,
  followLink,
  logIn,
  logOut,
  openPage,
} from "../../support/browser.ts";
import { MockOidcProvider } from "../../support/mocks/mock-oidc-provider.ts";
import { managementToken, sharedUiCluster } from "../../support/ui-cluster.ts";

const choose = (page: Page, name: string): Promise<void> =>
  page.getByRole("button", { name: `Log in with ${name}`, exact: true }).click();
const failure = (page: Page, text: string | RegExp): Promise<void> =>
  page.locator("#login [role=alert]").getByText(text).waitFor();

/** The callback page also shows "Logged in", but has another title. */
const servicesShown = (page: Page): Promise<void> =>
  page.locator('.frame:has(h1:text-is("Services")) summary:text-is("Logged in")').waitFor();

describeInBrowser("single sign-on", () => {
  let provider: MockOidcProvider;
  let root: ApiCaller;
  let ui: string;
  const addMethod = async (
    Name: string,
    { ns = "default", redirect = "oidc/callback", more = {} } = {},
  ): Promise<void> => {
    const Config = {
      OIDCDiscoveryURL: provider.url,
      OIDCClientID: provider.clientId,
      OIDCClientSecret: provider.clientSecret,
      AllowedRedirectURIs: [`${ui}/${redirect}`],
      ClaimMappings: { team: "team" },
    };
    await root.json(`PUT acl/auth-method?ns=${ns}`, { Name, Type: "oidc", Config, ...more });
    const rule = { AuthMethod: Name, Selector: 'value.team == "web"', BindType: "service", BindName: "web" };
    await root.json(`PUT acl/binding-rule?ns=${ns}`, rule);
  };
  beforeAll(async () => {
    provider = new MockOidcProvider();
    const cluster = await sharedUiCluster({ hasAcls: true });
    root = new ApiCaller(cluster, managementToken);
    ui = `${cluster.httpUrl}/ui`;
    await root.json("PUT namespace", { Name: "team" });
    await addMethod("staff");
    await addMethod("misconfigured", { redirect: "elsewhere" });
    await addMethod("staff", { ns: "team" });
    await addMethod("routed", { more: { NamespaceRules: [{ BindNamespace: "team" }] } });
  });
  afterAll(() => provider[Symbol.dispose]());

  test("shows each failure in the login form, and a retry returns to the first page", async () => {
    const start = `${ui}/dc1/services?q=web`;
    const { page } = await openPage(start);
    await choose(page, "misconfigured");
    await failure(page, "unauthorized redirect_uri");

    provider.refusal = "The user cancelled";
    await choose(page, "staff");
    await failure(page, "Login failed. Identity provider error: The user cancelled");
    expect(await accessibilityViolations(page)).toEqual([]);

    provider.refusal = "";
    await choose(page, "staff");
    await failure(page, "Identity provider error: access_denied");

    provider.refusal = undefined;
    provider.claims = { team: "web", aud: "another client" };
    await choose(page, "staff");
    await failure(page, /^Login failed\. .*audience/u);

    provider.claims = { team: "other" };
    await choose(page, "staff");
    await failure(page, "No binding rule");

    provider.claims = { team: "web" };
    await choose(page, "staff");
    await servicesShown(page);
    expect(page.url()).toBe(start);
    expect(await page.getByText("Login failed").count()).toBe(0);
  });

  test("says that it needs storage, while a token works without", async () => {
    const { page, problems } = await openPage(`${ui}/dc1/services`);
    await page.addInitScript(`for (const name of ["localStorage", "sessionStorage", "SharedWorker"]) {
      const refuse = function () { throw new DOMException("Access is denied", "SecurityError"); };
      Object.defineProperty(window, name, name === "SharedWorker" ? { value: refuse } : { get: refuse, configurable: true });
    }`);
    await root.json("PUT kv/unstored", "old");
    await page.reload();
    await choose(page, "staff");
    await failure(page, "needs the browser's storage");

    await logIn(page, managementToken);
    await followLink(page, `${ui}/dc1/kv/unstored/edit`);
    await page.getByRole("button", { name: "Edit", exact: true }).click();
    await page.locator(".cm-content").fill("new");
    for (const name of ["Save", "Save changes"])
      await page.getByRole("button", { name, exact: true }).click();
    await page.getByText("Saved at").waitFor();
    await logOut(page);
    expect(problems).toEqual([]);
  });

  test("a callback without a started login says so", async () => {
    const { page } = await openPage(`${ui}/oidc/callback?code=a&state=b`);
    await failure(page, "No login was started in this tab.");
    expect(page.url()).toBe(`${ui}/dc1/overview`);
  });

  test.each(["staff (team)", "routed"])("works in a namespace, with the method %s", async (name) => {
    provider.claims = { team: "web" };
    const start = `${ui}/~team/dc1/services`;
    const tokens = (): Promise<readonly object[]> => root.json("GET acl/tokens?ns=team");
    const { page } = await openPage(start);
    await page.getByRole("link", { name: "Log in" }).click();
    await page.waitForResponse(/\/v1\/namespaces/u);
    await page.getByLabel("Namespace: team", { exact: true }).waitFor();
    await choose(page, name);
    await servicesShown(page);
    expect(page.url()).toBe(start);
    expect(await tokens()).toHaveLength(1);
    await logOut(page);
    expect(await tokens()).toEqual([]);
  });

  test("a logout in another tab ends it, and revokes its token", async () => {
    provider.claims = { team: "web" };
    const { page } = await openPage(`${ui}/dc1/services`);
    await choose(page, "staff");
    await servicesShown(page);
    const token = await page.evaluate<string>(`sessionStorage["proconsul-token"]`);

    await logOut((await openPage(`${ui}/dc1/more`, { token: managementToken })).page);

    await page.getByRole("link", { name: "Log in", exact: true }).waitFor();
    await new ApiCaller({ httpUrl: new URL(ui).origin }, token).until("GET acl/token/self", /^403 /u);
  });

  test("is offered after the token has ended", async () => {
    provider.claims = { team: "web" };
    const { AccessorID, SecretID = "" } = await root.json("PUT acl/token", {
      Policies: [{ Name: "global-management" }],
    });
    const { page } = await openPage(`${ui}/dc1/services`);
    await logIn(page, SecretID);
    await root.json(`DELETE acl/token/${AccessorID}`);
    await choose(page, "staff");
    await servicesShown(page);
  });
});
