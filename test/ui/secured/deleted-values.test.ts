/** A deleted or purged value leaves every tab: its page, its editors and their undo, its toasts and its storage. */
import { beforeAll, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { until } from "../../../src/runtime/testing/until.ts";
import { ApiCaller } from "../../support/api-caller.ts";
import { describeInBrowser, followLink, openPage } from "../../support/browser.ts";
import { prolongUndo } from "../../support/lost-replies.ts";
import { managementToken as token, sharedUiCluster } from "../../support/ui-cluster.ts";

/** Its length is a multiple of three, so its base64 also begins that of a longer value. */
const marker = "MARKER123";

let url: string;
let root: ApiCaller;

const click = (page: Page, name: string): Promise<void> =>
  page.getByRole("button", { name, exact: true }).last().click();
const see = (page: Page, text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();
const editorOf = (page: Page) => page.locator(".cm-content");

async function open(path: string): Promise<Page> {
  return (await openPage(`${url}/ui/dc1/${path}`, { token })).page;
}

/** `ApiCaller` would send the value as JSON. */
async function put(key: string, body: string): Promise<void> {
  const reply = await fetch(`${url}/v1/kv/${key}`, {
    method: "PUT",
    body,
    headers: { "X-Consul-Token": token },
  });
  expect(reply.status).toBe(200);
}

/** Searches the document, the fields, the shadow roots of editors, and both storages. */
async function hasMarker(page: Page): Promise<boolean> {
  const contents = await page.evaluate<string>(`JSON.stringify([
    document.documentElement.outerHTML,
    [...document.querySelectorAll("*")].map((one) => [one.value, one.shadowRoot?.textContent]),
    sessionStorage,
    localStorage,
  ])`);
  return contents.includes(marker) || contents.includes(btoa(marker));
}

async function untilMarker(pages: Readonly<Record<string, Page>>, isWanted: boolean): Promise<void> {
  for (const [name, page] of Object.entries(pages)) {
    await until(`${name} has the marker: ${isWanted}`, async () => (await hasMarker(page)) === isWanted);
  }
}

async function undoAll(page: Page): Promise<string | null> {
  for (let count = 0; count < 3; count += 1) await editorOf(page).press("Control+z");
  return editorOf(page).textContent();
}

describeInBrowser("a deleted value", () => {
  beforeAll(async () => {
    url = (await sharedUiCluster({ hasAcls: true })).httpUrl;
    root = new ApiCaller({ httpUrl: url }, token);
  });

  test("leaves every tab with the default settings", async () => {
    await put("planted/entry", marker);
    const pages = {
      page: await open("kv/planted/entry/edit"),
      editor: await open("kv/planted/entry/edit?do=write"),
      folder: await open("kv/planted/"),
      watch: await open(`watch?path=${encodeURIComponent("/v1/kv/planted/entry?raw")}`),
    };
    await editorOf(pages.editor).waitFor();
    await untilMarker(pages, true);

    await root.json("DELETE kv/planted/entry");

    await see(pages.page, "Key not found:");
    await see(pages.editor, "This key was deleted.");
    await untilMarker(pages, false);
    expect(await undoAll(pages.editor)).toBe("");
  });

  test("leaves drafts, the undo and Restore with a purge, which names the edits that it keeps", async () => {
    await root.json("PUT kv-history/rule", { Prefix: "purged/" });
    for (const key of ["edited", "replaced", "row"]) await put(`purged/${key}`, marker);
    const editor = await open("kv/purged/edited/edit?do=write");
    await editorOf(editor).getByText(marker).waitFor();
    await editorOf(editor).fill("mine");

    const saved = await open("kv/purged/replaced/edit?do=write");
    await editorOf(saved).getByText(marker).waitFor();
    await editorOf(saved).fill("harmless");
    for (const name of ["Save", "Save changes"]) await click(saved, name);
    await see(saved, "Saved at");

    // This tab leaves both kinds of drafts in its storage, and then deletes a key.
    const deleter = await open("kv/purged/");
    await deleter.getByLabel("Value of row", { exact: true }).fill("typed");
    await followLink(deleter, `${url}/ui/dc1/kv/purged/edited/edit?do=write`);
    await editorOf(deleter).fill("draft");
    await followLink(deleter, `${url}/ui/dc1/kv/purged/row/edit`);
    await prolongUndo(deleter);
    for (const name of ["Delete…", "Delete"]) await click(deleter, name);
    const restore = deleter.getByRole("button", { name: "Restore", exact: true });
    await restore.waitFor();
    await root.json("DELETE kv/purged/edited");
    await untilMarker({ editor, deleter }, true);

    const noticed = saved.waitForResponse(
      async (reply) =>
        /[?&]versions\b/u.test(reply.url()) && ((await reply.json()) as unknown[]).length === 1,
    );
    await root.json("PUT kv-history/purge?key=purged/&recurse");

    await restore.waitFor({ state: "detached" });
    await untilMarker({ editor, deleter }, false);
    for (const key of ["edited", "row"])
      await see(deleter, new RegExp(`unsaved edits of .*purged/${key}`, "u"));
    expect(await deleter.evaluate("JSON.stringify(sessionStorage)")).toMatch(/typed/u);
    await see(editor, "Your unsaved edits may still contain it.");
    expect(await undoAll(editor)).toBe("mine");
    await noticed;
    expect(await undoAll(saved)).toBe("harmless");
  });

  test("is not blamed when a new key is renamed after Keep mine", async () => {
    await put("taken", "theirs");
    const page = await open("kv/create?key=taken");
    await editorOf(page).fill("mine");
    for (const name of ["Save", "Keep mine"]) await click(page, name);
    await page.getByLabel("Key", { exact: true }).fill("free");
    await click(page, "Save");
    await root.until("GET kv/free?raw", /^200 mine$/u);
  });
});
