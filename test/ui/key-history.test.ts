/** Browser tests for a key history that keeps values only where an operator has asked, with ACLs. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { Locator, Page } from "playwright-core";
import { ApiCaller } from "../support/api-caller.ts";
import { accessibilityViolations, describeInBrowser, followLink, openPage } from "../support/browser.ts";
import { prolongUndo } from "../support/lost-replies.ts";
import { managementToken, startUiCluster, type UiCluster } from "../support/ui-cluster.ts";

let agent: UiCluster;
let root: ApiCaller;
/** May write all keys, and is no operator. */
let developer: ApiCaller;

const urlOf = (path: string): string => `${agent.httpUrl}/ui/dc1/${path}`;
const open = (path: string, { token } = root): ReturnType<typeof openPage> =>
  openPage(urlOf(path), { token });
const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole("button", { name, exact: true });

async function write(key: string, ...values: readonly string[]): Promise<void> {
  for (const value of values) await root.json(`PUT kv/${key}`, value);
}

async function fill(prefix: string, count: number, valueBytes: number): Promise<void> {
  const Value = btoa("x".repeat(valueBytes));
  const lines = Array.from({ length: count }, (_, at) =>
    JSON.stringify({ Verb: "set", Key: prefix + at, Value }),
  );
  const request = { method: "PUT", body: lines.join("\n"), headers: { "X-Consul-Token": managementToken } };
  expect((await fetch(`${agent.httpUrl}/v1/kv-batch`, request)).status).toBe(200);
}

/** Opens the deletion's dialog of the page's key or folder. */
async function askToDelete(page: Page, path: string): Promise<Locator> {
  await followLink(page, urlOf(path));
  if (path.endsWith("/")) await page.locator("main summary", { hasText: "Folder actions" }).first().click();
  await page
    .getByRole("button", { name: /^Delete.*…$/u })
    .first()
    .click();
  return page.getByRole("dialog");
}

