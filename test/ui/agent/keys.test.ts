/** Browser tests for the Key/Value page. */
import { beforeAll, expect, test } from "bun:test";
import type { Locator, Page } from "playwright-core";
import {
  accessibilityViolations,
  describeInBrowser,
  followLink,
  openPage,
  showPage,
} from "../../support/browser.ts";
import { eventually } from "../../../tools/harness/programs.ts";
import { realClick } from "../../support/real-click.ts";
import { sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole("button", { name, exact: true });
const field = (page: Page, name: string): Locator => page.getByLabel(`Value of ${name}`, { exact: true });

/** Replaces a value in a folder's table, with one click. */
async function retype(page: Page, name: string, text: string): Promise<void> {
  await realClick(field(page, name));
  await page.keyboard.press("Control+a");
  await page.keyboard.insertText(text);
}

describeInBrowser("keys", () => {
  let agent: UiCluster;
  const put = async (path: string, body: string | Uint8Array<ArrayBuffer>): Promise<void> => {
    const reply = await fetch(`${agent.httpUrl}/v1/kv/${path}`, { method: "PUT", body });
    expect((await reply.text()).trim()).toBe("true");
  };
  /** Reads flags as a string, because a double cannot hold them. */
  const stored = async (key: string): Promise<{ readonly Value: string; readonly Flags: string }> => {
    const reply = await (await fetch(`${agent.httpUrl}/v1/kv/${key}`)).text();
    const value = /"Value":"([^"]*)"/u.exec(reply)?.[1] ?? "";
    return {
      Value: Buffer.from(value, "base64").toString(),
      Flags: /"Flags":(\d+)/u.exec(reply)?.[1] ?? "",
    };
  };
  beforeAll(async () => {
    agent = await sharedUiCluster();
    await put("app/web/color", "blue");
    await put("app/%3Cimg%20src=x%20onerror=alert(1)%3E", "<img src=x onerror=alert(2)>");
    await put("bytes", Uint8Array.of(0, 255, 65));
  });

  test("a key opens by URL and updates live", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/kv/app/web/color/edit`);
    await page.getByRole("heading", { name: "color" }).waitFor();
    await page.locator(".output").getByText("blue").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await put("app/web/color", "green");
    await page.locator(".output").getByText("green").waitFor();
    await fetch(`${agent.httpUrl}/v1/kv/app/web/color`, { method: "DELETE" });
    await page.getByText("Removed at").waitFor();
    expect(await page.locator(".output").count()).toBe(0);
    await put("app/web/color", "blue");
    await page.locator(".output").getByText("blue").waitFor();
    expect(problems).toEqual([]);
  });

  test("the tree opens by keyboard, and markup in names and values is escaped", async () => {
    const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/kv`);
    await page.getByRole("treeitem", { name: "app/" }).focus();
    await page.keyboard.press("ArrowRight");
    const hostile = page.getByRole("treeitem", { name: "<img src=x onerror=alert(1)>" });
    await hostile.waitFor();
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await page.locator(".output").getByText("<img src=x onerror=alert(2)>").waitFor();
    expect(problems).toEqual([]);
  });

  test("binary values are shown as hex", async () => {
    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/kv/bytes/edit`);
    await page.getByText("00 ff 41").waitFor();
  });

  test("a missing key links to the nearest folder", async () => {
    const { page } = await showPage(`${agent.httpUrl}/ui/dc1/kv/app/web/none/at/all/edit`);
    await page.getByRole("link", { name: "Go to app/web/" }).click();
    await page.getByRole("heading", { name: "web/" }).waitFor();
  });

  test("a save preserves flags, and concurrent edits can be merged", async () => {
    await put("app/config?flags=18446744073709551615", "one\r\ntwo\r\nthree\r\n");
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/kv/app/config/edit`);
    await page.getByRole("button", { name: "Edit", exact: true }).waitFor();
    await page.keyboard.press("e");
    const editor = page.locator(".cm-content");
    await editor.click();
    await page.keyboard.press("Control+End");
    await page.keyboard.type("four");
    await page.keyboard.press("Control+s");
    await page.getByRole("dialog").locator("ins").first().waitFor();
    await page.keyboard.press("Enter");
    await page.getByText("Saved at").waitFor();
    expect(await stored("app/config")).toEqual({
      Value: "one\r\ntwo\r\nthree\r\nfour",
      Flags: "18446744073709551615",
    });

    await page.keyboard.type("th");
    await page.getByText("Unsaved changes").waitFor();
    await put("app/config?flags=7", "ONE\r\ntwo\r\nthree\r\nfour");
    await page.getByText("Someone else changed this key").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.reload();
    await page.getByRole("button", { name: "Merge" }).click();
    await editor.getByText("ONE").waitFor();
    await page.keyboard.press("Control+s");
    await page.getByRole("dialog").locator("ins").first().waitFor();
    await page.keyboard.press("Enter");
    await page.getByText("Saved at").waitFor();
    expect(await stored("app/config")).toMatchObject({ Value: "ONE\r\ntwo\r\nthree\r\nfourth" });
    expect(problems).toEqual([]);
  });

  test("keys are searched, selected, deleted in bulk and restored", async () => {
    for (const name of ["many/a/port", "many/b/port", "many/b/host"]) await put(name, "1");
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/kv?q=many+port`);
    await page.getByText("2 found").waitFor();
    await page.getByRole("button", { name: "Select" }).click();
    await page.getByRole("treeitem").first().click();
    await page.getByRole("treeitem").last().click();
    await page.getByRole("button", { name: "Delete…" }).click();
    await page.getByRole("dialog").getByText("2 keys").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await page.getByText("Deleted 2 keys").waitFor();
    expect((await stored("many/a/port")).Value).toBe("");
    await put("many/a/port", "new");
    await page.getByRole("button", { name: "Restore" }).click();
    await page.getByText("Restored 1 of 2 keys").waitFor();
    expect((await stored("many/a/port")).Value).toBe("new");
    expect((await stored("many/b/port")).Value).toBe("1");
    // Navigation clears the selection.
    await followLink(page, `${agent.httpUrl}/ui/dc1/kv/many/b/host/edit`);
    await page.getByRole("heading", { name: "host" }).waitFor();
    expect(problems).toEqual([]);
  });

  test("an import previews its changes", async () => {
    await put("import/color", "blue");
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/kv/import/`);
    await page.getByText("Folder actions").click();
    await page.getByRole("button", { name: "Import…" }).click();
    const entries = [
      { key: "import/color", flags: 0, value: btoa("red") },
      { key: "import/size", flags: 3, value: btoa("\u0000\u00ff") },
    ];
    const buffer = Buffer.from(JSON.stringify(entries));
    await page
      .getByLabel("File", { exact: true })
      .setInputFiles({ name: "a.json", mimeType: "application/json", buffer });
    await page.getByText("1 new").waitFor();
    await page.getByText("1 changed").waitFor();
    await page.getByRole("button", { name: "Import 2 keys" }).click();
    await page.getByText("Imported 2 keys").waitFor();
    expect((await stored("import/color")).Value).toBe("red");
    expect((await stored("import/size")).Flags).toBe("3");
    expect(problems).toEqual([]);
  });

  test("a new key accepts a TTL", async () => {
    const { page, problems } = await showPage(`${agent.httpUrl}/ui/dc1/kv/app//create`);
    await page.getByLabel("Key", { exact: true }).fill("app/new/🐢 a?b");
    await page.getByLabel("Expires after").fill("2h");
    await page.locator(".cm-content").fill("slow");
    await page.keyboard.press("Control+s");
    await page.getByRole("heading", { name: "🐢 a?b" }).waitFor();
    await page.getByText("expires in").waitFor();
    expect(problems).toEqual([]);
  });

  const show = (path: string): ReturnType<typeof showPage> => showPage(`${agent.httpUrl}/ui/dc1/kv/${path}`);
  const call = (method: string, path: string, body?: unknown): Promise<Response> =>
    fetch(`${agent.httpUrl}/v1/${path}`, {
      method,
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });

  test("a folder's table saves several values in one transaction, in four clicks", async () => {
    // A session needs the agent's node in the catalog.
    const created = await eventually(
      () => call("PUT", "session/create"),
      ({ ok }) => ok,
    );
    const { ID } = (await created.json()) as { readonly ID: string };
    await put("table/level?flags=18446744073709551615", "info");
    await put("table/lines", "a\r\nb");
    await put("table/logo", Uint8Array.of(0, 255));
    await put("table/huge", "h".repeat(200_000));
    await put(`table/leader?acquire=${ID}`, "web-1");
    await put("table/lease?ttl=1h", "soon");
    await put("table/sub/deep", "d");
    const { page, problems } = await show("app/");
    const reads: string[] = [];
    page.on("request", (request) => reads.push(`${request.url()} ${request.postData()}`));
    await followLink(page, `${agent.httpUrl}/ui/dc1/kv/table/`);
    await retype(page, "level", "debug");
    await retype(page, "lines", "a\nc");
    expect(await page.locator(".folder-table .tag").allTextContents()).toEqual([
      "large value",
      "locked",
      "TTL",
      "binary",
    ]);
    // A row's last change may have loaded by now. That list of versions has no values.
    const valueReads = reads.filter((read) => !read.includes("&versions="));
    expect(valueReads.filter((read) => /recurse|table\/huge|table\/sub/u.test(read))).toEqual([]);
    await realClick(button(page, "Review and save"));
    await page.getByRole("dialog").getByText("Save 2 values?").waitFor();
    expect(await page.locator("del, ins").allTextContents()).toEqual(["info", "debug", "b", "c"]);
    await realClick(button(page, "Save changes"));
    await page.getByText("Saved 2 values").waitFor();
    expect(await stored("table/level")).toEqual({ Value: "debug", Flags: "18446744073709551615" });
    expect((await stored("table/lines")).Value).toBe("a\r\nc");
    expect(reads.filter((read) => read.includes('"Verb":"cas"'))).toHaveLength(1);
    await call("PUT", `session/destroy/${ID}`);
    expect(problems).toEqual([]);
  });

  test("table edits survive paging and a concurrent write, which blocks the save", async () => {
    const keys = Array.from({ length: 60 }, (_, at) => `paged/k${100 + at}`);
    await call(
      "PUT",
      "txn",
      keys.map((Key) => ({ KV: { Verb: "set", Key, Value: btoa("{}") } })),
    );
    const { page, problems } = await show("paged/?page=2");
    await retype(page, "k150", "{broken");
    await button(page, "Previous").click();
    await retype(page, "k100", "[]");
    await put("paged/k100", "[1]");
    await page.getByText("Changed by someone else").waitFor();
    expect(await field(page, "k100").inputValue()).toBe("[]");
    await button(page, "Next").click();
    await page.getByText("51–60 of 60").waitFor();
    expect(await field(page, "k150").inputValue()).toBe("{broken");
    expect(await accessibilityViolations(page)).toEqual([]);
    await field(page, "k150").press("Enter");
    await page.getByText("Invalid JSON.").waitFor();
    expect(await button(page, "Save changes").isDisabled()).toBe(true);
    expect(await accessibilityViolations(page)).toEqual([]);
    await realClick(button(page, "Keep mine"));
    await realClick(button(page, "Save anyway"));
    await page.getByRole("dialog").waitFor({ state: "detached" });
    expect([(await stored("paged/k100")).Value, (await stored("paged/k150")).Value]).toEqual([
      "[]",
      "{broken",
    ]);
    await call("DELETE", "kv/paged/?recurse");
    expect(problems).toEqual([]);
  });

  test("broken YAML is marked and not saved by keyboard alone, and Save follows the editor", async () => {
    await put("syntax/a.yaml", "a: 1\n");
    const { page, problems } = await show("syntax/a.yaml/edit");
    await realClick(button(page, "Edit"));
    await page.locator(".cm-content").press("Control+End");
    await page.keyboard.type("a: 2");
    await page.locator(".cm-lint-marker-error").waitFor();
    for (const key of ["Escape", "Tab", "Enter"]) await page.keyboard.press(key);
    await page.getByRole("dialog").getByText("Map keys must be unique at line 2").waitFor();
    for (const key of ["Control+s", "Enter"]) await page.keyboard.press(key);
    await page.getByRole("dialog").waitFor({ state: "detached" });
    expect((await stored("syntax/a.yaml")).Value).toBe("a: 1\n");
    await realClick(button(page, "Discard"));
    expect(problems).toEqual([]);
  });

  test("JSON is formatted and saved in four clicks, and the editor stays open", async () => {
    await put("syntax/b.json", '{"a":1}');
    const { page } = await show("syntax/b.json/edit");
    for (const name of ["Edit", "Format", "Save", "Save changes"]) await realClick(button(page, name));
    await page.getByText("Saved at").waitFor();
    expect((await stored("syntax/b.json")).Value).toBe('{\n  "a": 1\n}');
  });

  test("keys and folders are renamed, duplicated, copied and exported, and Enter confirms", async () => {
    await put("acts/one/a.json", "1");
    const { page, problems } = await show("acts/one/a.json/edit");
    const act = async (name: string, typed: string): Promise<void> => {
      await realClick(button(page, name));
      await page.getByRole("dialog").waitFor();
      await page.keyboard.type(typed);
      await page.keyboard.press("Enter");
      await page.getByRole("dialog").waitFor({ state: "detached" });
    };
    await act("Rename…", "b");
    await page.getByRole("heading", { name: "b.json" }).waitFor();
    await act("Duplicate…", "");
    await page.getByRole("heading", { name: "b-copy.json" }).waitFor();
    await realClick(page.locator(".crumbs").getByRole("link", { name: "one" }));
    await page.getByRole("heading", { name: "one/" }).waitFor();
    await act("Copy to…", "two");
    await realClick(page.getByLabel("Actions for b-copy.json"));
    await page.locator(".row-menu[open]").getByText("Rename…").waitFor();
    await realClick(button(page.locator(".row-menu[open]"), "Delete…"));
    await realClick(button(page.getByRole("dialog"), "Delete"));
    await page.getByText("Deleted 1 key.").waitFor();
    expect(await (await call("GET", "kv/acts/?keys")).json()).toEqual([
      "acts/one/b.json",
      "acts/two/b-copy.json",
      "acts/two/b.json",
    ]);
    const download = page.waitForEvent("download");
    await realClick(page.getByText("Folder actions"));
    await realClick(button(page, "Export JSON"));
    expect((await download).suggestedFilename()).toBe("one.json");
    expect(problems).toEqual([]);
  });

  test("searching in values can be chosen before typing", async () => {
    await put("find/deep/down", "a-needle");
    const { page } = await show("find/");
    await realClick(page.getByLabel("Include values"));
    await realClick(page.getByLabel("Search keys"));
    await page.keyboard.insertText("a-needle");
    await page.getByText("1 found").waitFor();
    await realClick(page.getByRole("treeitem"));
    await page.getByRole("heading", { name: "down" }).waitFor();
  });

  test("versions are compared, restored after a review, and purged", async () => {
    await call("PUT", "kv-history/rule", { Prefix: "past/" });
    for (const value of ["red", "green", "blue"]) await put("past/color", value);
    const { page, problems } = await show("past/color/edit");
    await realClick(page.getByRole("link", { name: "History" }));
    await page.locator("del").getByText("green").waitFor();
    await realClick(page.getByLabel("Compare from version").last());
    await page.locator("del").getByText("red").waitFor();
    await realClick(page.getByLabel("Compare to version").nth(1));
    await page.locator("ins").getByText("green").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await realClick(page.getByLabel("Restore version").last());
    await page.getByRole("dialog").locator("del", { hasText: "blue" }).waitFor();
    await page.getByRole("dialog").locator("ins", { hasText: "red" }).waitFor();
    expect((await stored("past/color")).Value).toBe("blue");
    await realClick(button(page.getByRole("dialog"), "Restore"));
    await page.getByRole("cell", { name: "Restored" }).waitFor();
    expect((await stored("past/color")).Value).toBe("red");
    await button(page, "Purge history…").click();
    await page.getByText("removes 3 earlier versions").waitFor();
    await realClick(button(page, "Purge"));
    await page.getByText("No earlier version").waitFor();
    expect(await (await call("GET", "kv/past/color?versions")).json()).toHaveLength(1);
    expect(problems).toEqual([]);
  });

  test("folders are filtered, reversed and compared, hits show their line, and secrets stay masked", async () => {
    const values = {
      "env/a/db.yaml": "host: one\npool: zebra",
      "env/b/db.yaml": "host: two\npool: zebra",
      "env/a/password": "hunter2",
      "env/a/same": "1",
      "env/b/same": "1",
    };
    for (const [key, value] of Object.entries(values)) await put(key, value);
    const { page, problems } = await show("env/a/");
    await field(page, "same").waitFor();
    await button(page, "Key").click();
    await page.locator("tbody tr:first-child", { hasText: "same" }).waitFor();
    await page.getByLabel("Filter this folder").fill("PASS");
    await field(page, "same").waitFor({ state: "detached" });
    expect(await page.content()).not.toContain("hunter2");
    await page.getByLabel("Show the hidden value of env/a/password").click();
    await page.locator(".fixed-value", { hasText: "hunter2" }).waitFor();
    await page.getByRole("link", { name: "Compare" }).click();
    await page.getByLabel("Other folder").fill("env/b");
    await page.keyboard.press("Enter");
    await page.getByText("2 keys differ, 1 equal.").waitFor();
    await page.locator("ins", { hasText: "two" }).waitFor();
    expect(await page.content()).not.toContain("hunter2");
    expect(await accessibilityViolations(page)).toEqual([]);
    await followLink(page, `${agent.httpUrl}/ui/dc1/kv?q=zebra&values=1`);
    await page.locator(".key-hits li", { hasText: "env/b/db.yaml" }).getByText("2 pool: zebra").waitFor();
    expect(problems).toEqual([]);
  });

  test("deleting asks first, and the folder restores the deleted key", async () => {
    await call("PUT", "kv-history/rule", { Prefix: "gone/" });
    await put("gone/color", "blue");
    const { page, problems } = await show("gone/color/edit");
    await realClick(button(page, "Delete…"));
    await page.getByText("Delete this key?").waitFor();
    expect((await stored("gone/color")).Value).toBe("blue");
    expect(await page.getByRole("dialog").innerText()).not.toContain("no copy");
    await realClick(button(page, "Delete"));
    await page.getByText("Removed at").waitFor();
    await realClick(page.locator(".crumbs").getByRole("link", { name: "gone" }));
    await realClick(page.getByRole("link", { name: "Recently deleted" }));
    await page.getByLabel("Restore gone/color").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await realClick(page.getByLabel("Restore gone/color"));
    await button(page.getByRole("dialog"), "Restore").click();
    await page.getByText("No recently deleted keys").waitFor();
    expect((await stored("gone/color")).Value).toBe("blue");
    expect(problems).toEqual([]);
  });

  test("deleting refuses a key that has changed since the dialog opened", async () => {
    await put("shared/color", "blue");
    const { page } = await show("shared/color/edit");
    await realClick(button(page, "Delete…"));
    await page.getByText("Delete this key?").waitFor();

    await put("shared/color", "green");
    await page.locator(".output").getByText("green").waitFor();
    await realClick(button(page, "Delete"));

    await page.getByRole("dialog").getByText("someone else changed shared/color").waitFor();
    expect((await stored("shared/color")).Value).toBe("green");
  });

  test("history that is off or unsupported is explained, and the table works without sizes", async () => {
    await call("PUT", "kv-history/limits", { Rules: [{ Prefix: "vault/", MaxVersions: 0 }] });
    await put("vault/secret", "s");
    const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/kv/vault/secret/edit?view=history`);
    await page.getByText("Key history is turned off here").waitFor();
    await call("PUT", "kv-history/limits", { Rules: [] });
    // Responds as an agent with Consul servers does.
    await page.route(/[?&](?:deleted|summary)\b/u, (route) =>
      route.fulfill({ status: 501, body: "requires Proconsul servers" }),
    );
    await realClick(page.locator(".crumbs").getByRole("link", { name: "vault" }));
    await page.getByLabel("Show the hidden value of vault/secret").click();
    expect(await field(page, "secret").inputValue()).toBe("s");
    await realClick(page.getByRole("link", { name: "Recently deleted" }));
    await page.getByText("Key history needs Proconsul agents and servers").waitFor();
    expect(problems).toEqual([]);
  });
});
