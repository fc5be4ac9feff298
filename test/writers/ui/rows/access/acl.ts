import { expect } from "bun:test";
import type { Page } from "playwright-core";
import { readState } from "../../../state.ts";
import {
  button,
  whenChanged,
  whenEdited,
  whenGone,
  whenTaken,
  type RowContext,
  type UiRow,
} from "../../row.ts";

const Rules = 'key_prefix "shop/" { policy = "read" }';
const ownDatacenter = { datacenter: "dc1", namespace: "team" } as const;
const anyText = expect.any(String);
const identities = {
  ServiceIdentities: [{ ServiceName: "web", Datacenters: ["dc1", "dc2"] }, { ServiceName: "api" }],
  TemplatedPolicies: [
    { TemplateName: "builtin/service", TemplateVariables: { Name: "db" }, Datacenters: ["dc1"] },
  ],
};

const field = (label: string) => (page: Page) => page.getByLabel(label, { exact: true });
const description = field("Description");

const seedPolicy = ({ name, callInNamespaces }: RowContext) =>
  callInNamespaces("PUT /v1/acl/policy", {
    Name: name,
    Description: "old",
    Rules,
    Datacenters: ["dc1", "dc2"],
  });

async function seedRole(context: RowContext) {
  const { name, callInNamespaces } = context;
  await seedPolicy(context);
  return callInNamespaces("PUT /v1/acl/role", {
    Name: name,
    Description: "old",
    Policies: [{ Name: name }],
    ...identities,
  });
}

const seedToken = (Local: boolean) => async (context: RowContext) => {
  const { name, federation, call, callInNamespaces } = context;
  await seedRole(context);
  // A local token links to replicas.
  await readState(federation);

  const links = [{ Name: name }];
  const token = {
    Name: name,
    Description: "old",
    Local,
    ExpirationTTL: "20h",
    Policies: links,
    Roles: links,
    ...(Local ? { ServiceIdentities: [{ ServiceName: "web" }] } : identities),
  };
  if (!Local) return callInNamespaces("PUT /v1/acl/token", token);

  const namesake = await federation.call(
    { datacenter: "dc2", namespace: "team" },
    "PUT /v1/acl/token",
    token,
  );
  return call("PUT /v1/acl/token", { ...token, AccessorID: namesake.AccessorID });
};

const idOf = ({ seeded }: RowContext): string => seeded.ID ?? seeded.AccessorID;
const update = (kind: string, changes: object) => (context: RowContext) =>
  context.call(`PUT /v1/acl/${kind}/${idOf(context)}`, { ...context.seeded, ...changes });
const remove = (kind: string) => (context: RowContext) =>
  context.call(`DELETE /v1/acl/${kind}/${idOf(context)}`);

/** Seeds a namesake in the default namespace only. */
const seedNamesake =
  (kind: string) =>
  ({ name, federation }: RowContext) =>
    federation.call({ datacenter: "dc1", namespace: "default" }, `PUT /v1/acl/${kind}`, { Name: name });

const storedKinds = [
  { kind: "policy", tab: "policies", isLocal: false, seed: seedPolicy, narrowing: { Datacenters: ["dc1"] } },
  { kind: "role", tab: "roles", isLocal: false, seed: seedRole, narrowing: { Policies: [] } },
  { kind: "token", tab: "tokens", isLocal: false, seed: seedToken(false), narrowing: { Roles: [] } },
  { kind: "token", tab: "tokens", isLocal: true, seed: seedToken(true), narrowing: { Roles: [] } },
];

const storedRows = storedKinds.flatMap(({ kind, tab, isLocal, seed, narrowing }): UiRow[] => {
  const common = {
    title: isLocal ? "local" : "replicated",
    ...(isLocal && { scope: ownDatacenter }),
    seed,
    path: (context: RowContext) => `acls/${tab}/${idOf(context)}`,
  };
  const labelOf = ({ name }: RowContext): string => `dc1 ${kind} team/${name}`;

  return [
    {
      ...common,
      writer: `${kind}.update`,
      prepare: (page) => description(page).fill("new"),
      button: "Save",
      changes: (context) => ({ [labelOf(context)]: { Description: "new" } }),
      races: isLocal ? [] : [whenEdited(update(kind, narrowing)), whenGone(remove(kind))],
      ...(!isLocal && { draft: description }),
    },
    {
      ...common,
      writer: `${kind}.delete`,
      prepare: (page) => button(page, "Delete…").click(),
      ...(isLocal && {
        notOfferedElsewhere: { button: /^(?:Delete…|Clone|Save)$/u, loaded: "local tokens" },
      }),
      scopeLabel: isLocal ? "dc1 / team" : "All datacenters / team",
      changes: (context) => ({ [labelOf(context)]: "deleted" }),
      races: isLocal ? [] : [whenChanged(update(kind, narrowing)), whenGone(remove(kind))],
    },
  ];
});

export const rows: readonly UiRow[] = [
  ...storedRows,
  {
    writer: "policy.create",
    title: "beside a namesake",
    seed: seedNamesake("policy"),
    path: () => "acls/policies/create",
    prepare: async (page, { name }) => {
      await field("Name")(page).fill(name);
      await page.locator("textarea").fill(Rules);
    },
    button: "Create",
    changes: ({ name }) => ({ [`dc1 policy team/${name}`]: { created: { ID: anyText, Name: name, Rules } } }),
    races: [whenTaken(({ name, call }) => call("PUT /v1/acl/policy", { Name: name }))],
    draft: (page) => page.locator("textarea"),
  },
  {
    writer: "role.create",
    title: "with a space in an identity",
    seed: seedNamesake("role"),
    path: () => "acls/roles/create",
    prepare: async (page, { name }) => {
      await field("Name")(page).fill(name);
      await page.getByLabel("Service identities").fill("web: dc1");
    },
    button: "Create",
    changes: ({ name }) => ({
      [`dc1 role team/${name}`]: {
        created: {
          ID: anyText,
          Name: name,
          "ServiceIdentities.0.ServiceName": "web",
          "ServiceIdentities.0.Datacenters.0": "dc1",
        },
      },
    }),
    races: [whenTaken(({ name, call }) => call("PUT /v1/acl/role", { Name: name }))],
  },
  {
    writer: "token.create",
    title: "local, with a TTL",
    scope: ownDatacenter,
    seed: seedNamesake("token"),
    path: () => "acls/tokens/create",
    prepare: async (page, { name }) => {
      await field("Name")(page).fill(name);
      await page.getByLabel("Expires after").fill("20h");
      await page.getByLabel("Local token").check();
    },
    button: "Create",
    success: "Copy its secret",
    changes: ({ name }) => ({
      [`dc1 token team/${name}`]: {
        created: {
          AccessorID: anyText,
          SecretID: anyText,
          Name: name,
          Local: true,
          ExpirationTime: expect.anything(),
        },
      },
    }),
    races: [],
  },
  {
    writer: "tokenClone",
    title: "of a global token",
    seed: ({ name, callInNamespaces }) =>
      callInNamespaces("PUT /v1/acl/token", {
        Description: name,
        ServiceIdentities: [{ ServiceName: "web" }],
      }),
    path: (context) => `acls/tokens/${idOf(context)}`,
    prepare: (page) => button(page, "Clone").waitFor(),
    button: "Clone",
    success: "Copy its secret",
    changes: ({ name }) => ({
      [`dc1 token team/${name}`]: {
        created: {
          AccessorID: anyText,
          SecretID: anyText,
          Description: name,
          "ServiceIdentities.0.ServiceName": "web",
        },
      },
    }),
    races: [],
  },
];
