/** Browser tests for ACLs: policies, tokens, login and permission errors. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import {
  accessibilityViolations,
  describeInBrowser,
  followLink,
  logIn,
  logOut,
  openPage,
  showPage,
} from "../support/browser.ts";
import { MockOidcProvider } from "../support/mocks/mock-oidc-provider.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { managementToken as secret, startUiCluster, type UiCluster } from "../support/ui-cluster.ts";

const markup = "<img src=x onerror=alert(1)>";
const timeoutMs = 240_000;

describeInBrowser("access control", () => {
  let agent: UiCluster;
  const put = async <T>(path: string, body: unknown): Promise<T> => {
    const reply = await fetch(`${agent.httpUrl}/v1/acl/${path}`, {
      method: "PUT",
      headers: { "X-Consul-Token": secret },
      body: JSON.stringify(body),
    });
    const text = await reply.text();
    expect([path, reply.status, text]).toEqual([path, 200, expect.any(String)]);
    return JSON.parse(text) as T;
  };
  beforeAll(async () => {
    agent = await startUiCluster({ hasAcls: true, ui: { label: { text: "staging", color: "yellow" } } });
  }, timeoutMs);
  afterAll(async () => {
    await agent[Symbol.asyncDispose]();
  });

  test(
    "checks and tests an unsaved policy two clicks from the overview, and reviews a change while a token uses it",
    async () => {
      const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/overview`);
      await logIn(page, secret);
      await page.getByRole("link", { name: "Policies" }).click();
      await page.locator('a[href$="/policies/create"]').click();
      await page.getByLabel("Name").fill("app-reader");
      const rules = page.getByLabel("Rules");
      await rules.fill('key_prefix "app/" {\n  policy = read\n}');
      await page.getByText("Failed to parse ACL rules: At 2:").waitFor();
      expect(await page.locator(".rule-text .is-error").innerText()).toBe("2");
      await rules.fill('key "app/*" { policy = "reed" }');
      await page.getByText('Invalid key policy: Prefix "app/*", Policy "reed"', { exact: true }).waitFor();
      await rules.fill('key "app/*" { policy = "read" }');
      await page.getByText("“*” is no wildcard").waitFor();
      await page.getByLabel("Key, service or node").fill("app/x");
      await page.getByText("Not granted:").waitFor();
      await page.getByLabel("Insert a template…").selectOption("Read keys under a prefix");
      await page.getByText('Allowed by key_prefix "app/" { policy = "read" }').waitFor();
      expect(await accessibilityViolations(page)).toEqual([]);
      await rules.fill('key_prefix "app/" { policy = "read" }');
      await page.getByRole("button", { name: "Create" }).click();
      await page.getByRole("heading", { name: "app-reader" }).waitFor();
      await page.getByText("Not used by any token, role or binding rule.").waitFor();

      await followLink(page, `${agent.httpUrl}/ui/dc1/acls/tokens/create`);
      await page.getByLabel("Description").fill(markup);
      await page.getByLabel("Policies: Add…", { exact: true }).selectOption("app-reader");
      await page.getByRole("button", { name: "Create" }).click();
      await page.getByRole("heading", { name: markup }).waitFor();
      await page.getByLabel("Resource name").fill("app/x");
      await page.getByRole("button", { name: "Test" }).click();
      await page.getByText('key "app/x" { policy = "write" }').waitFor();
      expect(await accessibilityViolations(page)).toEqual([]);
      // The list of facts has the secret only after the user requests it.
      const facts = page.locator(".head-facts code");
      expect(await facts.count()).toBe(1);
      await page.getByRole("button", { name: "Show" }).click();
      await facts.nth(1).waitFor();

      await page.keyboard.press("Control+k");
      await page.getByRole("combobox", { name: "Search" }).fill("app-read");
      await page.getByRole("option", { name: "app-reader policy" }).click();
      await page.getByRole("link", { name: markup }).waitFor();
      await rules.fill('key_prefix "app/" { policy = "deny" }');
      await page.getByRole("button", { name: "Save" }).click();
      const review = page.getByRole("dialog");
      await review.getByText('+ key_prefix "app/" { policy = "deny" }').waitFor();
      await review.getByRole("link", { name: markup }).waitFor();
      await review.getByText("staging").waitFor();
      await page.getByRole("banner").getByText("staging").waitFor();
      expect(await page.title()).toStartWith("[staging] app-reader");
      await review.getByRole("button", { name: "Apply" }).click();
      await page.getByText("Saved").first().waitFor();
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "shows a new token's secret once, and keeps its name and templated policies on save",
    async () => {
      const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/acls/tokens/create`);
      await logIn(page, secret);
      await page.getByLabel("Name", { exact: true }).fill("shop");
      await page.getByLabel("Templated policies: Add…").selectOption("builtin/service");
      await page.getByLabel("Variable of builtin/service").fill("cart");
      await page.getByLabel("Datacenters of builtin/service").pressSequentially("dc1, dc2,");
      await page.getByRole("button", { name: "Create" }).click();
      await page.getByText("Templated policy: builtin/service (cart)").waitFor();
      const shown = page.locator(".banner code");
      const headers = { "X-Consul-Token": await shown.innerText() };
      expect(await accessibilityViolations(page)).toEqual([]);
      await page.getByLabel("Description").fill("edited");
      // The notice of the creation may still say "Saved".
      const saved = page.waitForResponse((response) => response.request().method() === "PUT");
      await page.getByRole("button", { name: "Save" }).click();
      await saved;
      await page.getByText("Saved").first().waitFor();
      expect(await (await fetch(`${agent.httpUrl}/v1/acl/token/self`, { headers })).json()).toMatchObject({
        Name: "shop",
        Description: "edited",
        TemplatedPolicies: [{ TemplateVariables: { Name: "cart" }, Datacenters: ["dc1", "dc2"] }],
      });
      await followLink(page, `${agent.httpUrl}/ui/dc1/acls/tokens`);
      await page.getByText("shop · edited").click();
      await page.getByRole("heading", { name: "shop" }).waitFor();
      expect(await shown.count()).toBe(0);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "keeps the draft when someone else changes the same role",
    async () => {
      const { ID } = await put<{ readonly ID: string }>("role", { Name: "on-call", Description: "first" });
      const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/acls/roles/${ID}`);
      await logIn(page, secret);
      const field = page.getByLabel("Description");
      await field.fill("mine");
      await put(`role/${ID}`, { ID, Name: "on-call", Description: "theirs" });
      await page.getByRole("button", { name: "Save" }).click();
      await page.getByText("Not saved: someone else changed this.").waitFor();
      expect(await field.inputValue()).toBe("mine");
      await page.getByRole("button", { name: "Discard mine" }).click();
      expect(await field.inputValue()).toBe("theirs");
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "shows an intention read-only, with the permission needed to edit it",
    async () => {
      const made = await fetch(`${agent.httpUrl}/v1/connect/intentions/exact?source=web&destination=db`, {
        method: "PUT",
        headers: { "X-Consul-Token": secret },
        body: JSON.stringify({ Action: "allow" }),
      });
      expect(await made.text()).toContain("true");
      const Rules = 'service "db" { policy = "read", intentions = "read" }';
      await put("policy", { Name: "db-reader", Rules });
      const { SecretID } = await put<{ readonly SecretID: string }>("token", {
        Policies: [{ Name: "db-reader" }],
      });
      const path = "ui/dc1/intentions/:default:web::default:db";
      const { page, problems } = await openPage(`${agent.httpUrl}/${path}`);
      await logIn(page, SecretID);
      await page.getByText("allowed").waitFor();
      await page.getByText("This token lacks intention:write.").waitFor();
      await page.getByText('intentions = "write"').waitFor();
      expect(await page.getByRole("button", { name: "Delete…" }).isDisabled()).toBe(true);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "the mesh map shows only what the token may read, and claims no decision that it cannot see",
    async () => {
      const calls = { front: ["back", "vault"], back: [], vault: ["ledger"] };
      for (const [Name, called] of Object.entries(calls)) {
        const Upstreams = called.map((DestinationName, at) => ({
          DestinationName,
          LocalBindPort: 9000 + at,
        }));
        const body = JSON.stringify({
          Name,
          Port: 80,
          Connect: { SidecarService: { Proxy: { Upstreams } } },
        });
        const headers = { "X-Consul-Token": secret };
        const made = await fetch(`${agent.httpUrl}/v1/agent/service/register`, {
          method: "PUT",
          headers,
          body,
        });
        expect(made.status).toBe(200);
      }
      const Rules = ['service_prefix "front"', 'service_prefix "back"', 'node_prefix ""']
        .map((what) => `${what} { policy = "read" }`)
        .join("\n");
      await put("policy", { Name: "map-reader", Rules });
      const { SecretID } = await put<{ readonly SecretID: string }>("token", {
        Policies: [{ Name: "map-reader" }],
      });
      const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/map?view=table`);
      await logIn(page, SecretID);
      const rows = page.getByRole("row");
      await rows.filter({ hasText: "back" }).getByText("denied").waitFor();
      await rows.filter({ hasText: "vault" }).getByText("unknown").waitFor();
      await page.getByText("Some results are hidden by ACLs.").waitFor();
      expect(await page.getByText("ledger").count()).toBe(0);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "warns before the token expires, and stops showing its data as current once it is gone",
    async () => {
      const token = await put<{ readonly AccessorID: string; readonly SecretID: string }>("token", {
        Policies: [{ Name: "global-management" }],
        ExpirationTTL: "4m59s",
      });
      const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/overview`);
      await logIn(page, token.SecretID);
      await page.getByText("Your token is about to expire.").waitFor();
      await page.getByRole("list", { name: "Totals" }).waitFor();
      const headers = { "X-Consul-Token": secret };
      await fetch(`${agent.httpUrl}/v1/acl/token/${token.AccessorID}`, { method: "DELETE", headers });
      await page.getByText("Your token has expired or was deleted.").waitFor();
      await page.getByRole("heading", { name: /^Last known: /u }).waitFor();
      expect(await page.locator(".connection").innerText()).toBe("Token not valid");
      expect(await accessibilityViolations(page)).toEqual([]);
      await logIn(page, secret);
      await page.getByText("Connected", { exact: true }).waitFor();
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "shows the missing rule when permission is denied",
    async () => {
      const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/kv/app/x/edit`);
      await page.getByText("You are not logged in.").waitFor();
      await page.getByText('key "app/x" { policy = "read" }').waitFor();
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "shows the login form without a click, and explains a wrong token",
    async () => {
      const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/overview`);
      const field = page.getByLabel("Token", { exact: true });
      const refusal = page.getByRole("alert").getByText("This token is not valid");
      for (const wrong of ["f0f0f0f0-1111-4222-8333-000000000000", "令牌"]) {
        await field.fill(wrong);
        await field.press("Enter");
        await refusal.waitFor();
        expect(await accessibilityViolations(page)).toEqual([]);
        await page.getByRole("button", { name: "Continue without a token" }).click();
        await page.getByRole("link", { name: "Log in" }).click();
        await page.locator("#login input:focus").waitFor();
      }
      await field.fill(secret);
      await field.press("Enter");
      await page.getByRole("list", { name: "Totals" }).waitFor();
      expect(await field.count()).toBe(0);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "a folder's table edits only the keys that the token may write, and history names their author",
    async () => {
      const Rules = 'key_prefix "mixed/" { policy = "read" } key "mixed/mine" { policy = "write" }';
      await put("policy", { Name: "mixed-keys", Rules });
      const token = await put<{ readonly SecretID: string }>("token", { Policies: [{ Name: "mixed-keys" }] });
      const writer = { Name: "deploy", Policies: [{ Name: "global-management" }] };
      const { SecretID } = await put<{ readonly SecretID: string }>("token", writer);
      const headers = { "X-Consul-Token": SecretID };
      for (const key of ["mine", "theirs"])
        await fetch(`${agent.httpUrl}/v1/kv/mixed/${key}`, { method: "PUT", headers, body: key });
      const versions = await fetch(`${agent.httpUrl}/v1/kv/mixed/theirs?versions`, {
        headers: { "X-Consul-Token": token.SecretID },
      });
      const body = await versions.text();
      expect(JSON.parse(body)).toMatchObject([{ Author: "deploy" }]);
      expect(body).not.toContain(SecretID);
      const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/kv/mixed/`);
      await logIn(page, token.SecretID);
      await page.locator("td > .fixed-value[title*='lacks key:write']").getByText("theirs").waitFor();
      expect(await page.getByLabel("Value of mine").inputValue()).toBe("mine");
      await page.getByRole("row", { name: /^theirs .* by deploy/u }).waitFor();
      await page.getByRole("table").getByRole("link", { name: "theirs" }).click();
      await page.getByText(/changed .* by deploy/u).waitFor();
      await followLink(page, `${agent.httpUrl}/ui/dc1/kv/mixed/theirs/edit?view=history`);
      await page.getByRole("link", { name: "deploy" }).waitFor();
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "logs in with OIDC and logs out",
    async () => {
      using provider = new MockOidcProvider();
      const { page } = await openPage(`${agent.httpUrl}/ui/dc1/acls/auth-methods/~create`);
      await logIn(page, secret);
      const definition = page.getByLabel("Definition (JSON)");
      const first = JSON.parse(await definition.inputValue()) as { readonly Config: object };
      const Config = {
        ...first.Config,
        OIDCDiscoveryURL: provider.url,
        OIDCClientID: provider.clientId,
        OIDCClientSecret: provider.clientSecret,
      };
      await definition.fill(JSON.stringify({ ...first, DisplayName: "Our people", Config }));
      await page.getByRole("button", { name: "Create" }).click();
      await page.getByRole("button", { name: "New rule…" }).click();
      await page.getByLabel("Name", { exact: true }).fill("web");
      await page.getByRole("dialog").getByRole("button", { name: "Create" }).click();
      await page.getByRole("cell", { name: "service web" }).waitFor();
      await page.getByRole("button", { name: "Edit…" }).click();
      await page.getByLabel("Bind type").selectOption("templated-policy");
      await page.getByLabel(/^Templated policy/u).selectOption("builtin/service");
      await page.getByLabel("Name variable").fill("web");
      await page.getByRole("dialog").getByRole("button", { name: "Save" }).click();
      await page.getByRole("cell", { name: "templated-policy builtin/service (web)" }).waitFor();
      expect(await definition.inputValue()).not.toContain(provider.clientSecret);
      await logOut(page);

      await followLink(page, `${agent.httpUrl}/ui/dc1/services`);
      await page.getByText("Log in", { exact: true }).first().click();
      await page.getByRole("button", { name: "Log in with Our people" }).click();
      // The callback page also shows "Logged in", but redirects immediately.
      await page.locator('.frame:has(h1:text-is("Services")) summary:text-is("Logged in")').click();
      expect(page.url()).toBe(`${agent.httpUrl}/ui/dc1/services`);
      await page.getByRole("link", { name: "token created via login" }).waitFor();
      await page.getByRole("button", { name: "Log out" }).click();
      await page.getByText("Log in", { exact: true }).first().waitFor();
      // Logging out destroys the token.
      const tokens = async (): Promise<string> =>
        (
          await fetch(`${agent.httpUrl}/v1/acl/tokens?authmethod=people`, {
            headers: { "X-Consul-Token": secret },
          })
        ).text();
      while ((await tokens()).trim() !== "[]") await page.waitForTimeout(50);
    },
    timeoutMs,
  );

  test(
    "does not call a hidden service or folder empty",
    async () => {
      const { SecretID } = await put<{ readonly SecretID: string }>("token", {});
      const { page } = await openPage(`${agent.httpUrl}/ui/dc1/more`);
      await logIn(page, SecretID);
      await followLink(page, `${agent.httpUrl}/ui/dc1/services/consul`);
      const hidden = page.locator("[data-state=hidden]");
      await hidden.getByText("Seeing all of it requires service:read and node:read.").waitFor();
      await followLink(page, `${agent.httpUrl}/ui/dc1/kv/app/`);
      await hidden.getByText("Seeing all of it requires key:read.").waitFor();
    },
    timeoutMs,
  );

  test(
    "offers a namespace's token only the pages that it can use",
    async () => {
      const root = new ApiCaller(agent, secret);
      await root.json("PUT namespace", { Name: "shop" });
      await root.json("PUT acl/policy?ns=shop", {
        Name: "app",
        Rules: 'key_prefix "app/" { policy = "read" }',
      });
      const { page } = await openPage(`${agent.httpUrl}/ui/dc1/more`);
      const logs = page.locator('nav.bar a[href$="/logs"]');
      const sections = {
        "namespace-management":
          "overview activity services nodes kv sessions map intentions config tokens policies roles auth-methods watch more",
        app: "overview activity kv sessions watch more",
      };
      for (const [Name, expected] of Object.entries(sections)) {
        await logIn(page, (await root.withNewToken({ Namespace: "shop", Policies: [{ Name }] })).token);
        await page.waitForURL(/shop/u);
        await page.getByText("Logged in", { exact: true }).waitFor();
        await logs.waitFor({ state: "detached" });
        const links = await page.locator("nav.bar a").all();
        const paths = await Promise.all(links.map((link) => link.getAttribute("href")));
        expect(paths.map((path) => path?.split("/").findLast(Boolean)).join(" ")).toBe(expected);
        await logOut(page);
        await logs.waitFor({ state: "attached" });
      }
    },
    timeoutMs,
  );
});
