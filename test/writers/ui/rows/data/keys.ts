import { expect } from "bun:test";
import type { Page } from "playwright-core";
import { button, dialog, whenChanged, whenGone, type RowContext, type UiRow } from "../../row.ts";

const scopeLabel = "dc2 / team";
const binary = "\u0000\u0001";

/** Creates a folder with a text key that has two versions, and a binary key with a TTL. */
async function seed({ name, call, callEverywhere }: RowContext): Promise<void> {
  await call("PUT /v1/kv-history/rule", { Prefix: "" });
  await callEverywhere(`PUT /v1/kv/${name}/a?flags=6`, "first");
  await callEverywhere(`PUT /v1/kv/${name}/a?flags=7`, "second");
  await callEverywhere(`PUT /v1/kv/${name}/old/a?flags=8&ttl=1h`, binary);
}

const change = ({ name, call }: RowContext) => call(`PUT /v1/kv/${name}/a`, "theirs");
const remove = ({ name, call }: RowContext) => call(`DELETE /v1/kv/${name}/a`);
const folder = ({ name }: RowContext) => `kv/${name}/`;
const expiring = { created: { Value: binary, Flags: 8, ExpiresAt: expect.anything() } };

/** Names changes by their key in the row's folder. */
const inFolder =
  (changes: Record<string, unknown>) =>
  ({ name }: RowContext) =>
    Object.fromEntries(Object.entries(changes).map(([key, one]) => [`dc2 key team/${name}/${key}`, one]));

async function chooseAction(page: Page, action: string): Promise<void> {
  await page.getByText("Folder actions").click();
  await button(page, action).click();
}

async function transfer(page: Page, action: string, to: string): Promise<void> {
  await button(page, action).click();
  await dialog(page).getByRole("textbox").fill(to);
}

