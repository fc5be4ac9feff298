import { expect } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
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

const publicKey = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({
  type: "spki",
  format: "pem",
});

const methodOf = (Name: string) => ({
  Name,
  Type: "jwt",
  DisplayName: "People",
  Description: "old",
  MaxTokenTTL: "1h",
  TokenLocality: "local",
  TokenNameFormat: "${value.team}",
  Config: {
    JWTValidationPubKeys: [publicKey],
    BoundIssuer: "issuer",
    BoundAudiences: ["consul"],
    ClaimMappings: { team: "team" },
  },
});

const path = ({ name }: RowContext) => `acls/auth-methods/${name}`;
const definition = (page: Page) => page.locator("textarea");
const seedMethod = ({ name, callEverywhere }: RowContext) =>
  callEverywhere("PUT /v1/acl/auth-method", methodOf(name));
const changeMethod = ({ name, call }: RowContext) =>
  call("PUT /v1/acl/auth-method", { ...methodOf(name), MaxTokenTTL: "5m" });
const removeMethod = ({ name, call }: RowContext) => call(`DELETE /v1/acl/auth-method/${name}`);

async function seedRule(context: RowContext) {
  const { name, callEverywhere } = context;
  await seedMethod(context);
  return callEverywhere("PUT /v1/acl/binding-rule", {
    AuthMethod: name,
    Description: name,
    Selector: 'value.team != ""',
    BindType: "templated-policy",
    BindName: "builtin/service",
    BindVars: { Name: "web" },
  });
}

const description = (page: Page) => dialog(page).getByLabel("Description");
const narrowRule = ({ seeded, call }: RowContext) =>
  call(`PUT /v1/acl/binding-rule/${seeded.ID}`, { ...seeded, Selector: 'value.team == "ops"' });
const removeRule = ({ seeded, call }: RowContext) => call(`DELETE /v1/acl/binding-rule/${seeded.ID}`);

export const rows: readonly UiRow[] = [
  {
    writer: "authMethod.create",
    title: "with field names in lower case",
    seed: ({ name, callInNamespaces }) => callInNamespaces("PUT /v1/acl/auth-method", methodOf(name)),
    path: () => "acls/auth-methods/~create",
    prepare: (page, { name }) =>
      definition(page).fill(
        JSON.stringify({ name, type: "jwt", config: { JWTValidationPubKeys: [publicKey] } }),
      ),
    button: "Create",
    changes: ({ name }) => ({
      [`dc2 auth-method team/${name}`]: {
        created: { Name: name, Type: "jwt", "Config.JWTValidationPubKeys.0": publicKey },
      },
    }),
    races: [whenTaken(changeMethod)],
    draft: definition,
  },
  {
    writer: "authMethod.update",
    title: "the description",
    seed: seedMethod,
    path,
    prepare: async (page) =>
      definition(page).fill((await definition(page).inputValue()).replace('"old"', '"new"')),
    button: "Save",
    changes: ({ name }) => ({ [`dc2 auth-method team/${name}`]: { Description: "new" } }),
    races: [
      { title: "shows a concurrent change", act: changeMethod, message: "Not saved" },
      whenGone(removeMethod),
    ],
    draft: definition,
  },
  {
    writer: "authMethod.delete",
    title: "with its rules",
    seed: seedRule,
    path,
    prepare: (page) => button(page, "Delete…").click(),
    scopeLabel: "dc2 / team",
    changes: ({ name }) => ({
      [`dc2 auth-method team/${name}`]: "deleted",
      [`dc2 binding-rule team/${name}`]: "deleted",
    }),
    races: [whenChanged(changeMethod), whenGone(removeMethod)],
  },
  {
    writer: "bindingRule.create",
    title: "for a service",
    seed: seedMethod,
    path,
    prepare: async (page, { name }) => {
      await button(page, "New rule…").click();
      await dialog(page).getByLabel("Name", { exact: true }).fill("web");
      await description(page).fill(name);
    },
    scopeLabel: "dc2 / team",
    changes: ({ name }) => ({
      [`dc2 binding-rule team/${name}`]: {
        created: {
          ID: expect.any(String),
          AuthMethod: name,
          Description: name,
          BindType: "service",
          BindName: "web",
        },
      },
    }),
    races: [],
  },
  {
    writer: "bindingRule.update",
    title: "the description",
    seed: seedRule,
    path,
    prepare: async (page) => {
      await button(page, "Edit…").click();
      await description(page).fill("new");
    },
    scopeLabel: "dc2 / team",
    changes: ({ name }) => ({ [`dc2 binding-rule team/${name}`]: { Description: "new" } }),
    races: [whenEdited(narrowRule), whenGone(removeRule)],
    draft: description,
  },
  {
    writer: "bindingRule.delete",
    title: "from the list",
    seed: seedRule,
    path,
    prepare: (page) => button(page.getByRole("row"), "Delete…").click(),
    scopeLabel: "dc2 / team",
    changes: ({ name }) => ({ [`dc2 binding-rule team/${name}`]: "deleted" }),
    races: [whenChanged(narrowRule), whenGone(removeRule)],
  },
];
