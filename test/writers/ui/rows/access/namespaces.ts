import { expect } from "bun:test";
import type { Page } from "playwright-core";
import {
  button,
  dialog,
  whenChanged,
  whenEdited,
  whenGone,
  whenTaken,
  type RowContext,
  type UiRow,
} from "../../row.ts";

const primary = { datacenter: "dc1", namespace: "default" } as const;
const Quota = {
  Keys: 1,
  Bytes: 200,
  Instances: 3,
  Checks: 4,
  Sessions: 5,
  Objects: 6,
  RequestsPerSecond: 700,
};

function write({ name, federation }: RowContext, changes: object = {}): Promise<unknown> {
  const ACLs = { PolicyDefaults: [{ Name: name }], RoleDefaults: [{ Name: name }] };
  return federation.call(primary, "PUT /v1/namespace", {
    Name: name,
    Description: "old",
    Meta: { owner: "shop" },
    ACLs,
    Quota,
    ...changes,
  });
}

async function seedLinks({ name, federation }: RowContext): Promise<unknown> {
  await federation.call(primary, "PUT /v1/acl/role", { Name: name });
  return federation.call(primary, "PUT /v1/acl/policy", { Name: name });
}

async function seed(context: RowContext): Promise<void> {
  await seedLinks(context);
  await write(context);
}

const path = ({ name }: RowContext) => `namespaces?q=${name}`;
const change = (context: RowContext) =>
  write(context, { Quota: { ...Quota, Checks: 40 }, Meta: { owner: "ops" } });
const remove = ({ name, federation }: RowContext) => federation.call(primary, `DELETE /v1/namespace/${name}`);
const description = (page: Page) => dialog(page).getByLabel("Description");
const rowOf = (page: Page, name: string) => page.getByRole("row").filter({ hasText: name });

export const rows: readonly UiRow[] = [
  {
    writer: "namespace.create",
    title: "with a default policy and a quota",
    seed: seedLinks,
    path,
    prepare: async (page, { name }) => {
      await button(page, "New namespace").click();
      await dialog(page).getByLabel("Name", { exact: true }).fill(name.toUpperCase());
      await dialog(page).getByLabel("Default policies: Add…").selectOption({ label: name });
      await dialog(page).getByLabel("Keys").fill("50");
      await description(page).fill("new");
    },
    scopeLabel: "All datacenters",
    changes: ({ name, seeded }) => ({
      [`dc1 namespace default/${name}`]: {
        created: { Name: name, Description: "new", "Quota.Keys": 50, "ACLs.PolicyDefaults.0.ID": seeded.ID },
      },
      [`dc1 policy ${name}/namespace-management`]: { created: expect.any(Object) },
    }),
    races: [whenTaken((context) => write(context))],
    draft: description,
  },
  {
    writer: "namespace.update",
    title: "the description and one limit",
    seed,
    path,
    prepare: async (page, { name }) => {
      await button(rowOf(page, name), "Edit…").click();
      await description(page).fill("new");
      await dialog(page).getByLabel("Keys").fill("");
    },
    scopeLabel: "All datacenters",
    changes: ({ name }) => ({
      [`dc1 namespace default/${name}`]: { Description: "new", "Quota.Keys": null },
    }),
    races: [whenEdited(change), whenGone(remove)],
    draft: description,
  },
  {
    writer: "namespace.delete",
    title: "after its name is typed",
    seed,
    path,
    prepare: async (page, { name }) => {
      await button(rowOf(page, name), "Delete…").click();
      await dialog(page).getByText("All datacenters lose the contents").waitFor();
      await dialog(page).getByRole("textbox").fill("team");
      expect(await button(dialog(page), "Delete").isDisabled()).toBe(true);
      await dialog(page).getByRole("textbox").fill(name);
    },
    scopeLabel: "All datacenters",
    changes: ({ name }) => ({
      [`dc1 namespace default/${name}`]: "deleted",
      [`dc1 policy ${name}/namespace-management`]: "deleted",
    }),
    races: [whenChanged(change), whenGone(remove)],
  },
];
