/** Confirmations tell what will happen, and results what did, also after a lost response. */
import { beforeAll, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { ApiCaller } from "../../support/api-caller.ts";
import { describeInBrowser, openPage } from "../../support/browser.ts";
import { hasVerb, loseNextReply, prolongUndo } from "../../support/lost-replies.ts";
import { managementToken, sharedUiCluster } from "../../support/ui-cluster.ts";

const click = (page: Page, name: string): Promise<void> =>
  page.getByRole("button", { name, exact: true }).last().click();
const see = (page: Page, text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();
const unknown = "The outcome is unknown: the change may have been applied.";

let url: string;
let root: ApiCaller;

async function open(path: string, token = managementToken): Promise<Page> {
  const { page } = await openPage(`${url}/ui/${path}`, { token });
  await prolongUndo(page);
  return page;
}

/** `ApiCaller` would send the value as JSON. */
async function put(path: string, body: string): Promise<void> {
  const reply = await fetch(`${url}/v1/kv/${path}`, {
    method: "PUT",
    body,
    headers: { "X-Consul-Token": managementToken },
  });
  expect(reply.status).toBe(200);
}

async function stored(key: string): Promise<Readonly<Record<string, unknown>> | undefined> {
  return (await root.json<readonly Record<string, unknown>[]>(`GET kv/${key}?items`))[0];
}

async function edit(key: string, text: string): Promise<Page> {
  const page = await open(`dc1/kv/${key}/edit?do=write`);
  await page.locator(".cm-content").fill(text);
  await see(page, "Unsaved changes");
  return page;
}

function describeOnCluster(name: string, tests: () => void): void {
  describeInBrowser(name, () => {
    beforeAll(async () => {
      url = (await sharedUiCluster({ hasAcls: true })).httpUrl;
      root = new ApiCaller({ httpUrl: url }, managementToken);
    });
    tests();
  });
}

describeOnCluster("a write whose response is lost", () => {
  test("of a token says so, and a second click shows the first token", async () => {
    const page = await open("dc1/acls/tokens/create");
    await page.getByLabel("Name", { exact: true }).fill("only-once");
    await loseNextReply(page, (request) => request.url().includes("/v1/acl/token"));
    await click(page, "Create");
    await see(page, unknown);
    expect(await page.getByText("Retrying").count()).toBe(0);

    await click(page, "Create");
    await see(page, "Created only-once.");
    const tokens = await root.json<readonly Record<string, string>[]>("GET acl/tokens");
    const created = tokens.filter(({ Name }) => Name === "only-once");
    expect(created).toHaveLength(1);
    await see(page, created[0]?.["SecretID"] ?? "no secret");
  });

  test("of a new key says so, and a second click finds it saved", async () => {
    const page = await open("dc1/kv/create?key=unanswered");
    await page.locator(".cm-content").fill("mine");
    await loseNextReply(page, (request) => request.url().includes("/v1/kv/"));
    await click(page, "Save");
    await see(page, unknown);

    await click(page, "Save");
    await page.getByRole("heading", { name: "unanswered" }).waitFor();
  });

  test("of a deletion names its keys, and its undo names those that stay away", async () => {
    for (const name of "abcde") await put(`dropped/${name}`, name);
    const page = await open("dc1/kv/dropped/");
    await page.getByText("Folder actions").click();
    await page.locator("details[open]").getByRole("button", { name: "Delete…" }).click();
    await loseNextReply(page, hasVerb("delete-cas"));
    await click(page, "Delete");
    await see(page, "The outcome is unknown for 5 keys:");

    await click(page, "Delete");
    await see(page, "Deleted 5 keys.");
    await put("dropped/b", "theirs");
    await loseNextReply(page, hasVerb("cas"));
    await click(page, "Restore");
    await see(page, "Outcome unknown: dropped/a, dropped/c, dropped/d, dropped/e");

    await click(page, "Restore");
    await see(page, "Restored 4 of 5 keys. Already exists: dropped/b");
    expect(await root.send("GET kv/dropped/b?raw")).toBe("200 theirs");
  });

  test("of one key's deletion still offers the undo", async () => {
    await put("single?flags=3&ttl=1h", "kept");
    const page = await open("dc1/kv/single/edit");
    for (const isLost of [false, true]) {
      await click(page, "Delete…");
      if (isLost) {
        await loseNextReply(page, (request) => request.method() === "DELETE");
        await click(page, "Delete");
        await see(page, unknown);
      }
      await click(page, "Delete");
      await see(page, isLost ? "Already gone: single." : "Deleted single.");
      await see(page, "Removed at");

      await click(page, "Restore");
      await page.getByText("Removed at").waitFor({ state: "detached" });
      expect(await stored("single")).toMatchObject({
        Value: btoa("kept"),
        Flags: 3,
        ExpiresAt: expect.any(String),
      });
    }
  });

  test("is told apart from a quota's refusal", async () => {
    await root.json("PUT namespace", { Name: "cramped", Quota: { Keys: 1 } });
    await put("first?ns=cramped", "1");
    const page = await open("~cramped/dc1/kv/create?key=second");
    await page.locator(".cm-content").fill("2");
    await click(page, "Save");

    await see(page, "Namespace quota exceeded");
    expect(await page.getByText(/may have (?:failed|been)/u).count()).toBe(0);
    await root.json("DELETE namespace/cramped");
  });
});

describeOnCluster("destroying a session", () => {
  test("names its shares, and admits to locks that the token cannot read", async () => {
    const create = async (Name: string): Promise<string> =>
      (await root.json("PUT session/create", { Name }))["ID"] ?? "";
    const [first, second] = [await create("sharer"), await create("other")];
    for (const id of [first, second]) {
      await put(`held/slots?acquire=${id}&queue=5s&limit=2`, "");
      await put(`held/read?acquire=${id}&queue=5s&shared`, "");
    }
    await put(`held/own?acquire=${first}`, "");

    const page = await open("dc1/sessions?q=sharer");
    await page.getByRole("link", { name: "held/slots" }).waitFor();
    await click(page, "Destroy…");
    await see(page, "after the lock delay: held/own");
    await see(page, "2 locks that others hold too: held/read, held/slots");
    expect(await page.getByText("cannot see").count()).toBe(0);

    await root.json("PUT acl/policy", {
      Name: "only-sessions",
      Rules: 'session_prefix "" { policy = "write" }',
    });
    const { token } = await root.withNewToken({ Policies: [{ Name: "only-sessions" }] });
    const limited = await open("dc1/sessions?q=sharer", token);
    await click(limited, "Destroy…");
    await see(limited, "may hold locks that you cannot see");
    expect(await limited.getByText("holds no locks").count()).toBe(0);

    await root.json(`PUT session/destroy/${first}`);
    await root.json(`PUT session/destroy/${second}`);
  });
});

describeOnCluster("an edit of a key", () => {
  test("warns of conflict markers after a merge, and keeps their flags", async () => {
    await put("merged", "base");
    const page = await edit("merged", "mine");
    await put("merged?flags=9", "theirs");
    await click(page, "Merge");
    await click(page, "Save");
    await see(page, "The value contains conflict markers");

    await click(page, "Save anyway");
    await see(page, "Saved at");
    expect(await stored("merged")).toMatchObject({ Flags: 9 });
  });

  test("tells an expiry from a deletion, and asks for a new TTL", async () => {
    await put("brief?ttl=1h", "base");
    const page = await edit("brief", "mine");
    await put("brief?ttl=2s", "base");
    await see(page, "This key has expired.");
    await click(page, "Keep mine");
    expect(await page.getByRole("button", { name: "Save", exact: true }).isDisabled()).toBe(true);

    await page.getByLabel("Expires after").fill("2h");
    await click(page, "Save");
    await see(page, "Saved at");
    expect(await stored("brief")).toMatchObject({ ExpiresAt: expect.any(String) });
  });

  test("says that a name is taken, and that replacing the key removes its TTL", async () => {
    await put("taken?ttl=1h", "theirs");
    const page = await open("dc1/kv/create?key=taken");
    await page.locator(".cm-content").fill("mine");
    await click(page, "Save");
    await see(page, "A key with this name already exists.");

    await click(page, "Keep mine");
    await click(page, "Save");
    await see(page, "The key loses its TTL");
  });

  test("keeps the mark of a counter", async () => {
    await put("counted/hits?add=5", "");
    const page = await edit("counted/hits", "7");
    await click(page, "Save");
    await click(page, "Save changes");
    await see(page, "Saved at");
    expect(await stored("counted/hits")).toMatchObject({ Value: btoa("7"), IsCounter: true });

    const table = await open("dc1/kv/counted/");
    await table.getByLabel("Value of hits", { exact: true }).fill("8");
    await click(table, "Review and save");
    await click(table, "Save changes");
    await see(table, "Saved 1 value");
    expect(await stored("counted/hits")).toMatchObject({ Value: btoa("8"), IsCounter: true });
  });
});

describeOnCluster("the pages of keys", () => {
  test("import into another folder, mask secrets, and show changed flags and line endings", async () => {
    await put("staging/password", "hunter2\n");
    const page = await open("dc1/kv/staging/");
    await page.getByText("Folder actions").click();
    await click(page, "Import…");
    const buffer = Buffer.from(
      JSON.stringify([{ key: "prod/password", flags: 4, value: btoa("hunter2\r\n") }]),
    );
    await page
      .locator("dialog [type=file]")
      .setInputFiles({ name: "a.json", mimeType: "application/json", buffer });
    await page.getByLabel("Import under staging/").check();
    await page.getByLabel("In place of the file’s folder").selectOption("prod/");

    const dialog = page.getByRole("dialog");
    await dialog.locator("summary", { hasText: "staging/password" }).click();
    const reveal = dialog.getByLabel("Show the hidden value of staging/password");
    await reveal.waitFor();
    expect(await dialog.innerText()).not.toContain("hunter2");
    await reveal.click();
    await see(page, "Line endings: CRLF");
    await see(page, "Flags: 4");
  });

  test("say why an item is a dead letter", async () => {
    const Key = await root.json<string>("PUT kv/rejected/?sequence");
    const Item = { state: "dead", attempts: 3, reason: "no such image" };
    await root.json("PUT txn", [{ KV: { Verb: "restore", Key, Item } }]);

    const notice = /dead letter after 3 attempts.*Reason: no such image/u;
    await see(await open(`dc1/kv/${Key}/edit`), notice);

    const page = await edit(Key, "mended");
    for (const name of ["Save", "Save changes"]) await click(page, name);
    await see(page, "Saved at");
    await click(page, "Close");
    await see(page, notice);
    expect(await stored(Key)).toMatchObject({ Value: btoa("mended"), Item: { Attempts: 3 } });
    await root.json("DELETE kv/rejected/?recurse");
  });
});

describeOnCluster("the navigation", () => {
  test("has room for large text, at both widths", async () => {
    const page = await open("dc1/more");
    await page.locator(".bar a").first().waitFor();
    const items = 'document.querySelectorAll(".bar a, .bar-group > span")';
    await page.evaluate(`${items}.forEach(({ style }) => (style.fontSize = "28px"))`);

    for (const width of [1280, 375]) {
      await page.setViewportSize({ width, height: 600 });
      const overflowing = await page.evaluate(`[...${items}].filter((item) => {
        const range = document.createRange();
        range.selectNodeContents(item);
        const [text, box] = [range.getBoundingClientRect(), item.getBoundingClientRect()];
        return text.height > box.height + 1 || text.width > box.width + 1;
      }).map((item) => item.textContent)`);
      expect(overflowing).toEqual([]);
    }
  });
});
