/** Browser tests for the end of a login: other tabs, restored pages, drafts and the token's revocation. */
import { beforeAll, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { until } from "../../../src/runtime/testing/until.ts";
import { ApiCaller } from "../../support/api-caller.ts";
import {
  accessibilityViolations,
  describeInBrowser,
  logIn,
  logOut,
  openPage,
  openPageBeside,
  openPageInNewContext,
} from "../../support/browser.ts";
import { jwtIssuer } from "../../support/jwt-issuer.ts";
import { managementToken, sharedUiCluster } from "../../support/ui-cluster.ts";

const storageOf = (page: Page): Promise<string> =>
  page.evaluate<string>("JSON.stringify([sessionStorage, localStorage])");
const loggedOut = (page: Page): Promise<void> => page.getByRole("link", { name: "Log in" }).waitFor();

async function typeDraft(page: Page, text: string): Promise<void> {
  await page.getByRole("button", { name: "Edit", exact: true }).click();
  await page.locator(".cm-content").fill(text);
}

describeInBrowser("a logout", () => {
  let root: ApiCaller;
  let ui: string;
  let keyUrl: string;
  let newLoginToken: () => Promise<Readonly<Record<string, string>>>;
  beforeAll(async () => {
    const cluster = await sharedUiCluster({ hasAcls: true });
    root = new ApiCaller(cluster, managementToken);
    ui = `${cluster.httpUrl}/ui/dc1`;
    keyUrl = `${ui}/kv/payroll/edit`;
    await root.json("PUT kv/payroll", "confidential");

    const { publicKey, issue } = jwtIssuer();
    const AuthMethod = "signed";
    const Config = { JWTValidationPubKeys: [publicKey], JWTSupportedAlgs: ["ES256"] };
    await root.json("PUT acl/auth-method", { Name: AuthMethod, Type: "jwt", Config });
    await root.json("PUT acl/binding-rule", { AuthMethod, BindType: "service", BindName: "web" });
    const iat = Math.floor(Date.now() / 1000);
    const BearerToken = issue({ iat, exp: iat + 3600 });
    newLoginToken = () => new ApiCaller(cluster).json("POST acl/login", { AuthMethod, BearerToken });
  });

  test("also ends the login in a page that Back restores", async () => {
    const { page } = await openPageInNewContext(keyUrl);
    await logIn(page, managementToken);
    await typeDraft(page, "unsaved");
    await page.evaluate(`addEventListener("pageshow", ({ persisted }) => {
      if (persisted) localStorage.restored = document.body.innerText;
    })`);
    await page.goto(`${ui}/nodes`);
    await logOut(page, { hasDrafts: true });

    // Playwright does not follow a restored page until it has reloaded.
    await page.evaluate("history.back()");
    const devtools = await page.context().newCDPSession(page);
    const read = async (expression: string): Promise<unknown> =>
      (await devtools.send("Runtime.evaluate", { expression })).result.value;
    await until("the key is denied", async () =>
      String(await read("document.body.innerText")).includes("You are not logged in"),
    );
    // The browser had kept the page, and it was empty.
    expect(await read("localStorage.restored")).toBe("");
    expect(await read("JSON.stringify(sessionStorage)")).not.toMatch(/draft|token/u);
  });

  test("reaches every tab, however it logged in, and asks first if another one has a draft", async () => {
    const { page: separate } = await openPageInNewContext(keyUrl);
    const pasted = await root.withNewToken({ Policies: [{ Name: "global-management" }] });
    await logIn(separate, pasted.token);
    const { page: first, problems } = await openPageBeside(separate, keyUrl);
    await logIn(first, managementToken, { isPersistent: true });
    const { page: second } = await openPageBeside(first, keyUrl);
    await typeDraft(second, "unsaved");
    await until("the first tab knows of the draft", async () =>
      (await storageOf(first)).includes("proconsul-unsaved"),
    );
    expect(await first.evaluate("JSON.stringify(localStorage)")).not.toContain(pasted.token);

    const account = first.getByText("Logged in", { exact: true });
    const asked = first.waitForEvent("dialog").then(async (question) => {
      await question.dismiss();
      return question.message();
    });
    await account.click();
    await first.getByRole("button", { name: "Log out" }).click();
    expect(await asked).toContain("discard their unsaved changes?");
    expect(await storageOf(first)).toContain(managementToken);
    await account.click();

    await first.evaluate(`localStorage["proconsul-syntax payroll/"] = "json"`);
    await logOut(first, { hasDrafts: true });

    for (const page of [first, second, separate]) {
      await loggedOut(page);
      await page.getByText("You are not logged in.").waitFor();
      expect(await storageOf(page)).not.toMatch(/draft|token|payroll|unsaved/u);
    }
    expect(await pasted.send("GET acl/token/self")).toStartWith("200 ");
    expect(problems).toEqual([]);
  });

  test("asks for the draft of a tab that shows another site, until that tab discards it", async () => {
    const { page: away } = await openPageInNewContext(keyUrl);
    await logIn(away, managementToken, { isPersistent: true });
    await typeDraft(away, "unsaved");
    await away.goto(new URL("/v1/status/leader", ui).href);

    const { page } = await openPageBeside(away, `${ui}/more`);
    const asked = page.waitForEvent("dialog").then((question) => question.dismiss());
    await page.getByText("Logged in", { exact: true }).click();
    await page.getByRole("button", { name: "Log out" }).click();
    await asked;

    await away.goto(`${keyUrl}?do=write`);
    await away.getByRole("button", { name: /^Discard/u }).click();
    await until("no tab has a draft", async () => !(await storageOf(page)).includes("proconsul-unsaved"));
  });

  test("reaches a duplicated tab, which has its own copy of the token", async () => {
    const { page } = await openPage(keyUrl);
    await logIn(page, managementToken);
    const [copy] = await Promise.all([page.waitForEvent("popup"), page.evaluate("void open(location.href)")]);
    await copy.getByText("confidential").waitFor();
    await logOut(page);
    await loggedOut(copy);
    expect(await storageOf(copy)).not.toContain(managementToken);
    await copy.close();
  });

  test("is not implied by a token's end, which keeps the draft", async () => {
    const token = await root.json("PUT acl/token", { Policies: [{ Name: "global-management" }] });
    const { page } = await openPage(keyUrl);
    await logIn(page, token["SecretID"] ?? "");
    await typeDraft(page, "unsaved");
    await root.json(`DELETE acl/token/${token["AccessorID"]}`);
    await page.locator("#login").waitFor();
    await logIn(page, managementToken);
    await page.reload();
    await page.locator(".cm-content").getByText("unsaved").waitFor();
  });

  test("revokes a token of an auth method, also before the page knows its origin", async () => {
    const { SecretID = "", AccessorID } = await newLoginToken();
    const { page } = await openPage(`${ui}/more`);
    await logIn(page, SecretID);
    await page.route("**/v1/acl/token/self*", () => undefined);
    await page.reload();
    await logOut(page);
    expect(await root.send(`GET acl/token/${AccessorID}`)).toStartWith("403 ");

    // The servers refuse to revoke any other token, which is no failure.
    await page.evaluate(`sessionStorage["proconsul-token"] = "${managementToken}"`);
    await page.reload();
    await logOut(page);
  });

  test("says if the token could not be revoked", async () => {
    const { SecretID = "", AccessorID = "" } = await newLoginToken();
    const { page } = await openPage(`${ui}/more`);
    await logIn(page, SecretID);
    await page.route("**/v1/acl/logout*", (route) =>
      route.fulfill({ status: 500, body: "No cluster leader" }),
    );
    await page.getByText("Logged in", { exact: true }).click();
    await page.getByText("Logged in as").waitFor();
    await page.getByRole("button", { name: "Log out" }).click();

    await page.getByRole("alert").getByText("Your token could not be revoked").waitFor();
    await page.getByText(AccessorID).waitFor();
    expect(await storageOf(page)).not.toContain(SecretID);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Continue" }).click();
    await loggedOut(page);
  });
});
