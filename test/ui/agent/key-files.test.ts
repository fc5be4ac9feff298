/** Browser tests of what the Key/Value page keeps when it rewrites, exports and imports keys. */
import { expect, test } from "bun:test";
import { readFile } from "node:fs/promises";
import type { FileChooser, Page } from "playwright-core";
import { describeInBrowser, followLink, openPage } from "../../support/browser.ts";
import { sharedUiCluster } from "../../support/ui-cluster.ts";

const click = (page: Page, name: string): Promise<void> =>
  page.getByRole("button", { name, exact: true }).first().click();

async function chooseAction(page: Page, name: string): Promise<void> {
  await page.getByText("Folder actions").click();
  await click(page, name);
}

describeInBrowser("files of keys", () => {
  test("a save, an export and an import keep the expiry time, although the browser's clock is past it", async () => {
    const { httpUrl } = await sharedUiCluster();
    const url = `${httpUrl}/v1/kv/skew/a`;
    const readExpiry = async (): Promise<number> =>
      Date.parse(JSON.parse(await (await fetch(url)).text())[0].ExpiresAt);
    await fetch(`${url}?ttl=1h`, { method: "PUT", body: "old" });
    const expiresAtMs = await readExpiry();

    const { page, problems } = await openPage(`${httpUrl}/ui/dc1/kv/skew/a/edit?do=write`);
    await page.locator(".cm-content").fill("new");
    await page.evaluate("{ const now = Date.now; Date.now = () => now() + 7200000; } undefined");
    await click(page, "Save");
    await click(page, "Save changes");
    await page.getByText("Saved at").waitFor();

    await followLink(page, `${httpUrl}/ui/dc1/kv/skew/`);
    const [download] = await Promise.all([page.waitForEvent("download"), chooseAction(page, "Export JSON")]);
    const buffer = await readFile(await download.path());
    await fetch(url, { method: "DELETE" });

    await chooseAction(page, "Import…");
    await page
      .locator("dialog [type=file]")
      .setInputFiles({ name: "a.json", mimeType: "application/json", buffer });
    await click(page, "Import 1 key");
    await page.getByText("Imported 1 key").waitFor();

    expect(Math.abs((await readExpiry()) - expiresAtMs)).toBeLessThan(30_000);
    expect(problems).toEqual([]);
  });

  test("a value's file is loaded although its picker hides the page, as on a phone", async () => {
    const { httpUrl } = await sharedUiCluster();
    await fetch(`${httpUrl}/v1/kv/picked`, { method: "PUT", body: "stored" });
    const { page, problems } = await openPage(`${httpUrl}/ui/dc1/kv/picked/edit?do=write`);
    // Without a shared worker, a hidden tab drops its values at once.
    await page.addInitScript("delete window.SharedWorker");
    await page.reload();
    const editor = page.locator(".cm-content");
    const setVisibility = (value: string): Promise<unknown> =>
      page.evaluate(`Object.defineProperty(document, "visibilityState", { value: "${value}", configurable: true });
        document.dispatchEvent(new Event("visibilitychange"))`);
    const openPicker = async (): Promise<FileChooser> => {
      const [picker] = await Promise.all([page.waitForEvent("filechooser"), click(page, "Load file…")]);
      await setVisibility("hidden");
      return picker;
    };

    await (await openPicker()).element().dispatchEvent("cancel");
    await editor.waitFor({ state: "detached" });
    await setVisibility("visible");

    const picker = await openPicker();
    await picker.setFiles({ name: "value", mimeType: "text/plain", buffer: Buffer.from("chosen") });
    await setVisibility("visible");
    await editor.getByText("chosen").waitFor();
    expect(problems).toEqual([]);
  });

  test("an export and a rename name the folder in which ACLs hide keys", async () => {
    const { httpUrl } = await sharedUiCluster();
    await fetch(`${httpUrl}/v1/kv/partly/a`, { method: "PUT", body: "a" });
    const { page, problems } = await openPage(`${httpUrl}/ui/dc1/kv/partly/`);
    await page.route(/[?&]items/u, async (route) =>
      route.fulfill({
        body: await (await fetch(route.request().url())).text(),
        headers: { "X-Consul-Results-Filtered-By-ACLs": "true" },
      }),
    );

    await chooseAction(page, "Export JSON");
    await page.getByText("The export may be incomplete: ACLs may hide keys under partly/").waitFor();

    await click(page, "Rename…");
    await page.getByRole("dialog").getByText("ACLs may hide keys under partly/").waitFor();
    expect(problems).toEqual([]);
  });
});