describeInBrowser("a key history without values", () => {
  beforeAll(async () => {
    agent = await startUiCluster({ hasAcls: true });
    root = new ApiCaller(agent, managementToken);
    await root.json("PUT acl/policy", { Name: "keys", Rules: 'key_prefix "" { policy = "write" }' });
    developer = await root.withNewToken({ Policies: [{ Name: "keys" }] });
  });
  afterAll(() => agent[Symbol.asyncDispose]());

  test("lists a change without an empty value, until the button turns values on", async () => {
    await write("app/color", "red", "green");
    const { page, problems } = await open("kv/app/color/edit?view=history");
    const unkept = page.getByRole("row", { name: /Value not kept/u });
    await page.getByText(/The value of version \d+ was not kept/u).waitFor();
    expect(await unkept.innerText()).not.toMatch(/0 B|Restore/u);
    expect(await page.locator(".comparison").count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);

    await button(page, "Keep earlier values…").click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("each key that begins with “app/”").waitFor();
    expect(await dialog.innerText()).toContain("Every reader of these keys, and every backup, will get");
    expect(await accessibilityViolations(page)).toEqual([]);
    await button(dialog, "Keep values").click();
    await button(page, "Keep earlier values…").waitFor({ state: "detached" });

    await write("app/color", "blue");
    await page.locator("del").getByText("green").waitFor();
    expect([await unkept.count(), await page.getByLabel("Restore version").count()]).toEqual([1, 1]);
    expect(problems).toEqual([]);
  });

  test("the button leaves an operator's rule as it is, and needs operator:write", async () => {
    await root.json("PUT kv-history/rule", { Prefix: "long/", MaxVersions: 100 });
    await write("plain/key", "one");
    const { page } = await open("kv/plain/key/edit?view=history");
    await button(page, "Keep earlier values…").click();
    await page.getByLabel("Prefix").fill("long/part/");
    await page.getByText("A rule already keeps the values").waitFor();
    expect(await button(page, "Keep values").isDisabled()).toBe(true);

    const other = await open("kv/plain/key/edit?view=history", developer);
    await other.page.getByText("Keeping them needs operator:write.").waitFor();
    expect(await button(other.page, "Keep earlier values…").isDisabled()).toBe(true);
  });

  test("Activity names the author of a change, and shows no difference", async () => {
    await write("feed/pool", "fifty", "two");
    const { page, problems } = await open("activity?q=feed");
    await button(page, "Difference").first().click();
    await page.getByText("Value not kept").waitFor();
    await button(page, "Keep earlier values…").waitFor();
    expect(await page.locator(".comparison").count()).toBe(0);
    await followLink(page, urlOf("kv/feed/pool/edit"));
    await page.getByText(/changed .* by Initial Management Token/u).waitFor();
    expect(problems).toEqual([]);
  });

  test("a deletion's dialog says which values get no copy", async () => {
    await root.json("PUT kv-history/rule", { Prefix: "mixed/kept/" });
    for (const key of ["kept/a", "kept/b", "lost"]) await write(`mixed/${key}`, "1");
    const { page, problems } = await open("kv");
    for (const [path, warning] of [
      ["kv/mixed/lost/edit", "keeps no copy of this value."],
      ["kv/mixed/", "keeps no copy of 1 of these 3 values."],
    ] as const) {
      const dialog = await askToDelete(page, path);
      await dialog.getByText(warning).waitFor();
      await button(dialog, "Cancel").click();
    }
    expect(problems).toEqual([]);

    const other = await open("kv", developer);
    await (await askToDelete(other.page, "kv/mixed/")).getByText("unless an operator has asked").waitFor();
  });

  test("Recently deleted offers only what it can restore, and counts the keys that it has lost", async () => {
    await root.json("PUT kv-history/rule", { Prefix: "shop/kept/", MaxBytes: 20_000 });
    await write("shop/token", "1");
    for (let at = 0; at < 6; at += 1) await write(`shop/kept/${at}`, "x".repeat(4_000));
    await root.json("DELETE kv/shop/?recurse");
    const { length: restorable } = await root.json<unknown[]>("GET kv/shop/?deleted");
    expect(restorable).toBeWithin(1, 6);

    const { page, problems } = await open("kv/shop/?view=deleted");
    await page.getByRole("row", { name: /^token .*Value not kept/u }).waitFor();
    expect(await page.getByLabel(/^Restore shop/u).count()).toBe(restorable);
    expect(await page.locator("main .page-alert").innerText()).toStartWith(`${6 - restorable} more key`);
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(problems).toEqual([]);
  });

  test("a restore is refused once its value has been erased", async () => {
    await root.json("PUT kv-history/rule", { Prefix: "erased/" });
    await write("erased/entry", "first", "second");
    const { page } = await open("kv/erased/entry/edit?view=history");
    await page.getByLabel("Restore version").click();
    const dialog = page.getByRole("dialog");
    await dialog.locator("ins", { hasText: "first" }).waitFor();

    await root.json("PUT kv-history/rule", { Prefix: "erased/", MaxVersions: 0, ListsChanges: true });
    await dialog.getByText("This version is no longer retained.").waitFor();
    expect(await button(dialog, "Restore").isDisabled()).toBe(true);
    expect(await page.content()).not.toContain('"first"');
  });

  test("a folder's deletion is one change, which the CLI and one button bring back", async () => {
    await root.json("PUT kv-history/rule", { Prefix: "bulk/" });
    await fill("bulk/", 200, 10);
    const { page, problems } = await open("kv");
    const dialog = await askToDelete(page, "kv/bulk/");
    await dialog.getByText("200 keys").waitFor();
    expect(await dialog.locator(".page-alert").count()).toBe(0);
    await write("bulk/7", "changed");
    await write("bulk/uncounted", "new");
    await button(dialog, "Delete").click();
    await dialog.getByText("bulk/7: Someone else changed it").waitFor();
    await button(dialog, "Close").click();
    expect(await root.json<string[]>("GET kv/bulk/?keys")).toEqual(["bulk/7", "bulk/uncounted"]);

    expect(
      (await agent.client.cli("kv", "revert", `-token=${managementToken}`, "-deleted", "bulk/")).code,
    ).toBe(0);
    expect(await root.json<string[]>("GET kv/bulk/?keys")).toHaveLength(201);

    await root.json("DELETE kv/bulk/?recurse");
    await followLink(page, urlOf("kv/bulk/?view=deleted"));
    await button(page, "Restore last deletion…").click();
    await dialog.getByText("Restores 201 of the 201 keys").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await write("bulk/7", "again");
    await button(dialog, "Restore").click();
    await page.locator(".notice").getByText("Restored 200 of 201 keys.").waitFor();
    await page.getByText("has changed: bulk/7").waitFor();
    expect(await root.json<string[]>("GET kv/bulk/?keys")).toHaveLength(201);
    expect(problems).toEqual([]);
  });

  test("a folder's deletion skips the names that are not UTF-8, although they read alike", async () => {
    await fill("gbk/", 70, 1);
    for (const name of ["%C4%E3", "%BA%C3"]) await write(`gbk/${name}`, "x");
    const dialog = await askToDelete((await open("kv")).page, "kv/gbk/");
    await dialog.getByText("72 keys").waitFor();
    await button(dialog, "Delete").click();
    await dialog.getByText(/70 of 72 done|two operations/u).waitFor();
    expect(await root.json<string[]>("GET kv/gbk/?keys")).toHaveLength(2);
  });

  test("a folder's deletion uploads each key at most three times, however many are refused", async () => {
    for (const [folder, count] of Object.entries({ a: 120, fixed: 1_000, z: 120 })) {
      await fill(`partly/${folder}/`, count, 1);
    }
    const Rules = 'key_prefix "" { policy = "write" } key_prefix "partly/fixed/" { policy = "read" }';
    await root.json("PUT acl/policy", { Name: "partly", Rules });
    const { page } = await open("kv", await root.withNewToken({ Policies: [{ Name: "partly" }] }));
    const dialog = await askToDelete(page, "kv/partly/");
    await dialog.getByText("1,240 keys").waitFor();

    const keysSent: string[] = [];
    let writeCount = 0;
    await page.route("**/v1/kv-batch*", async (route) => {
      keysSent.push(
        ...(route
          .request()
          .postData()
          ?.match(/(?<="delete-cas","Key":")[^"]+/gu) ?? []),
      );
      const response = await route.fetch();
      if (response.ok()) writeCount += 1;
      await route.fulfill({ response });
    });
    await button(dialog, "Delete").click();
    await dialog.getByText("240 of 1,240 done").waitFor();

    expect(await dialog.innerText()).toMatch(/1,000 skipped:\s+partly\/fixed\/0: Permission denied/u);
    expect(await root.json<string[]>("GET kv/partly/?keys")).toHaveLength(1_000);
    const uploads = [...Map.groupBy(keysSent, (key) => key).values()].map(({ length }) => length);
    expect([writeCount, Math.max(...uploads)]).toEqual([1, 3]);
  });

  test("an import into another namespace shows the stored value until it is deleted", async () => {
    await root.json("PUT namespace", { Name: "imports" });
    await write("into/a?ns=imports", "stored");
    const { page, problems } = await open("kv/into/");
    await page.locator("main summary", { hasText: "Folder actions" }).first().click();
    await button(page, "Import…").click();
    const dialog = page.getByRole("dialog");
    const buffer = Buffer.from(JSON.stringify([{ key: "into/a", namespace: "imports", value: btoa("new") }]));
    await dialog.locator("[type=file]").setInputFiles({ name: "a.json", mimeType: "text/plain", buffer });
    await dialog.getByLabel("imports").check();
    await dialog.locator("summary", { hasText: "into/a" }).click();
    await dialog.getByText(/From file|has changed meanwhile/u).waitFor();
    expect(await dialog.innerText()).toContain("stored");

    await root.json("DELETE kv/into/a?ns=imports");
    await dialog.getByText("has changed meanwhile").waitFor();
    expect(await dialog.innerText()).not.toContain("stored");
    expect(problems).toEqual([]);
  });

  test("a deletion's dialog says that Consul needs several parts", async () => {
    await fill("parts/", 130, 1);
    const { page } = await open("kv");
    // Responds as an agent with Consul servers does.
    await page.route(/\/v1\/kv-batch|[?&](?:versions|deleted)\b/u, (route) =>
      route.fulfill({ status: 501, body: "requires Proconsul servers" }),
    );
    const dialog = await askToDelete(page, "kv/parts/");
    await dialog.getByText("The deletion needs 3 parts").waitFor();
    await dialog.getByText("keeps no copy of these values.").waitFor();
    await button(dialog, "Delete").click();
    await page.getByText("Deleted 130 keys.").waitFor();
    expect(await root.send("GET kv/parts/?keys")).toStartWith("404 ");
  });

  test.each([
    ["probe", 502],
    ["batch", 413],
  ])("a deletion is offered in parts if a proxy refuses the %s", async (refused, status) => {
    await fill(`${refused}/`, 70, 1);
    const { page } = await open("kv");
    let count = 0;
    await page.route("**/v1/kv-batch*", (route) => {
      count += 1;
      return refused === "batch" && count === 1
        ? route.fallback()
        : route.fulfill({ status, body: "<html>" });
    });
    const dialog = await askToDelete(page, `kv/${refused}/`);
    if (refused === "batch") await button(dialog, "Delete").click();
    await dialog.getByText("The deletion needs 2 parts").waitFor();
    expect(await root.json<string[]>(`GET kv/${refused}/?keys`)).toHaveLength(70);
    await button(dialog, "Delete").click();
    await page.getByText("Deleted 70 keys.").waitFor();
  });

  test("Restore outlasts an eviction and an earlier purge, and reads no list", async () => {
    await root.json("PUT kv-history/rule", { Prefix: "evicted/", MaxBytes: 8_000 });
    await fill("evicted/a/", 4, 1_000);
    await root.json("PUT kv-history/purge?key=evicted/&recurse");
    const { page } = await open("kv");
    const requests: string[] = [];
    page.on("request", (request) => void requests.push(request.url()));
    await prolongUndo(page);
    await button(await askToDelete(page, "kv/evicted/a/"), "Delete").click();
    await button(page, "Restore").waitFor();

    await fill("evicted/b/", 8, 1_000);
    await root.json("DELETE kv/evicted/b/?recurse");
    expect(await root.json<unknown[]>("GET kv/evicted/a/?deleted&all")).toEqual([]);
    await button(page, "Restore").click();
    await page.locator(".notice").getByText("Restored 4 of 4").waitFor();
    expect(requests.filter((url) => /[?&]deleted\b/u.test(url))).toEqual([]);
  });

  test("Restore skips a key that was purged while the deletion's report was open", async () => {
    await fill("report/", 3, 1);
    const { page } = await open("kv");
    await prolongUndo(page);
    const dialog = await askToDelete(page, "kv/report/");
    await dialog.getByText("3 keys").waitFor();
    await write("report/0", "changed");
    const started = page.waitForResponse(/report\/0\?.*versions/u);
    await button(dialog, "Delete").click();
    await dialog.getByText("report/0: Someone else changed it").waitFor();
    await started;

    await root.json("PUT kv-history/purge?key=report/1");
    await button(dialog, "Close").click();
    await button(page, "Restore").click();
    await page.getByText("Its history was purged: report/1").waitFor();
    expect(await root.json<string[]>("GET kv/report/?keys")).toEqual(["report/0", "report/2"]);
  });

  test("a search and a folder do not call hidden keys absent", async () => {
    await write("unseen/key", "value");
    await root.json("PUT acl/policy", { Name: "app", Rules: 'key_prefix "app/" { policy = "read" }' });
    const reader = await root.withNewToken({ Policies: [{ Name: "app" }] });
    const { page } = await open("kv?q=unseen", reader);
    const hidden = page.getByText("Nothing here is visible to this token.").first();
    await hidden.waitFor();
    expect(await page.getByText("No keys match").count()).toBe(0);
    await followLink(page, urlOf("kv/unseen/"));
    await page.getByText('key_prefix "unseen/"').first().waitFor();
    expect(await page.getByText("0 keys").count()).toBe(0);

    await (await open("kv?q=nowhere")).page.getByText("No keys match").waitFor();
  });

  test("a deletion's dialog says that the history cannot hold the values, and the loss is counted", async () => {
    await root.json("PUT kv-history/limits", { MaxTotalBytes: 2 ** 20, Rules: [{ Prefix: "large/" }] });
    await fill("large/", 130, 18 * 1024);
    const { page } = await open("kv");
    const dialog = await askToDelete(page, "kv/large/");
    await dialog.getByText("The history cannot hold these values").waitFor();
    await button(dialog, "Delete").click();
    await page.getByText("Deleted 130 keys.").waitFor();

    const { length: restorable } = await root.json<unknown[]>("GET kv/large/?deleted");
    await followLink(page, urlOf("kv/large/?view=deleted"));
    await page.getByText(`${130 - restorable} more keys were deleted`).waitFor();
    await button(page, "Restore last deletion…").click();
    await dialog.getByText(`no value for ${130 - restorable} keys`).waitFor();
    await button(dialog, "Restore").click();
    await page.locator(".notice").getByText(`Restored ${restorable} of 130 keys.`).waitFor();
  });
});