export const rows: readonly UiRow[] = [
  {
    writer: "keySave",
    title: "a new key",
    seed,
    path: ({ name }) => `kv/create?key=${name}/new&ttl=1h`,
    prepare: (page) => page.locator(".cm-content").fill("mine"),
    button: "Save",
    success: "expires in",
    changes: inFolder({ new: { created: { Value: "mine", ExpiresAt: expect.anything() } } }),
    races: [
      {
        title: "refuses a taken name",
        act: ({ name, call }) => call(`PUT /v1/kv/${name}/new`, "theirs"),
        message: "A key with this name already exists",
      },
    ],
  },
  {
    writer: "keySave",
    title: "a key with a leading slash",
    seed: async (context) => {
      await seed(context);
      await context.callEverywhere(`PUT /v1/kv//${context.name}/a?flags=9`, "slash");
    },
    path: ({ name }) => `kv//${name}/a/edit?do=write`,
    prepare: async (page) => {
      await page.locator(".cm-content", { hasText: "slash" }).fill("mine");
      await button(page, "Save").click();
    },
    scopeLabel,
    success: "Saved at",
    changes: ({ name }) => ({ [`dc2 key team//${name}/a`]: { Value: "mine" } }),
    races: [],
  },
  {
    writer: "keyDeletion",
    title: "from its page",
    seed,
    path: ({ name }) => `kv/${name}/a/edit`,
    prepare: (page) => button(page, "Delete…").click(),
    scopeLabel,
    changes: inFolder({ a: "deleted" }),
    races: [whenChanged(change), whenGone(remove)],
  },
  {
    writer: "folderSave",
    title: "one value",
    seed,
    path: folder,
    prepare: async (page) => {
      await page.getByLabel("Value of a", { exact: true }).fill("mine");
      await button(page, "Review and save").click();
    },
    scopeLabel,
    changes: inFolder({ a: { Value: "mine" } }),
    races: [],
  },
  {
    writer: "keyRestore",
    title: "an earlier version",
    seed,
    path: ({ name }) => `kv/${name}/a/edit?view=history`,
    prepare: (page) => page.getByLabel("Restore version").last().click(),
    scopeLabel,
    changes: inFolder({ a: { Value: "first", Flags: 6 } }),
    races: [whenChanged(change)],
  },
  {
    writer: "deletionRestore",
    title: "of a folder",
    seed: async (context) => {
      await seed(context);
      await context.callEverywhere(`DELETE /v1/kv/${context.name}/?recurse`);
    },
    path: ({ name }) => `kv/${name}/?view=deleted`,
    prepare: async (page) => {
      await button(page, "Restore last deletion…").click();
      await page.getByText("Restores 2 of the 2 keys").waitFor();
    },
    scopeLabel,
    changes: inFolder({ a: { created: { Value: "second", Flags: 7 } }, "old/a": expiring }),
    races: [],
  },
  {
    writer: "valueKeeping",
    title: "for a folder",
    seed: async (context) => {
      await context.call("PUT /v1/kv-history/rule", { Prefix: `${context.name}/`, ListsChanges: true });
      await seed(context);
    },
    path: ({ name }) => `kv/${name}/?view=deleted`,
    prepare: (page) => button(page, "Keep earlier values…").click(),
    scopeLabel: "dc2",
    // The compared state omits the rules of the history.
    changes: () => ({}),
    races: [],
  },
  {
    writer: "historyPurge",
    title: "of a folder",
    seed: async (context) => {
      await seed(context);
      await context.callEverywhere(`DELETE /v1/kv/${context.name}/a`);
    },
    path: ({ name }) => `kv/${name}/?view=deleted`,
    prepare: (page) => button(page, "Purge history…").click(),
    scopeLabel,
    // The compared state omits histories, so the page shows the effect.
    success: "No recently deleted keys",
    changes: () => ({}),
    races: [],
  },
  {
    writer: "keyBatch",
    title: "deletes a folder",
    seed,
    path: folder,
    prepare: (page) => chooseAction(page, "Delete…"),
    scopeLabel,
    changes: inFolder({ a: "deleted", "old/a": "deleted" }),
    races: [{ ...whenGone(remove), changes: inFolder({ "old/a": "deleted" }) }],
  },
  {
    writer: "keyBatch",
    title: "deletes a folder with a leading slash",
    seed: async (context) => {
      await seed(context);
      await context.callEverywhere(`PUT /v1/kv//${context.name}/a`, "slash");
    },
    path: ({ name }) => `kv//${name}/`,
    prepare: (page) => chooseAction(page, "Delete…"),
    scopeLabel,
    changes: ({ name }) => ({ [`dc2 key team//${name}/a`]: "deleted" }),
    races: [],
  },
  {
    writer: "keyBatch",
    title: "undoes a deletion",
    seed,
    path: folder,
    prepare: async (page) => {
      await chooseAction(page, "Delete…");
      await button(dialog(page), "Delete").click({ trial: true });
      // Keeps the toast beyond its ten seconds.
      await page.evaluate(
        "{ const start = setTimeout; window.setTimeout = (run, ms) => start(run, ms === 10000 ? 600000 : ms); } undefined",
      );
      await button(dialog(page), "Delete").click();
      await button(page, "Restore").waitFor();
    },
    button: "Restore",
    success: "Restored 2 of 2 keys",
    changes: inFolder({ a: { created: { Value: "second", Flags: 7 } }, "old/a": expiring }),
    races: [],
  },
  {
    writer: "keyBatch",
    title: "renames a folder into itself",
    seed,
    path: folder,
    prepare: (page, { name }) => transfer(page, "Rename…", `${name}/old/`),
    scopeLabel,
    changes: inFolder({
      a: "deleted",
      "old/a": { Value: "second", Flags: 7, ExpiresAt: null },
      "old/old/a": expiring,
    }),
    races: [
      {
        title: "keeps a changed key that another would replace",
        act: ({ name, call }) => call(`PUT /v1/kv/${name}/old/a`, "theirs"),
        message: "2 skipped",
      },
      { ...whenGone(remove), changes: inFolder({ "old/a": "deleted", "old/old/a": expiring }) },
    ],
  },
  {
    writer: "keyBatch",
    title: "imports the export of another namespace",
    seed,
    path: folder,
    prepare: async (page, { name }) => {
      const entries = [
        { key: `${name}/live`, expiresAt: new Date(Date.now() + 3_600_000) },
        { key: `${name}/ended`, expiresAt: new Date(1_000) },
      ].map((entry) => ({ ...entry, value: btoa(binary), flags: 8, namespace: "default" }));
      const buffer = Buffer.from(JSON.stringify(entries));

      await chooseAction(page, "Import…");
      await page
        .locator("dialog [type=file]")
        .setInputFiles({ name: "keys.json", mimeType: "application/json", buffer });
      await page.getByText("Into the namespace team").waitFor();
      await page.getByLabel("Import into the file’s namespace").check();
      await page.getByText("Into the namespace default").waitFor();
      await page.getByText("1 expired, skipped").waitFor();
    },
    scopeLabel: "dc2 / default",
    changes: ({ name }) => ({ [`dc2 key default/${name}/live`]: expiring }),
    races: [],
  },
];
